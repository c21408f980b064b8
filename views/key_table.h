/* A hash table of keys that are never removed singly. Unlike base/map.h it has the hashes in its
 * own array, so a missing key and growth touch no element. That matters with tens of thousands of
 * them, which the processor's cache can't hold. Elements embed their key; container_of finds them.
 * A zeroed table is empty. */
#ifndef VIEWS_KEY_TABLE_H
#define VIEWS_KEY_TABLE_H

#include <stddef.h>
#include <stdint.h>

struct key_slot {
    uint8_t *key; /* NULL: free */
    uint32_t len, hash;
};

struct key_table {
    struct key_slot *slots;
    size_t n_slots, n; /* n_slots: 0 or a power of two */
};

void key_table_close(struct key_table *t);
/* Forgets all keys. It keeps the memory if they needed that much. */
void key_table_reset(struct key_table *t);
/* Makes room for so many more keys. WEIR_ENOMEM. */
int key_table_reserve(struct key_table *t, size_t more);
/* NULL: none. */
uint8_t *key_table_find(const struct key_table *t, const void *key, size_t len, uint32_t hash);
/* Borrows the key, and needs room for it. Returns the equal key that it replaces, or NULL. */
uint8_t *key_table_put(struct key_table *t, uint8_t *key, size_t len, uint32_t hash);
/* Starts to load the memory of a later find or put. */
void key_table_prefetch(const struct key_table *t, uint32_t hash);

#endif
