/* The route /api/stage, on every front node. It finds the home with the channel's room, and either
 * takes the WebSocket or tunnels it there (docs/internals/stage.md). Front loop. */
#ifndef NODES_SERVICES_STAGE_SERVICE_H
#define NODES_SERVICES_STAGE_SERVICE_H

#include "nodes/runtime/role.h"

int stage_service_start(struct node *node, void **ret_state, struct error *err);
void stage_service_stop(void *state, void (*cb)(void *data), void *data);

#endif
