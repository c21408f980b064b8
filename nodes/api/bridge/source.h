/* The events that the bridge copies into chat rooms: entries of the ledger, and outboxes
 * (views/outbox.h). */
#ifndef NODES_API_BRIDGE_SOURCE_H
#define NODES_API_BRIDGE_SOURCE_H

#include "base/bytes.h"
#include "nodes/runtime/role.h"
#include "proto/chat.pb-c.h"
#include "views/views.h"

#define BRIDGE_ACTORS 2

struct bridge_event {
    uint32_t home;               /* only rooms in this partition of the homes get a record */
    int64_t number;              /* ascends in its partition */
    char room[NAME_LEN_MAX + 1]; /* the record's key */
    struct bytes record;         /* packed; empty if the room has it, or must not get it */
    /* Whom the room shows with it; "": nobody. A shared ban of other homes may still hide it. */
    char actors[BRIDGE_ACTORS][NAME_LEN_MAX + 1];
};
/* Fills in the first event at or above event->number. WEIR_ENOTFOUND: there is none. */
int bridge_source_next(const struct node *node, enum view_topic topic, uint32_t partition,
                       struct bridge_event *event);
/* The same for the records that the index of subscriptions lacks (views/accounts/subscriptions.h).
 * After the ledger's last entry, one record says that these channels are indexed. */
int bridge_source_next_for_index(const struct node *node, uint32_t partition,
                                 struct bridge_event *event);
/* Marks the packed record as hidden. */
int bridge_source_hide(struct bridge_event *event);

/* The user or the channel that an event of an outbox shows. */
const char *bridge_source_actor(const Weir__ChatRecord *event);
/* Completes an event of an outbox for its room, which this node serves. */
int bridge_source_prepare(const struct node *node, Weir__ChatRecord *event, bool *ret_is_missing);

/* False if this record can't have caused an event. */
bool bridge_source_changed(const struct view_event *event);

#endif
