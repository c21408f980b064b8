/* Serves the call `channel_state` for the trackers of other nodes (tracker.h). Loop thread. */
#ifndef NODES_INGEST_TRACKING_ANSWERS_H
#define NODES_INGEST_TRACKING_ANSWERS_H

#include "nodes/ingest/reach.h"
#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

/* Changes with every claim, every assignment of a worker, and the end. NULL: not live. */
uint64_t answers_epoch(const struct lifecycle_channel *channel);

struct answers {
    const struct node *node;
    const struct reach *reach;
    struct map polls; /* that are held, by channel */
    struct view_listener listener;
};

void answers_start(struct answers *a, const struct node *node, const struct reach *reach);
void answers_stop(struct answers *a);

#endif
