/* Small values of the store that are read often, and the absence of such keys. A chat message needs
 * a dozen look-ups, and RocksDB takes microseconds for each. One thread. */
#ifndef VIEWS_CACHE_H
#define VIEWS_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VIEW_CACHE_ENTRIES 65536

struct view_cached {
    uint8_t key_len, value_len;
    bool absent;
    uint8_t bytes[125]; /* key, then value */
};
/* Zeroed at first. */
struct view_cache {
    /* 15 bits of the hash, and a mark for entries that were found; 0: empty. Most misses end here. */
    uint16_t tags[VIEW_CACHE_ENTRIES];
    struct view_cached entries[VIEW_CACHE_ENTRIES];
};

/* NULL: unknown. Valid until the next change. */
const struct view_cached *view_cache_find(struct view_cache *c, const void *key, size_t key_len);
/* For a key that was not found. `value` NULL: it is absent. */
void view_cache_add(struct view_cache *c, const void *key, size_t key_len, const void *value,
                    size_t len);
/* For every key that is written. */
void view_cache_update(struct view_cache *c, const void *key, size_t key_len, const void *value,
                       size_t len);
void view_cache_remove(struct view_cache *c, const void *key, size_t key_len);
void view_cache_clear(struct view_cache *c);

#endif
