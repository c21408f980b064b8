#include "base/map.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CHAIN_MAX 4 /* elements of a map without buckets */
#define GROWTH    8
#define FNV_PRIME 0x100000001b3ull
#define FIBONACCI 0x9e3779b97f4a7c15ull

uint32_t map_hash(const void *key, size_t len)
{
    const uint8_t *bytes = key;
    uint64_t hash = (uintptr_t)&map_hash; /* an address that differs between processes */
    size_t i = 0;
    for (uint64_t word = 0; i + sizeof(word) <= len; i += sizeof(word)) {
        memcpy(&word, bytes + i, sizeof(word));
        /* The whole product: in its low half, a difference in the top bit would not depend on the
         * key of the process. */
        __uint128_t product = (__uint128_t)(hash ^ word) * FIBONACCI;
        hash = (uint64_t)product ^ (uint64_t)(product >> 64);
    }
    for (; i < len; i++) {
        hash = (hash ^ bytes[i]) * FNV_PRIME;
        hash ^= hash >> 29;
    }
    return (uint32_t)(hash * FIBONACCI >> 32);
}

uint32_t map_hash_text(const char *key)
{
    return map_hash(key, strlen(key));
}

static struct map_link **bucket(struct map *map, uint32_t hash)
{
    return map->buckets != NULL ? &map->buckets[hash & map->mask] : &map->chain;
}

static struct map_link *bucket_first(const struct map *map, uint32_t hash)
{
    return map->buckets != NULL ? map->buckets[hash & map->mask] : map->chain;
}

static void insert(struct map *map, struct map_link *link)
{
    struct map_link **first = bucket(map, link->hash);
    link->next = *first;
    *first = link;
}

static void grow(struct map *map)
{
    size_t size = ((size_t)map->mask + 1) * GROWTH;
    struct map larger = {.buckets = calloc(size, sizeof(struct map_link *)),
                         .mask = (uint32_t)(size - 1),
                         .n = map->n};
    if (larger.buckets == NULL) {
        return;
    }
    MAP_FOREACH(it, map)
    {
        insert(&larger, it);
    }
    free(map->buckets);
    *map = larger;
}

void map_add(struct map *map, struct map_link *link, uint32_t hash)
{
    if (map->n >= CHAIN_MAX && map->n > map->mask) {
        grow(map);
    }
    link->hash = hash;
    insert(map, link);
    map->n++;
}

void map_remove(struct map *map, struct map_link *link)
{
    struct map_link **at = bucket(map, link->hash);
    while (*at != link) {
        assert(*at != NULL);
        at = &(*at)->next;
    }
    *at = link->next;
    if (--map->n == 0) {
        map_close(map);
    }
}

void map_close(struct map *map)
{
    free(map->buckets);
    *map = (struct map){0};
}

struct map_link *map_find(const struct map *map, const struct map_link *link, uint32_t hash)
{
    struct map_link *it = link != NULL ? link->next : bucket_first(map, hash);
    while (it != NULL && it->hash != hash) {
        it = it->next;
    }
    return it;
}

void *map_get(const struct map *map, const char *text, size_t link_offset, size_t text_offset)
{
    MAP_FIND(it, map, map_hash_text(text))
    {
        char *element = (char *)it - link_offset;
        if (strcmp(element + text_offset, text) == 0) {
            return element;
        }
    }
    return NULL;
}

struct map_link *map_next(const struct map *map, const struct map_link *link)
{
    struct map_link *next = link != NULL ? link->next : bucket_first(map, 0);
    uint32_t index = link != NULL ? link->hash & map->mask : 0;
    while (next == NULL && index < map->mask) {
        next = map->buckets[++index];
    }
    return next;
}
