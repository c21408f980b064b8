/* Rendered answers by name, each with the state that it shows, so that equal requests share one body
 * with its gzip form and entity tag. Bounded: a new answer may replace that of another name. Loop
 * thread. */
#ifndef NODES_EDGE_LISTINGS_KEPT_H
#define NODES_EDGE_LISTINGS_KEPT_H

#include "base/limits/lru.h"
#include "net/http.h"

#define EDGE_STATE_MAX 128

void edge_kept_init(struct lru *kept);
/* For whole video files. The newest one is kept even if it exceeds the limit. */
void edge_kept_init_videos(struct lru *kept);
/* For the large posters of recordings. */
void edge_kept_init_posters(struct lru *kept);
/* For repacked segments. */
void edge_kept_init_segments(struct lru *kept);
/* A new reference; NULL: there is none for this state. */
struct http_body *edge_kept_find(struct lru *kept, const char *name, const char *state);
/* Takes a reference. Best effort. */
void edge_kept_add(struct lru *kept, const char *name, const char *state, struct http_body *body);

#endif
