/* The changes of one batch, over the stored state, so that folds see the writes of earlier records
 * in the batch. Keys are found in a hash table. They enter a skip list (Pugh 1990) only when their
 * order is needed. Nothing is freed before overlay_reset. Loop thread only. */
#ifndef VIEWS_OVERLAY_H
#define VIEWS_OVERLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "views/arena.h"
#include "views/key_table.h"

#define OVERLAY_LEVELS 12

struct overlay_entry {
    struct overlay_entry **next; /* one for each level */
    struct overlay_entry *newer; /* in the order of their first change */
    uint8_t *value;
    uint32_t value_len, value_cap;
    uint16_t key_len;
    uint8_t levels;
    bool deleted;
    uint8_t key[];
};

struct overlay {
    struct arena arena;
    struct key_table entries;
    struct overlay_entry *oldest, *newest;
    struct overlay_entry *unordered; /* it and all newer ones are not in the skip list */
    struct overlay_entry *head[OVERLAY_LEVELS];
    uint32_t seed;
};

void overlay_init(struct overlay *o);
void overlay_close(struct overlay *o);
void overlay_reset(struct overlay *o);
/* A NULL value marks the key as deleted. WEIR_ENOMEM. */
int overlay_set(struct overlay *o, const uint8_t *key, size_t key_len, const void *value,
                size_t value_len);
/* For a key that has an entry. Returns the value's new length, or WEIR_ENOMEM. */
int overlay_append(struct overlay *o, const uint8_t *key, size_t key_len, const void *data,
                   size_t len);
const struct overlay_entry *overlay_find(const struct overlay *o, const uint8_t *key,
                                         size_t key_len);
/* First entry >= key; NULL: none. */
const struct overlay_entry *overlay_at_least(struct overlay *o, const uint8_t *key, size_t key_len);
/* Last entry < key (or <= key); NULL: none. */
const struct overlay_entry *overlay_below(struct overlay *o, const uint8_t *key, size_t key_len,
                                          bool or_equal);
/* In the order of keys; NULL: none. */
const struct overlay_entry *overlay_next(struct overlay *o, const struct overlay_entry *e);
static inline const uint8_t *overlay_key(const struct overlay_entry *e)
{
    return e->key;
}
/* As memcmp, the shorter one first. */
int key_compare(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len);

#endif
