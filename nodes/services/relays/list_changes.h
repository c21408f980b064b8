/* The changes of the list of relays, from a home of the directory to the other nodes.
 *
 * The home numbers the changes of its list. A node names the last one that it has, and gets the
 * relays that have changed since. A node that is new to this process, or too far behind, gets all.
 * The figures in these replies give exactly the home's entries. They lack what only operators read
 * (operator_figures.h). */
#ifndef NODES_SERVICES_RELAYS_LIST_CHANGES_H
#define NODES_SERVICES_RELAYS_LIST_CHANGES_H

#include "nodes/runtime/calls/calls.h"
#include "nodes/upstream/relay_list.h"
#include "proto/calls/lists.pb-c.h"

#define LIST_CHANGES_KEPT 2048

struct node_relays;

struct list_position {
    uint64_t source; /* random for each process; 0: none */
    uint64_t n_changes;
};

struct list_changes {
    struct list_position own;
    char names[LIST_CHANGES_KEPT][RELAY_NAME_MAX + 1]; /* a ring */
    struct list_position received;                     /* that of `totals` */
};

void list_changes_init(struct list_changes *changes, struct env *env);

/* --- On a home of the directory --- */

/* Takes the result of relay_list_changes. After NULL, all nodes get the whole list. */
void list_changes_note(struct list_changes *changes, const json_t *difference);
void list_changes_reply(const struct node_relays *relays, struct incoming *in,
                        const Weir__RelayReportRequest *request);

/* --- On the other nodes --- */

void list_changes_ask(const struct list_changes *changes, Weir__RelayReportRequest *request);
/* Updates `totals` from a reply with a source. True: they have changed. */
bool list_changes_apply(struct node_relays *relays, const Weir__RelayReportReply *reply);

#endif
