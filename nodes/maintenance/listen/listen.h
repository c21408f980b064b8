/* The service that makes automatic captions of live streams (docs/internals/captions.md). Each
 * stream is a TASK_LISTEN, whose id is its first broadcast. Loop thread. */
#ifndef NODES_MAINTENANCE_LISTEN_LISTEN_H
#define NODES_MAINTENANCE_LISTEN_LISTEN_H

#include "nodes/runtime/role.h"

int listen_service_start(struct node *node, void **ret_state, struct error *err);
bool listen_service_hand_over(void *state, uint64_t elapsed_ms);
void listen_service_stop(void *state, void (*cb)(void *data), void *data);

#endif
