/* The route of the WebSocket on which pages broadcast. Every front node and relay has it. Those
 * without the role `ingest` tunnel it. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_PUBLISH_ROUTE_H
#define NODES_SERVICES_ENCODERS_PUBLISH_ROUTE_H

#include "nodes/runtime/role.h"

int publish_route_add(const struct node *node, http_handler handler, void *data, struct error *err);
/* For a node without the role. */
int publish_route_forward(struct node *node, struct error *err);

#endif
