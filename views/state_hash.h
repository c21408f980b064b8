/* The hash of a partition's state: BLAKE2b-256 over le32 length, key, le32 length, value of every
 * key, in order. Keys include topic and partition. Any thread. */
#ifndef VIEWS_STATE_HASH_H
#define VIEWS_STATE_HASH_H

#include <sodium.h>

#include "views/store.h"

/* libsodium aligns its state to 64 bytes, which malloc does not. So it is kept as bytes. */
struct state_hash {
    uint8_t memory[sizeof(crypto_generichash_state) + _Alignof(crypto_generichash_state)];
    uint64_t keys;
};

/* The struct must not move afterwards. */
void state_hash_begin(struct state_hash *h);
void state_hash_add(struct state_hash *h, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len);
/* Adds up to n keys, and moves the cursor. True: the cursor is at its end, or has failed. */
bool state_hash_walk(struct state_hash *h, struct view_cursor *cursor, unsigned n);
void state_hash_end(struct state_hash *h, uint8_t ret_hash[32]);

#endif
