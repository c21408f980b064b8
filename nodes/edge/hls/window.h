/* What a live media playlist lists. Front loop. */
#ifndef NODES_EDGE_HLS_WINDOW_H
#define NODES_EDGE_HLS_WINDOW_H

#include "nodes/edge/edge.h"

/* Sets the newest segments within the window of its form, in the edge's memory for rendering. Parts
 * are listed from the live edge backwards until that is full. */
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

#endif
