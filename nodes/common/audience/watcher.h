/* The check of right.h for connections that stay open: instant mode and the chat. It works at
 * homes, at other nodes and at relays. Callers repeat it every WATCHER_CHECK_MS. Loop thread. */
#ifndef NODES_COMMON_AUDIENCE_WATCHER_H
#define NODES_COMMON_AUDIENCE_WATCHER_H

#include "nodes/common/audience/right.h"
#include "nodes/upstream/relay_list.h"
#include "views/accounts/accounts.h"

#define WATCHER_CHECK_MS 1000

enum watcher_verdict {
    WATCHER_REFUSED,
    WATCHER_ADMITTED,
    WATCHER_UNDECIDED /* a home is being asked: repeat the call soon */
};

/* For the live broadcast of a protected channel. The ticket may be NULL or "". */
enum watcher_verdict watcher_check(const struct node *node, const char *channel,
                                   const char *ticket);

/* On a node. A ticket that stands for a log-in, whether its user has the right or not. Its text
 * changes once a day, so answers about it can be kept. */
void watcher_ticket_of_login(const struct node *node, const char *channel, const char *user,
                             const uint8_t token_hash[ACCOUNT_HASH_SIZE],
                             char ret_ticket[WATCH_TICKET_SIZE]);

/* The relay that asks for itself; "": a sibling, a process in front of this node, or a node. False:
 * the request comes from none of them. */
bool watcher_name_child(const struct node *node, const struct http_exchange *ex,
                        char ret_name[RELAY_NAME_MAX + 1]);
/* True while the child of that name may carry protected channels. */
bool watcher_trusts_child(const struct node *node, const char *name);

#endif
