/* Makes routes of the rows of endpoints, and takes each request to its handler: at the right node,
 * and past the checks that its row declares. Front loop. */
#ifndef NODES_SERVICES_DISPATCH_H
#define NODES_SERVICES_DISPATCH_H

#include "nodes/runtime/endpoint.h"

/* Adds the routes. Free *ret_routes, also after a failure, once the servers are drained. */
int endpoints_add(const struct node *node, const struct endpoint *const *tables, void *role,
                  const struct endpoint_runner *runner, void **ret_routes, struct error *err);

#endif
