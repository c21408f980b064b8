/* An upstream answer that several requests may get (RFC 9111). Loop thread. */
#ifndef NODES_UPSTREAM_CACHE_RESPONSE_H
#define NODES_UPSTREAM_CACHE_RESPONSE_H

#include "net/http/streamed.h"
#include "nodes/upstream/cache/key.h"
#include "nodes/upstream/cache/positions.h"

struct cache_response {
    unsigned refs;
    int status;
    struct http_body *body;  /* NULL: not received yet */
    uint64_t tag;            /* as of http_entity */
    bool is_text;            /* may be compressed */
    bool arrives_as_gzip;    /* only a blocking reload may */
    bool is_storable;        /* else only for the requests that wait for it */
    bool is_for_anonymous;   /* a request with a log-in may get another answer */
    bool is_only_for_ffmpeg; /* see ffmpeg.h */
    uint64_t born_ns;        /* when it left the node; wraps */
    uint64_t lifetime_ns;
    struct cache_position position;
    char *content_type;
    size_t n_mark_bytes;   /* of the first header line, if that marks it as protected; else 0 */
    uint64_t right;        /* that protected state needs: the `broadcast` of a rights_question */
    size_t n_header_bytes; /* before the age */
    uint64_t written_age_s;
    char headers[];
};

/* `since_ns`: when the upstream's age was true. `earlier`: what a 304 confirms; may be NULL.
 * `is_from_parent`: the limits of from_parent.h apply.
 * WEIR_EINVAL: the answer must not be shared. WEIR_ENOMEM. */
int cache_response_new(const struct cache_object *object, const struct http_head *head,
                       bool is_from_parent, const struct cache_response *earlier, uint64_t since_ns,
                       struct cache_response **ret_response);
/* The segment that consists of these parts, with the node's tag. NULL: it can't be made. */
struct cache_response *cache_response_join(struct cache_response *const *parts, unsigned n);
/* The headers and lifetime of `r`, with the body and age of `newer`. NULL: out of memory, or
 * only one of them is protected or for FFmpeg. */
struct cache_response *cache_response_with_state(const struct cache_response *r,
                                                 const struct cache_response *newer);
struct cache_response *cache_response_ref(struct cache_response *r);
void cache_response_unref(struct cache_response *r); /* may be NULL */

static inline bool cache_response_is_protected(const struct cache_response *r)
{
    return r->n_mark_bytes > 0;
}
bool cache_response_is_fresh(const struct cache_response *r, uint64_t now_ns);
/* Bytes of memory, with room for a compressed form. */
size_t cache_response_size(const struct cache_response *r);
/* `to_relay`: adds the exact age. `with_mark`: the client may store it though it is protected. The
 * server may run other requests from inside this call. */
void cache_response_send(struct cache_response *r, struct http_exchange *ex, bool to_relay,
                         bool with_mark, uint64_t now_ns);

#endif
