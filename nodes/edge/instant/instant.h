/* Instant mode (docs/reference/instant.md): a WebSocket for each viewer, with a message for each
 * picture. Nodes and relays serve it alike, to viewers and to the relays below them. Loop thread. */
#ifndef NODES_EDGE_INSTANT_INSTANT_H
#define NODES_EDGE_INSTANT_INSTANT_H

#include "media/package/path.h"
#include "nodes/runtime/role.h"

#define INSTANT_PORT "instant" /* in the log and in metrics */

struct instant;

/* NULL: no memory. */
struct instant *instant_new(struct node *node);
/* The caller has checked that the channel is not hidden. The right to watch is checked here. */
void instant_request(struct instant *in, struct http_exchange *ex, const struct edge_path *path);
/* On a relay that drains (nodes/upstream/drain.h). */
void instant_dismiss_due(struct instant *in);
/* Tells the viewers who send commands that this node will stop. Idempotent. May be NULL. */
void instant_announce_stop(struct instant *in);
bool instant_has_connections(const struct instant *in); /* of viewers; may be NULL */
/* Closes all connections, then calls cb. May be NULL. */
void instant_free(struct instant *in, void (*cb)(void *data), void *data);

/* A relay's part: the route of instant mode. */
extern const struct role relay_instant;

#endif
