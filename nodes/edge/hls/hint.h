/* Requests for a part that a preload hint has named, after its segment or its broadcast has ended.
 * Front loop. */
#ifndef NODES_EDGE_HLS_HINT_H
#define NODES_EDGE_HLS_HINT_H

#include "nodes/edge/edge.h"

/* The last hint before a division names the new broadcast's first part with the old id. */
bool hint_precedes_division(struct edge *e, const struct lifecycle_channel *c,
                            const struct lifecycle_rendition *r, const struct edge_path *path);
/* A player's request for the last hint of a broadcast can arrive after its end. */
bool hint_precedes_end(struct edge *e, const struct edge_path *path);
/* Responds that the part will not come. Shaka reports a 404 as a critical error, although it has
 * only followed the hint. */
void hint_withdraw(struct http_exchange *ex);

#endif
