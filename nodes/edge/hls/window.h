/* What a live media playlist lists. Front loop. */
#ifndef NODES_EDGE_HLS_WINDOW_H
#define NODES_EDGE_HLS_WINDOW_H

#include "nodes/edge/edge.h"

/* The free part of the edge's memory for rendering parts. */
struct edge_parts {
    struct playlist_part *next;
    size_t n_free;
};
struct edge_parts edge_parts_of(struct edge *e);
/* Call it from the newest segment backwards. Once the memory is full, segments get no parts. */
void edge_parts_add(struct edge_parts *parts, const struct lifecycle_segment *s,
                    struct playlist_segment *listed);

/* Sets the newest segments within the window of its form, in the edge's memory for rendering. Many
 * players stop at EXT-X-GAP, so the window begins behind a cut once a segment follows that. */
void edge_window_list(struct edge *e, const struct lifecycle_channel *c,
                      const struct lifecycle_rendition *r, struct playlist_media *ret);
/* Puts a gap before the first window behind floor_msn. A stalled hls.js continues only in a
 * playlist whose dates include the end of its buffer, so the gap is dated before the loss. */
void edge_window_bridge(struct edge *e, const struct lifecycle_channel *c,
                        const struct lifecycle_rendition *r, struct playlist_media *window);
/* Players give up at a refused segment, so the window begins anew when the audience grows. This is
 * true until it can: the new audience has no complete segment yet. */
bool edge_window_excludes_newcomers(const struct edge *e, const struct lifecycle_channel *c,
                                    const struct lifecycle_rendition *r);
/* True while the newest complete segment is cut, so that the window can't begin behind it yet. */
bool edge_window_ends_in_cut(const struct edge *e, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r);

#endif
