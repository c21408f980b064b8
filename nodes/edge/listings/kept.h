/* Rendered answers by name, each with the state that it shows, so that equal requests share one body
 * with its gzip form and entity tag. Bounded: a new answer may replace that of another name. Loop
 * thread. */
#ifndef NODES_EDGE_LISTINGS_KEPT_H
#define NODES_EDGE_LISTINGS_KEPT_H

#include "net/http.h"

#define EDGE_STATE_MAX 128

struct edge_kept;
int edge_kept_new(struct edge_kept **ret_kept);
void edge_kept_free(struct edge_kept *kept); /* may be NULL */
/* A new reference; NULL: there is none for this state. */
struct http_body *edge_kept_find(const struct edge_kept *kept, const char *name, const char *state);
/* Takes a reference. Best effort. */
void edge_kept_add(struct edge_kept *kept, const char *name, const char *state,
                   struct http_body *body);

#endif
