/* Instant mode (docs/reference/instant.md): a WebSocket for each viewer, with a message for each
 * picture.
 *
 * Viewers of a rendition share a ring of prepared frames, and each has a cursor in it. A write costs
 * the same for one picture or three, so a node with many viewers writes less often. Loop thread. */
#ifndef NODES_EDGE_INSTANT_INSTANT_H
#define NODES_EDGE_INSTANT_INSTANT_H

#include "nodes/edge/edge.h"

#define INSTANT_PORT "instant" /* in the log and in metrics */

#define INSTANT_PROTOCOL "weir.instant.v1"

void instant_request(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
/* Closes all connections, then calls cb. May be NULL. */
void instant_free(struct instant *in, void (*cb)(void *data), void *data);

#endif
