/* The events that the bridge copies into chat rooms: entries of the ledger, and outboxes
 * (views/outbox.h). */
#ifndef NODES_API_BRIDGE_SOURCE_H
#define NODES_API_BRIDGE_SOURCE_H

#include "base/bytes.h"
#include "nodes/common/role.h"
#include "proto/chat.pb-c.h"
#include "views/views.h"

struct bridge_event {
    uint32_t home;  /* only rooms in this partition of the homes get a record */
    int64_t number; /* ascends in its partition */
    char room[NAME_LEN_MAX + 1];
    struct bytes record; /* packed; empty if the room has it, or must not get it */
};
/* Fills in the first event at or above event->number. WEIR_ENOTFOUND: there is none. */
int bridge_source_next(const struct node *node, enum view_topic topic, uint32_t partition,
                       struct bridge_event *event);
/* Completes an event of an outbox for its room, which this node serves. */
int bridge_source_prepare(const struct node *node, Weir__ChatRecord *event, bool *ret_is_missing);

/* False if this record can't have caused an event. */
bool bridge_source_changed(const struct view_event *event);

#endif
