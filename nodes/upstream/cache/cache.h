/* A relay's HTTP cache (docs/internals/relays.md). One upstream request serves all clients that
 * wait for an object. It carries nothing of their log-ins or tickets. An answer that is marked as
 * protected goes only to clients with the right; the others are forwarded. Loop thread. */
#ifndef NODES_UPSTREAM_CACHE_CACHE_H
#define NODES_UPSTREAM_CACHE_CACHE_H

#include "nodes/upstream/cache/key.h"
#include "nodes/upstream/cache/positions.h"
#include "nodes/upstream/forward/forward.h"
#include "nodes/upstream/rights.h"

#define CACHE_FETCHES_MAX 4096
#define CACHE_WAITING_MAX (128u << 20) /* bytes; the usual value of `waiting_max` */

struct cache;

/* Pointers are borrowed. */
struct cache_options {
    struct env *env;
    struct upstream *upstream;
    struct outbounds *outbounds;
    struct forwarder *forwarder; /* gets the requests that can't share an answer */
    struct positions *positions; /* shared with the relay's other processes */
    /* Stored and arriving answers. The latter may take a half (see forward_limit), and a single one
     * an eighth. */
    size_t bytes_max;
    size_t waiting_max; /* bytes of the requests that wait */
    /* Each request for the whole playlist of a running broadcast is checked with the hop. */
    bool revalidates_running;
    /* Live parts and reloads are dropped when playlists no longer list them, so that new ones reuse
     * their memory. For a cache that can fetch them again cheaply. */
    bool drops_old_parts;
    bool (*has_login)(const struct http_exchange *ex);
    enum rights_clearance (*clearance_of)(void *data, const struct http_exchange *ex);
    void *data;
};
/* NULL: out of memory. */
struct cache *cache_new(const struct cache_options *options);
/* Answers all waiting requests with 503. May be NULL. */
void cache_free(struct cache *cache);

/* Answers `ex`, now or later. `is_from_relay`: as of upstream_is_downstream. */
void cache_serve(struct cache *cache, struct http_exchange *ex, const struct cache_key *key,
                 bool is_from_relay);

#endif
