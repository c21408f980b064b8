/* A cache with limits on its entries and bytes. It evicts the least recently used entries.
 *
 * The caller allocates each element, whose FIRST member is a zeroed `struct lru_entry`. No function
 * fails: without memory, look-ups only get slower. One thread per cache. */
#ifndef BASE_LIMITS_LRU_H
#define BASE_LIMITS_LRU_H

#include "base/map.h"

#define LRU_UNLIMITED SIZE_MAX

struct lru_entry {
    struct map_link link;
    struct list use;
    const char *key; /* borrowed; NULL: the caller finds the element in another way */
    size_t bytes;
    uint64_t expires_at; /* the caller sets it, if it uses lru_expire */
};

/* The caller may read all members, and change the limits. */
struct lru {
    const struct lru_kind *kind;
    struct map by_key;
    struct list by_use; /* the least recently used first */
    size_t n, n_max, bytes, bytes_max;
};

struct lru_kind {
    /* Frees an element that has left the cache. It must not remove others. NULL: free(). */
    void (*release)(struct lru *lru, void *element);
    /* True: it is not evicted now, so the cache may exceed its limits. May be NULL. */
    bool (*is_pinned)(const void *element);
    struct metric *entries, *bytes, *evictions;
};

/* Defines a kind at file scope. Its caches share the metrics with the label cache="name". */
#define LRU_KIND(variable, name, ...)                                                              \
    static struct lru_kind variable;                                                               \
    __attribute__((constructor)) static void register_##variable(void)                             \
    {                                                                                              \
        lru_kind_register(&(variable), "cache=\"" name "\"");                                      \
    }                                                                                              \
    static struct lru_kind variable = {.entries = NULL, __VA_ARGS__}
void lru_kind_register(struct lru_kind *kind, const char *labels);

void lru_init(struct lru *lru, const struct lru_kind *kind, size_t n_max, size_t bytes_max);
/* Releases all elements, also pinned ones. The cache may be only zeroed. */
void lru_clear(struct lru *lru);

/* Evicts others as needed. The new entry stays even if it is too large. It replaces no entry. */
void lru_add(struct lru *lru, struct lru_entry *entry, const char *key, size_t bytes);
/* These two evict nothing before the next lru_trim. A resized entry may be outside the cache. */
void lru_insert(struct lru *lru, struct lru_entry *entry, const char *key, size_t bytes);
void lru_resize(struct lru *lru, struct lru_entry *entry, size_t bytes);
/* Evicts entries until the limits hold. `spared` may be NULL. */
void lru_trim(struct lru *lru, const struct lru_entry *spared);
/* Releases the least recently used elements, up to the first that is pinned or has not expired. */
void lru_expire(struct lru *lru, uint64_t now);

/* The element, even if it has expired, or NULL. Only lru_get counts as a use. */
void *lru_peek(const struct lru *lru, const char *key);
void *lru_get(struct lru *lru, const char *key);
void lru_touch(struct lru *lru, struct lru_entry *entry);
bool lru_is_cached(const struct lru_entry *entry);

/* The entry may be outside the cache already. Only lru_drop releases its element. */
void lru_remove(struct lru *lru, struct lru_entry *entry);
void lru_drop(struct lru *lru, struct lru_entry *entry);

#endif
