/* Refuses requests that this node's views would answer wrongly after a start. Front loop. */
#ifndef NODES_SERVICES_FORWARDING_VIEW_GUARD_H
#define NODES_SERVICES_FORWARDING_VIEW_GUARD_H

#include "nodes/runtime/endpoint.h"

/* Answers with 503. A forwarded request goes to another home instead. */
void view_guard_refuse(const struct node *node, struct http_exchange *ex);
/* True while this row must be refused, because the view of `private` is incomplete. All rows count
 * as its readers, except those that show the state of the cluster. */
bool view_guard_blocks(const struct node *node, const struct endpoint *endpoint);
/* True while a read would show an earlier state of its channel, such as a deleted video. */
bool view_guard_blocks_channel(const struct node *node, const struct endpoint_call *call);

#endif
