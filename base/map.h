/* An intrusive hash table that grows with its contents. Elements embed a `struct map_link`, and
 * callers compare the keys that MAP_FIND visits. MAP_GET does that for a text:
 *
 *     map_add(&rooms, &room->link, map_hash_text(room->name));
 *     struct room *found = MAP_GET(&rooms, "lobby", struct room, name);
 *
 * Adding never fails: without memory the chains get longer. A zeroed map is empty. */
#ifndef BASE_MAP_H
#define BASE_MAP_H

#include <stddef.h>
#include <stdint.h>

#include "base/list.h"

struct map_link {
    struct map_link *next;
    uint32_t hash;
};

struct map {
    struct map_link **buckets; /* NULL: `chain` is the only one */
    struct map_link *chain;
    uint32_t mask; /* buckets, less one */
    size_t n;
};

/* Keyed per process, so that clients can't choose colliding keys. Never store or send it. */
uint32_t map_hash(const void *key, size_t len);
uint32_t map_hash_text(const char *key);

void map_add(struct map *map, struct map_link *link, uint32_t hash);
/* The element must be in the map. The last one releases the map's memory. */
void map_remove(struct map *map, struct map_link *link);
/* Forgets all elements. */
void map_close(struct map *map);

/* The element after `link`, or with NULL the first one: of this hash, and of all. */
struct map_link *map_find(const struct map *map, const struct map_link *link, uint32_t hash);
struct map_link *map_next(const struct map *map, const struct map_link *link);

/* The element whose character array `member` equals `text`, or NULL. Its link is named `link`, and
 * was added with map_hash_text. */
#define MAP_GET(map, text, type, member)                                                           \
    ((type *)map_get(map, text, offsetof(type, link), offsetof(type, member)))
void *map_get(const struct map *map, const char *text, size_t link_offset, size_t text_offset);

#define MAP_FIND(it, map, key_hash)                                                                \
    for (struct map_link *it = map_find(map, NULL, key_hash); it != NULL;                          \
         it = map_find(map, it, it->hash))
/* In no particular order. The body may remove `it`, but must not add elements. */
#define MAP_FOREACH(it, map)                                                                       \
    for (struct map_link *it = map_next(map, NULL), *it##_next = NULL;                             \
         it != NULL && (it##_next = map_next(map, it), 1); it = it##_next)

#endif
