/* Serves init segments and segments that are repacked from stored ones: those with one track, the
 * I-frames, and those that a playlist has moved (media/package/repack.h). A response that waits for
 * the store keeps no reference to the role. Front loop. */
#ifndef NODES_EDGE_HLS_DERIVED_H
#define NODES_EDGE_HLS_DERIVED_H

#include "nodes/edge/edge.h"

/* For the path of an init segment or a segment. */
bool edge_is_derived(const struct edge_path *path);
void edge_derived_init(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                       const struct lifecycle_object *init, bool is_live);
/* `segment` is complete and playable. */
void edge_derived_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                          uint32_t rendition, const struct lifecycle_segment *segment,
                          bool is_live);

#endif
