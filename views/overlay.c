#include "views/overlay.h"

#include <assert.h>
#include <string.h>

#include "base/error.h"
#include "base/map.h"

void overlay_init(struct overlay *o)
{
    memset(o, 0, sizeof(*o));
    arena_init(&o->arena);
    o->seed = 0x9e3779b9;
}

void overlay_close(struct overlay *o)
{
    key_table_close(&o->entries);
    arena_close(&o->arena);
}

void overlay_reset(struct overlay *o)
{
    key_table_reset(&o->entries);
    arena_reset(&o->arena);
    memset(o->head, 0, sizeof(o->head));
    o->oldest = o->newest = o->unordered = NULL;
}

int key_compare(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
    size_t n = a_len < b_len ? a_len : b_len;
    int c = n == 0 ? 0 : memcmp(a, b, n);
    return c != 0 ? c : (a_len > b_len) - (a_len < b_len);
}

static int entry_compare(const struct overlay_entry *e, const uint8_t *key, size_t key_len)
{
    return key_compare(overlay_key(e), e->key_len, key, key_len);
}

/* Finds, for every level, the link that the key belongs behind. */
static void overlay_search(struct overlay *o, const uint8_t *key, size_t key_len,
                           struct overlay_entry **links[OVERLAY_LEVELS])
{
    struct overlay_entry **next = o->head;
    for (int level = OVERLAY_LEVELS - 1; level >= 0; level--) {
        while (next[level] != NULL && entry_compare(next[level], key, key_len) < 0) {
            next = next[level]->next;
        }
        links[level] = &next[level];
    }
}

static void overlay_order(struct overlay *o)
{
    for (struct overlay_entry *e = o->unordered; e != NULL; e = e->newer) {
        struct overlay_entry **links[OVERLAY_LEVELS];
        overlay_search(o, overlay_key(e), e->key_len, links);
        for (unsigned i = 0; i < e->levels; i++) {
            e->next[i] = *links[i];
            *links[i] = e;
        }
    }
    o->unordered = NULL;
}

const struct overlay_entry *overlay_next(struct overlay *o, const struct overlay_entry *e)
{
    overlay_order(o);
    return e->next[0];
}

const struct overlay_entry *overlay_at_least(struct overlay *o, const uint8_t *key, size_t key_len)
{
    overlay_order(o);
    struct overlay_entry *const *next = o->head;
    for (int level = OVERLAY_LEVELS - 1; level >= 0; level--) {
        while (next[level] != NULL && entry_compare(next[level], key, key_len) < 0) {
            next = next[level]->next;
        }
    }
    return next[0];
}

static struct overlay_entry *entry_find(const struct overlay *o, const uint8_t *key, size_t key_len,
                                        uint32_t hash)
{
    uint8_t *found = key_table_find(&o->entries, key, key_len, hash);
    return found != NULL ? container_of(found, struct overlay_entry, key) : NULL;
}

const struct overlay_entry *overlay_find(const struct overlay *o, const uint8_t *key,
                                         size_t key_len)
{
    return o->oldest != NULL ? entry_find(o, key, key_len, map_hash(key, key_len)) : NULL;
}

const struct overlay_entry *overlay_below(struct overlay *o, const uint8_t *key, size_t key_len,
                                          bool or_equal)
{
    overlay_order(o);
    const struct overlay_entry *last = NULL;
    struct overlay_entry *const *next = o->head;
    for (int level = OVERLAY_LEVELS - 1; level >= 0; level--) {
        while (next[level] != NULL &&
               entry_compare(next[level], key, key_len) < (or_equal ? 1 : 0)) {
            last = next[level];
            next = next[level]->next;
        }
    }
    return last;
}

/* One entry in four gets another level. The generator only shapes the list, never the stored
 * data. */
static uint8_t overlay_levels(struct overlay *o)
{
    o->seed ^= o->seed << 13;
    o->seed ^= o->seed >> 17;
    o->seed ^= o->seed << 5;
    unsigned zeros = (unsigned)__builtin_ctz(o->seed | 1u << 30);
    unsigned levels = 1 + zeros / 2;
    return (uint8_t)(levels > OVERLAY_LEVELS ? OVERLAY_LEVELS : levels);
}

static struct overlay_entry *entry_new(struct overlay *o, const uint8_t *key, size_t key_len)
{
    uint8_t levels = overlay_levels(o);
    size_t links = levels * sizeof(struct overlay_entry *);
    uint8_t *memory = arena_alloc(&o->arena, links + sizeof(struct overlay_entry) + key_len);
    if (memory == NULL || key_table_reserve(&o->entries, 1) != 0) {
        return NULL;
    }
    struct overlay_entry *e = (void *)(memory + links);
    memset(e, 0, sizeof(*e));
    e->next = (void *)memory;
    e->levels = levels;
    e->key_len = (uint16_t)key_len;
    memcpy(e->key, key, key_len);
    return e;
}

static void entry_add(struct overlay *o, struct overlay_entry *e, uint32_t hash)
{
    (void)key_table_put(&o->entries, e->key, e->key_len, hash);
    if (o->newest != NULL) {
        o->newest->newer = e;
    } else {
        o->oldest = e;
    }
    o->newest = e;
    if (o->unordered == NULL) {
        o->unordered = e;
    }
}

int overlay_set(struct overlay *o, const uint8_t *key, size_t key_len, const void *value,
                size_t value_len)
{
    assert(key_len > 0 && key_len <= UINT16_MAX && value_len <= UINT32_MAX / 2);
    uint32_t hash = map_hash(key, key_len);
    struct overlay_entry *e = entry_find(o, key, key_len, hash);
    bool found = e != NULL;
    uint8_t *memory = found && e->value_cap >= value_len ? e->value : NULL;
    size_t cap = found ? 2 * value_len : value_len; /* a value that has grown will grow again */
    if (value != NULL && memory == NULL && (memory = arena_alloc(&o->arena, cap + 1)) == NULL) {
        return WEIR_ENOMEM;
    }
    if (!found) {
        if ((e = entry_new(o, key, key_len)) == NULL) {
            return WEIR_ENOMEM;
        }
        entry_add(o, e, hash);
    }
    e->deleted = value == NULL;
    if (value != NULL) {
        if (memory != e->value) {
            e->value = memory;
            e->value_cap = (uint32_t)cap;
        }
        memmove(memory, value, value_len); /* the value may be one that a fold read from here */
        e->value_len = (uint32_t)value_len;
    }
    return 0;
}

int overlay_append(struct overlay *o, const uint8_t *key, size_t key_len, const void *data,
                   size_t len)
{
    struct overlay_entry *e = entry_find(o, key, key_len, map_hash(key, key_len));
    size_t at = e->deleted ? 0 : e->value_len;
    assert(len > 0 && at + len <= INT32_MAX);
    if (at + len > e->value_cap) {
        uint8_t *memory = arena_alloc(&o->arena, 2 * (at + len));
        if (memory == NULL) {
            return WEIR_ENOMEM;
        }
        e->value = at > 0 ? memcpy(memory, e->value, at) : memory;
        e->value_cap = (uint32_t)(2 * (at + len));
    }
    memcpy(e->value + at, data, len);
    e->deleted = false;
    e->value_len = (uint32_t)(at + len);
    return (int)e->value_len;
}
