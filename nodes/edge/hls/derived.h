/* Serves init segments and segments that are repacked from stored ones: those with one track, the
 * I-frames, and those that a playlist has moved (media/package/repack.h). The newest ones are kept,
 * for all viewers. Front loop. */
#ifndef NODES_EDGE_HLS_DERIVED_H
#define NODES_EDGE_HLS_DERIVED_H

#include "nodes/edge/edge.h"

/* A response that waits for the store keeps it, so it may outlast the role. NULL: no memory. */
struct edge_derived *edge_derived_new(void);
void edge_derived_unref(struct edge_derived *derived); /* may be NULL */

/* For the path of an init segment or a segment. */
bool edge_is_derived(const struct edge_path *path);
void edge_derived_init(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                       const struct lifecycle_object *init, bool is_live);
/* `segment` is complete and playable. */
void edge_derived_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                          uint32_t rendition, const struct lifecycle_segment *segment,
                          bool is_live);

#endif
