/* What the rows of `node->described` say about a request that no route has taken, at a node or a
 * relay. Pure. */
#ifndef NODES_RUNTIME_ENDPOINT_LOOKUP_H
#define NODES_RUNTIME_ENDPOINT_LOOKUP_H

#include "base/text/strbuf.h"
#include "nodes/runtime/endpoint.h"

struct cache_key;

/* NULL: none. It does not find the rows of video: media/package/path.h parses those paths. */
const struct endpoint *endpoint_find(const struct node *node, const char *method, const char *path);
/* True when the path's folder or its row for GET has this exception. It holds for all methods. */
bool endpoint_has_reach(const struct node *node, const char *path, enum endpoint_reach reach);
/* True outside the folders of the API, video, assets and probes. */
bool endpoint_is_among_pages(const char *path);
/* True when pages of other origins may make the request. */
bool endpoint_is_open(const struct endpoint *endpoint);
/* Appends the path's methods for http_respond_preflight. False: `method` is not known to be open
 * there; a node of a newer version may still allow it. */
bool endpoint_allows(const struct node *node, const char *method, const char *path,
                     struct strbuf *allow);
bool endpoint_takes_shared(const struct endpoint *endpoint);
/* True when a GET has `shared=1`, and its row takes that. Caches then keep the answer for a second,
 * whatever the row says about them, and fetch it through the tree of relays. */
bool endpoint_is_shared(const struct endpoint *endpoint, struct http_exchange *ex);
/* For such a request. With `shared=ticket`, it wants what all get who have the right to watch. */
bool endpoint_is_for_admitted(struct http_exchange *ex);
/* For a GET or HEAD. False: the request must be forwarded. */
bool endpoint_cache_key(const struct node *node, struct http_exchange *ex,
                        struct cache_key *ret_key);

/* A GET for anyone. Only such a row may let caches share an answer, by stating how
 * (net/http/caching.h). All answers of other rows are private, whatever their handlers say. */
bool endpoint_is_public(const struct endpoint *endpoint);

#endif
