/* Sends viewers to the relays that have their channel (nodes/upstream/steer.h). Nodes and relays
 * use the same calls. Loop thread. */
#ifndef NODES_COMMON_VIEWERS_STEERING_H
#define NODES_COMMON_VIEWERS_STEERING_H

#include <jansson.h>

#include "nodes/common/role.h"

/* A request with this query parameter is never redirected. */
#define STEERING_PARAMETER "steered"

/* For a viewer's request of a live master playlist. True: it has been answered with a redirect. */
bool steering_redirect(const struct node *node, struct http_exchange *ex, const char *channel);

/* The viewer's relays for a channel, the best first. `channel` may be NULL. They are trusted ones
 * if the channel is protected, or the request has the parameter `trusted`. NULL: there are none. */
json_t *steering_relays_json(const struct node *node, struct http_exchange *ex,
                             const char *channel);

#endif
