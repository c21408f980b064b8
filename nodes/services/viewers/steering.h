/* Sends viewers to the relays that have their channel (nodes/upstream/steer.h). Nodes and relays
 * use the same calls. Loop thread. */
#ifndef NODES_SERVICES_VIEWERS_STEERING_H
#define NODES_SERVICES_VIEWERS_STEERING_H

#include <jansson.h>

#include "media/package/path.h"
#include "nodes/runtime/role.h"
#include "nodes/upstream/crowds.h"

/* A master playlist with this query parameter is not steered. */
#define STEERING_PARAMETER "steered"

/* For a viewer's request of a live master playlist. True: it has been answered with a redirect. */
bool steering_redirect(const struct node *node, struct http_exchange *ex, const char *channel);

/* For any request below /hls/. Redirects a player that must leave: a relay drains, or a node has no
 * place for it (relay.direct_viewers_max). True: it has been answered. */
bool steering_move(const struct node *node, struct http_exchange *ex, const struct edge_path *path);
/* For a viewer's WebSocket, which can't be redirected. True: the node has no place for it, and a
 * relay can serve it. */
bool steering_turns_away(const struct node *node, struct http_exchange *ex, const char *channel);
/* Every few seconds while that WebSocket is open. */
void steering_keep_place(const struct node *node, struct person person);

/* The viewer's relays for a channel, the best first. `channel` may be NULL. They are trusted ones
 * if the channel is protected, or the request has the parameter `trusted`. JSON's null: there are
 * none. NULL: out of memory. */
json_t *steering_relays_json(const struct node *node, struct http_exchange *ex,
                             const char *channel);

#endif
