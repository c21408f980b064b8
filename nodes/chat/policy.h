/* What the gateway keeps of rooms that are in use: their filters, ban lists and emotes, and whether
 * a poll or prediction needs tallies. */
#ifndef NODES_CHAT_POLICY_H
#define NODES_CHAT_POLICY_H

#include "nodes/chat/chat_priv.h"
#include "nodes/site/gate/gate.h"

struct policy {
    struct map_link link;
    struct list contested;
    char room[NAME_LEN_MAX + 1];
    struct gate_policy gate;
};
/* Valid until the loop runs again. */
int policy_get(struct chat *chat, const char *room, const struct gate_policy **ret_policy);
void policy_changed(struct chat *chat, const char *room);
/* Drops what was loaded, because a view that is rebuilt changes without events. `all`: also stops
 * the tallies. */
void policies_sweep(struct chat *chat, bool all);

/* The room may have an open poll or prediction. */
void policy_contested(struct chat *chat, const char *room);
/* Submits a ChatTally for each one that has new votes or whose time is up. */
void policies_tally(struct chat *chat);

#endif
