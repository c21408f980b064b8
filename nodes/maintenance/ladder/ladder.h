/* The service that encodes the renditions which recordings lack (views/ladder/ladder.h). Loop
 * thread. */
#ifndef NODES_MAINTENANCE_LADDER_LADDER_H
#define NODES_MAINTENANCE_LADDER_LADDER_H

#include "nodes/runtime/role.h"

int ladder_service_start(struct node *node, void **ret_state, struct error *err);
void ladder_service_stop(void *state, void (*cb)(void *data), void *data);

#endif
