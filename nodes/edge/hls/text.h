/* Renditions of timed text. No worker makes them: their playlists list the source's segments under
 * another name, and each segment is rendered from the view's cues. Front loop. */
#ifndef NODES_EDGE_HLS_TEXT_H
#define NODES_EDGE_HLS_TEXT_H

#include "nodes/edge/edge.h"
#include "views/captions/captions.h"

/* Those of a master playlist. */
struct edge_texts {
    const char *prefix; /* of their names */
    struct caption_languages languages;
};
/* All return 0, or an error of the views. */
int edge_texts_live(const struct edge *e, const char *channel, int64_t since_ms,
                    struct edge_texts *ret_texts);
int edge_texts_recorded(const struct edge *e, const char *channel, uint64_t broadcast,
                        struct edge_texts *ret_texts);

/* These are for a path whose rendition has a language. WEIR_ENOTFOUND: the broadcast lacks it. */
int edge_text_find(const struct edge *e, const struct edge_path *path, uint64_t broadcast);
void edge_text_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path);

#endif
