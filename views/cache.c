#include "views/cache.h"

#include <string.h>

#include "base/murmur2.h"

static struct view_cached *set_of(struct view_cache *c, const void *key, size_t key_len)
{
    return c->sets[murmur2(key, key_len) % VIEW_CACHE_SETS];
}

static struct view_cached *find(struct view_cache *c, const void *key, size_t key_len)
{
    struct view_cached *set = set_of(c, key, key_len);
    for (struct view_cached *e = set; e < set + 2; e++) {
        if (e->generation == c->generation && e->key_len == key_len &&
            memcmp(e->bytes, key, key_len) == 0) {
            return e;
        }
    }
    return NULL;
}

static void set_value(struct view_cached *e, const void *value, size_t len)
{
    e->absent = value == NULL;
    e->value_len = (uint8_t)len;
    if (e->key_len + len > sizeof(e->bytes)) {
        e->key_len = 0;
    } else if (value != NULL) {
        memcpy(e->bytes + e->key_len, value, len);
    }
}

const struct view_cached *view_cache_find(struct view_cache *c, const void *key, size_t key_len)
{
    struct view_cached *e = find(c, key, key_len);
    if (e != NULL) {
        e->used = true;
    }
    return e;
}

/* Keys that are read once, such as nonces, replace each other. */
void view_cache_add(struct view_cache *c, const void *key, size_t key_len, const void *value,
                    size_t len)
{
    struct view_cached *set = set_of(c, key, key_len);
    if (key_len + len > sizeof(set->bytes)) {
        return;
    }
    if (set[1].used && set[0].used) {
        set[1].used = false;
        return;
    }
    if (!set[1].used) {
        set[1] = set[0];
    }
    *set = (struct view_cached){.generation = c->generation, .key_len = (uint8_t)key_len};
    memcpy(set->bytes, key, key_len);
    set_value(set, value, len);
}

void view_cache_update(struct view_cache *c, const void *key, size_t key_len, const void *value,
                       size_t len)
{
    struct view_cached *e = find(c, key, key_len);
    if (e != NULL) {
        set_value(e, value, len);
    }
}

void view_cache_clear(struct view_cache *c)
{
    c->generation++;
}
