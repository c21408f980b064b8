/* Refuses requests while this node's view of `private` is incomplete. Front loop. */
#ifndef NODES_SERVICES_FORWARDING_PRIVATE_GUARD_H
#define NODES_SERVICES_FORWARDING_PRIVATE_GUARD_H

#include "nodes/runtime/endpoint.h"

/* Answers with 503. A forwarded request goes to another home instead. */
void private_guard_refuse(const struct node *node, struct http_exchange *ex);
/* True while this row must be refused. All rows count as readers of `private`, except
 * those that show the state of the cluster. */
bool private_guard_blocks(const struct node *node, const struct endpoint *endpoint);

#endif
