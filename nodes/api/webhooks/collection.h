/* A run of the collector's task: merges the sources of one partition of the homes by time, and
 * stores a delivery for each webhook that wants an event. Loop thread. */
#ifndef NODES_API_WEBHOOKS_COLLECTION_H
#define NODES_API_WEBHOOKS_COLLECTION_H

#include "nodes/api/api.h"
#include "nodes/runtime/task_queue.h"

/* Returns the result of the run. `horizon_ms`: an append time that the log has reached. */
int webhook_collect(struct task *task, const struct api *api, uint32_t home, int64_t horizon_ms);

#endif
