/* A home's answers to the trackers of other nodes (tracker.h). Loop thread.
 *
 *   GET /internal/ingest/channel?name=&from=&wait_ms=&epoch=     a channel_copy.h
 *
 * The answer includes all records before the offset `from`. It is held for up to `wait_ms` while
 * the channel has that `epoch`, which may be absent. 503: this node is behind, or cut off. */
#ifndef NODES_INGEST_HOMES_ANSWERS_H
#define NODES_INGEST_HOMES_ANSWERS_H

#include "nodes/common/role.h"
#include "nodes/ingest/reach.h"
#include "views/lifecycle/lifecycle.h"

#define ANSWERS_PATH "/internal/ingest/channel"

/* Changes with every claim, every assignment of a worker, and the end. NULL: not live. */
uint64_t answers_epoch(const struct lifecycle_channel *channel);

struct answers {
    const struct node *node;
    const struct reach *reach;
    struct map questions; /* that are held, by channel */
    struct view_listener listener;
};

/* Adds the route. Call answers_stop after a failure too. */
int answers_start(struct answers *a, const struct node *node, const struct reach *reach,
                  struct error *err);
void answers_stop(struct answers *a);

#endif
