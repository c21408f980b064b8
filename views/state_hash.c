#include "views/state_hash.h"

static crypto_generichash_state *state_of(struct state_hash *h)
{
    size_t padding = -(uintptr_t)h->memory % _Alignof(crypto_generichash_state);
    return (crypto_generichash_state *)(void *)(h->memory + padding);
}

static void add_item(struct state_hash *h, const uint8_t *data, size_t n)
{
    uint8_t len[4];
    store_le32(len, (uint32_t)n);
    crypto_generichash_update(state_of(h), len, sizeof(len));
    crypto_generichash_update(state_of(h), data, n);
}

void state_hash_begin(struct state_hash *h)
{
    h->keys = 0;
    crypto_generichash_init(state_of(h), NULL, 0, 32);
}

void state_hash_add(struct state_hash *h, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    add_item(h, key, key_len);
    add_item(h, value, value_len);
    h->keys++;
}

bool state_hash_walk(struct state_hash *h, struct view_cursor *cursor, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        size_t key_len = 0;
        size_t value_len = 0;
        if (!view_cursor_valid(cursor)) {
            return true;
        }
        const uint8_t *key = view_cursor_key(cursor, &key_len);
        const uint8_t *value = view_cursor_value(cursor, &value_len);
        state_hash_add(h, key, key_len, value, value_len);
        view_cursor_step(cursor, false);
    }
    return false;
}

void state_hash_end(struct state_hash *h, uint8_t ret_hash[32])
{
    crypto_generichash_final(state_of(h), ret_hash, 32);
}
