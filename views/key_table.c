#include "views/key_table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"

#define SLOTS_MIN 64

void key_table_close(struct key_table *t)
{
    free(t->slots);
    *t = (struct key_table){0};
}

void key_table_reset(struct key_table *t)
{
    if (t->n_slots > SLOTS_MIN + 16 * t->n) {
        key_table_close(t);
    } else if (t->n > 0) {
        memset(t->slots, 0, t->n_slots * sizeof(*t->slots));
        t->n = 0;
    }
}

/* At most half of the slots are used, so linear probing ends soon. */
int key_table_reserve(struct key_table *t, size_t more)
{
    size_t n_slots = SLOTS_MIN;
    if (2 * (t->n + more) <= t->n_slots) {
        return 0;
    }
    while (n_slots < 2 * (t->n + more)) {
        n_slots *= 2;
    }
    struct key_slot *slots = calloc(n_slots, sizeof(*slots));
    if (slots == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < t->n_slots; i++) {
        size_t at = t->slots[i].hash & (n_slots - 1);
        if (t->slots[i].key == NULL) {
            continue;
        }
        while (slots[at].key != NULL) {
            at = (at + 1) & (n_slots - 1);
        }
        slots[at] = t->slots[i];
    }
    free(t->slots);
    t->slots = slots;
    t->n_slots = n_slots;
    return 0;
}

/* The key's slot, or the free one that it would get. */
static struct key_slot *slot_of(const struct key_table *t, const void *key, size_t len,
                                uint32_t hash)
{
    for (size_t at = hash;; at++) {
        struct key_slot *s = &t->slots[at & (t->n_slots - 1)];
        if (s->key == NULL || (s->hash == hash && s->len == len && memcmp(s->key, key, len) == 0)) {
            return s;
        }
    }
}

uint8_t *key_table_find(const struct key_table *t, const void *key, size_t len, uint32_t hash)
{
    return t->n > 0 ? slot_of(t, key, len, hash)->key : NULL;
}

uint8_t *key_table_put(struct key_table *t, uint8_t *key, size_t len, uint32_t hash)
{
    assert(2 * t->n < t->n_slots);
    struct key_slot *s = slot_of(t, key, len, hash);
    uint8_t *replaced = s->key;
    *s = (struct key_slot){key, (uint32_t)len, hash};
    t->n += replaced == NULL;
    return replaced;
}

void key_table_prefetch(const struct key_table *t, uint32_t hash)
{
    if (t->n_slots > 0) {
        __builtin_prefetch(&t->slots[hash & (t->n_slots - 1)], 1);
    }
}
