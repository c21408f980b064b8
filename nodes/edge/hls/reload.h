/* Compares what a request names with the published end of a rendition. Front loop. */
#ifndef NODES_EDGE_HLS_RELOAD_H
#define NODES_EDGE_HLS_RELOAD_H

#include "nodes/edge/edge.h"

/* The one whose segments the path means. NULL: none. */
const struct lifecycle_rendition *edge_live_rendition(const struct edge *e,
                                                      const struct lifecycle_channel *c,
                                                      const struct edge_path *path);
/* NULL: the ring does not have it. */
const struct lifecycle_segment *edge_ring_segment(const struct lifecycle_rendition *r,
                                                  uint64_t msn);
/* As lifecycle_segment for the path's broadcast, but with the parts that are only published. */
int edge_published_segment(const struct node *node, const struct edge_path *path,
                           uint32_t rendition, uint64_t msn, lifecycle_segment_cb cb, void *data);

/* Section 6.2.5.2. A part past the last of its segment means part 0 of the next segment. */
bool edge_reload_is_reached(const struct lifecycle_rendition *r, bool has_part, uint64_t msn,
                            uint32_t part);
/* Why it is too far ahead. NULL when the request may be answered or blocked. */
const char *edge_reload_refusal(const struct lifecycle_channel *c,
                                const struct lifecycle_rendition *r,
                                const struct edge_reload *want);
/* True for media or a reload that would be refused as too far in the future. */
bool edge_live_is_ahead(struct edge *e, struct http_exchange *ex, const struct edge_path *path);

#endif
