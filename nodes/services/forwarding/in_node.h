/* A relay's upstream, cache and forwarder in a node, for the channels that it does not serve
 * (docs/internals/homes.md). Front loop. */
#ifndef NODES_SERVICES_FORWARDING_IN_NODE_H
#define NODES_SERVICES_FORWARDING_IN_NODE_H

#include "nodes/runtime/role.h"

struct node_forwarding {
    const struct node *node;
    /* When this node last began to serve a partition, or passed on a playlist of a served one. */
    int64_t gained_us;
};

/* Sets node->to_homes and node->forwarding. It needs node->relays. WEIR_ENOMEM. */
int in_node_start(struct node *node, void **ret_state, struct error *err);
/* Answers the open requests. */
void in_node_stop(void *state);
/* Answers `ex`, now or later, from the homes of its http_destination. */
void in_node_forward(const struct node *node, struct http_exchange *ex);

#endif
