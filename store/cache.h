/* Bytes of objects in memory, bounded; least recently used are dropped first. Ranges are kept as
 * they came ("chunks"). A read of several neighbours joins them, so that a segment isn't in memory
 * twice: its parts are then slices of it. Bodies are never changed, only released. Loop thread
 * only. */
#ifndef STORE_CACHE_H
#define STORE_CACHE_H

#include "net/http.h"

struct store_cache;

int store_cache_new(uint64_t bytes_max, struct store_cache **ret_cache);
void store_cache_free(struct store_cache *cache);
/* Keeps a reference. Replaces overlapping chunks. Out of memory: nothing is kept. */
void store_cache_put(struct store_cache *cache, const char *object, uint64_t position,
                     struct http_body *body);
/* The same for bytes that no reader has asked for. If none does for STORE_CACHE_UNREAD_NS, a later
 * offer drops them. So streams without viewers reuse their memory, and do not displace others. */
#define STORE_CACHE_UNREAD_NS 8000000000ull /* players start up to three segments before the end */
void store_cache_offer(struct store_cache *cache, const char *object, uint64_t position,
                       struct http_body *body, uint64_t now_ns);
/* These two for live video. Only newer live video displaces it, until store_cache_age finds it
 * STORE_CACHE_LIVE_NS old. */
#define STORE_CACHE_LIVE_NS 15000000000ull
void store_cache_put_live(struct store_cache *cache, const char *object, uint64_t position,
                          struct http_body *body, uint64_t now_ns);
void store_cache_offer_live(struct store_cache *cache, const char *object, uint64_t position,
                            struct http_body *body, uint64_t now_ns);
void store_cache_age(struct store_cache *cache, uint64_t now_ns);
/* Gives the caller a reference to exactly [position, position + size), size > 0; NULL when any of
 * it is missing. */
struct http_body *store_cache_get(struct store_cache *cache, const char *object, uint64_t position,
                                  uint64_t size);
void store_cache_forget(struct store_cache *cache, const char *object);
/* Drops all objects whose name starts with `prefix`. */
void store_cache_drop(struct store_cache *cache, const char *prefix);
uint64_t store_cache_bytes(const struct store_cache *cache);

#endif
