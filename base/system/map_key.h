/* MAP_GET for a number or a pointer. `key` is a variable of the member's type. The element's link
 * is named `link`, and was added with map_hash of the member's bytes. */
#ifndef BASE_SYSTEM_MAP_KEY_H
#define BASE_SYSTEM_MAP_KEY_H

#include <string.h>

#include "base/map.h"

#define MAP_GET_KEY(map, key, type, member)                                                        \
    ((type *)map_get_key(map, (const void *)&(key), sizeof(__typeof__(key)), offsetof(type, link), \
                         offsetof(type, member)))

static inline void *map_get_key(const struct map *map, const void *key, size_t key_size,
                                size_t link_offset, size_t key_offset)
{
    if (map->n == 0) {
        return NULL;
    }
    MAP_FIND(it, map, map_hash(key, key_size))
    {
        char *element = (char *)it - link_offset;
        if (memcmp(element + key_offset, key, key_size) == 0) {
            return element;
        }
    }
    return NULL;
}

#endif
