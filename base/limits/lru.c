#include "base/limits/lru.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"

void lru_kind_register(struct lru_kind *kind, const char *labels)
{
    kind->entries = metric_gauge("weir_cache_entries", labels, "Entries of a cache in memory.");
    kind->bytes = metric_gauge("weir_cache_bytes", labels, "Size of a cache's entries.");
    kind->evictions = metric_counter("weir_cache_evictions_total", labels,
                                     "Entries that a cache removed to make room.");
}

void lru_init(struct lru *lru, const struct lru_kind *kind, size_t n_max, size_t bytes_max)
{
    *lru = (struct lru){.kind = kind, .n_max = n_max, .bytes_max = bytes_max};
    list_init(&lru->by_use);
}

void lru_clear(struct lru *lru)
{
    while (lru->n > 0) {
        lru_drop(lru, list_entry(list_next(&lru->by_use), struct lru_entry, use));
    }
    assert(lru->bytes == 0);
}

void lru_add(struct lru *lru, struct lru_entry *entry, const char *key, size_t bytes)
{
    lru_insert(lru, entry, key, bytes);
    lru_trim(lru, entry);
}

void lru_insert(struct lru *lru, struct lru_entry *entry, const char *key, size_t bytes)
{
    assert(!lru_is_cached(entry));
    entry->key = key;
    entry->bytes = bytes;
    if (key != NULL) {
        map_add(&lru->by_key, &entry->link, map_hash_text(key));
    }
    list_push_back(&lru->by_use, &entry->use);
    lru->n++;
    lru->bytes += bytes;
    metric_add(lru->kind->entries, 1);
    metric_add(lru->kind->bytes, (int64_t)bytes);
}

void lru_resize(struct lru *lru, struct lru_entry *entry, size_t bytes)
{
    if (lru_is_cached(entry)) {
        lru->bytes += bytes - entry->bytes;
        metric_add(lru->kind->bytes, (int64_t)bytes - (int64_t)entry->bytes);
    }
    entry->bytes = bytes;
}

static bool is_pinned(const struct lru *lru, const struct lru_entry *entry)
{
    return lru->kind->is_pinned != NULL && lru->kind->is_pinned(entry);
}

void lru_trim(struct lru *lru, const struct lru_entry *spared)
{
    struct list *it = list_next(&lru->by_use);
    while (it != &lru->by_use && (lru->n > lru->n_max || lru->bytes > lru->bytes_max)) {
        struct lru_entry *entry = list_entry(it, struct lru_entry, use);
        it = list_next(it);
        if (entry != spared && !is_pinned(lru, entry)) {
            metric_add(lru->kind->evictions, 1);
            lru_drop(lru, entry);
        }
    }
}

void lru_expire(struct lru *lru, uint64_t now)
{
    while (lru->n > 0) {
        struct lru_entry *entry = list_entry(list_next(&lru->by_use), struct lru_entry, use);
        if (now < entry->expires_at || is_pinned(lru, entry)) {
            return;
        }
        lru_drop(lru, entry);
    }
}

void *lru_peek(const struct lru *lru, const char *key)
{
    MAP_FIND(it, &lru->by_key, map_hash_text(key))
    {
        struct lru_entry *entry = container_of(it, struct lru_entry, link);
        if (strcmp(entry->key, key) == 0) {
            return entry;
        }
    }
    return NULL;
}

void *lru_get(struct lru *lru, const char *key)
{
    struct lru_entry *entry = lru_peek(lru, key);
    if (entry != NULL) {
        lru_touch(lru, entry);
    }
    return entry;
}

void lru_touch(struct lru *lru, struct lru_entry *entry)
{
    assert(lru_is_cached(entry));
    list_remove(&entry->use);
    list_push_back(&lru->by_use, &entry->use);
}

bool lru_is_cached(const struct lru_entry *entry)
{
    return entry->use.next != NULL;
}

void lru_remove(struct lru *lru, struct lru_entry *entry)
{
    if (!lru_is_cached(entry)) {
        return;
    }
    assert(lru->n > 0 && lru->bytes >= entry->bytes);
    if (entry->key != NULL) {
        map_remove(&lru->by_key, &entry->link);
    }
    list_remove(&entry->use);
    entry->use = (struct list){0};
    lru->n--;
    lru->bytes -= entry->bytes;
    metric_add(lru->kind->entries, -1);
    metric_add(lru->kind->bytes, -(int64_t)entry->bytes);
}

void lru_drop(struct lru *lru, struct lru_entry *entry)
{
    lru_remove(lru, entry);
    if (lru->kind->release != NULL) {
        lru->kind->release(lru, entry);
    } else {
        free(entry);
    }
}
