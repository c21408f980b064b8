/* Which recordings may have files to pack. It also keeps the settled ones, because the store
 * reports a new file without its channel. Loop thread.
 *
 *   unknown -> pending -> settled, when a round takes it -> pending, after a new file or a failure
 *
 * Records make recordings known. The view is walked only if some may be missing: after a start, a
 * snapshot, a change of the served partitions, or an error. */
#ifndef NODES_MAINTENANCE_RECORDINGS_PACK_BACKLOG_H
#define NODES_MAINTENANCE_RECORDINGS_PACK_BACKLOG_H

#include "base/map.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/role.h"
#include "views/recording/recording.h"

struct pack_backlog {
    const struct node *node;
    struct map known;
    struct list this_round, next_round; /* the pending ones */
    struct list settled, unchecked;     /* a walk checks which of them are still served */
    bool needs_walk, is_walking;
    struct lifecycle_place place; /* of the walk */
    struct view_listener records;
    struct homes_listener homes;
    bool served[CONFIG_PARTITIONS_MAX];
};

void pack_backlog_open(struct pack_backlog *b, const struct node *node);
/* Harmless for a zeroed one. */
void pack_backlog_close(struct pack_backlog *b);

void pack_backlog_begin_round(struct pack_backlog *b);
/* Does a small part of the round. If that takes a recording, it sets both outputs. False: the round
 * is over. */
bool pack_backlog_step(struct pack_backlog *b, char ret_channel[NAME_LEN_MAX + 1],
                       uint64_t *ret_broadcast);

/* Both ignore an unknown broadcast. */
void pack_backlog_set_pending(struct pack_backlog *b, uint64_t broadcast);
void pack_backlog_forget(struct pack_backlog *b, uint64_t broadcast);

#endif
