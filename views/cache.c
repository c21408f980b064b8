#include "views/cache.h"

#include <string.h>

#include "base/map.h"

#define WAYS 16
#define USED 0x8000

struct place {
    unsigned first; /* of WAYS entries */
    uint16_t tag;
};

static struct place place_of(const void *key, size_t key_len)
{
    uint32_t hash = map_hash(key, key_len);
    return (struct place){hash * WAYS % VIEW_CACHE_ENTRIES,
                          (uint16_t)((hash >> 16) % (USED - 1) + 1)};
}

static void set_value(struct view_cached *e, const void *value, size_t len)
{
    e->absent = value == NULL;
    e->value_len = (uint8_t)len;
    if (value != NULL) {
        memcpy(e->bytes + e->key_len, value, len);
    }
}

const struct view_cached *view_cache_find(struct view_cache *c, const void *key, size_t key_len)
{
    const struct place p = place_of(key, key_len);
    for (unsigned i = p.first; i < p.first + WAYS; i++) {
        const struct view_cached *e = &c->entries[i];
        if ((c->tags[i] & ~USED) == p.tag && e->key_len == key_len &&
            memcmp(e->bytes, key, key_len) == 0) {
            c->tags[i] |= USED;
            return e;
        }
    }
    return NULL;
}

/* Takes an empty entry, else one that was not found since its second chance. */
void view_cache_add(struct view_cache *c, const void *key, size_t key_len, const void *value,
                    size_t len)
{
    const struct place p = place_of(key, key_len);
    uint16_t *tags = c->tags + p.first;
    unsigned way = p.tag % WAYS;
    for (unsigned i = 0; i < WAYS; i++) {
        if (tags[i] == 0) {
            way = i;
            break;
        }
    }
    if (key_len + len > sizeof(c->entries[0].bytes)) {
        return;
    }
    for (; (tags[way] & USED) != 0; way = (way + 1) % WAYS) {
        tags[way] ^= USED;
    }
    struct view_cached *e = &c->entries[p.first + way];
    tags[way] = p.tag;
    e->key_len = (uint8_t)key_len;
    memcpy(e->bytes, key, key_len);
    set_value(e, value, len);
}

void view_cache_update(struct view_cache *c, const void *key, size_t key_len, const void *value,
                       size_t len)
{
    const struct view_cached *e = view_cache_find(c, key, key_len);
    if (e != NULL && key_len + len > sizeof(e->bytes)) {
        c->tags[e - c->entries] = 0;
    } else if (e != NULL) {
        set_value(&c->entries[e - c->entries], value, len);
    }
}

void view_cache_remove(struct view_cache *c, const void *key, size_t key_len)
{
    const struct view_cached *e = view_cache_find(c, key, key_len);
    if (e != NULL) {
        c->tags[e - c->entries] = 0;
    }
}

void view_cache_clear(struct view_cache *c)
{
    memset(c->tags, 0, sizeof(c->tags));
}
