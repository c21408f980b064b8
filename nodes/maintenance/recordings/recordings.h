/* Background work on recordings: retention, erasure of removed video, exports, and moves to the
 * bucket. Every node that stores media runs it. */
#ifndef NODES_MAINTENANCE_RECORDINGS_H
#define NODES_MAINTENANCE_RECORDINGS_H

#include "nodes/runtime/role.h"

int recordings_start(struct node *node, void **ret_state, struct error *err);
/* Then cb, once nothing of it is on its way. */
void recordings_stop(void *state, void (*cb)(void *data), void *data);

#endif
