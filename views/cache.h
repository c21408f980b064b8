/* Small values of the store that are read often, and the absence of such keys. A chat message needs
 * a dozen look-ups, and RocksDB takes microseconds for each. One thread. */
#ifndef VIEWS_CACHE_H
#define VIEWS_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VIEW_CACHE_SETS 16384

struct view_cached {
    uint32_t generation;
    uint8_t key_len, value_len;
    bool absent;
    bool used;          /* it was found since it was added or spared */
    uint8_t bytes[120]; /* key, then value */
};
/* Zeroed at first. Keys are not empty. */
struct view_cache {
    uint32_t generation;
    struct view_cached sets[VIEW_CACHE_SETS][2];
};

/* NULL: unknown. Valid until the next change. */
const struct view_cached *view_cache_find(struct view_cache *c, const void *key, size_t key_len);
/* For a key that was not found. `value` NULL: it is absent. */
void view_cache_add(struct view_cache *c, const void *key, size_t key_len, const void *value,
                    size_t len);
/* For every key that is written. */
void view_cache_update(struct view_cache *c, const void *key, size_t key_len, const void *value,
                       size_t len);
void view_cache_clear(struct view_cache *c);

#endif
