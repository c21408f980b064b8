#include "clients/backup/block.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define MAGIC       "WBLK"
#define HEADER_SIZE 44
#define KEY_SIZE    crypto_aead_chacha20poly1305_ietf_KEYBYTES
#define TAG_SIZE    crypto_aead_chacha20poly1305_ietf_ABYTES
#define SEALED_SIZE (KEY_SIZE + crypto_box_SEALBYTES)
static_assert(HEADER_SIZE + SEALED_SIZE + TAG_SIZE == BLOCK_OVERHEAD, "the layout");

enum { VERSION_APPEND_TIMES = 1, VERSION_CLIENT_TIMES = 2 };

/* Each key is used once. */
static const uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES] = {0};

uint64_t block_subject(const char *name, uint32_t number)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    (void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)name, strlen(name), NULL, 0);
    return load_le64(hash) + number;
}

void block_seal(struct env *env, const uint8_t public_key[BACKUP_KEY_BYTES],
                const struct block *block, const void *contents, size_t len, struct bytes *out)
{
    uint8_t key[KEY_SIZE];
    uint8_t *at = bytes_reserve(out, len + BLOCK_OVERHEAD);
    if (at == NULL) {
        return;
    }
    assert(len <= UINT32_MAX);
    store_le32(at, load_le32(MAGIC));
    store_le16(at + 4, block->has_client_times ? VERSION_CLIENT_TIMES : VERSION_APPEND_TIMES);
    store_le16(at + 6, (uint16_t)block->kind);
    store_le64(at + 8, block->backup_id);
    store_le64(at + 16, block->subject);
    store_le64(at + 24, (uint64_t)block->from);
    store_le64(at + 32, (uint64_t)block->to);
    store_le32(at + 40, (uint32_t)len);
    env_random(env, key, sizeof(key));
    if (crypto_box_seal(at + HEADER_SIZE, key, sizeof(key), public_key) != 0) {
        out->error = WEIR_EINVAL; /* no usable public key */
    } else {
        (void)crypto_aead_chacha20poly1305_ietf_encrypt(
            at + HEADER_SIZE + SEALED_SIZE, NULL, contents, len, at, HEADER_SIZE, NULL, nonce, key);
        out->len += len + BLOCK_OVERHEAD;
    }
    sodium_memzero(key, sizeof(key));
}

int block_next(struct cursor *c, struct block *ret_block)
{
    const uint8_t *at = cursor_take(c, HEADER_SIZE);
    if (at == NULL || load_le32(at) != load_le32(MAGIC)) {
        return WEIR_ECORRUPT;
    }
    uint16_t version = load_le16(at + 4);
    if (version != VERSION_APPEND_TIMES && version != VERSION_CLIENT_TIMES) {
        return WEIR_EVERSION;
    }
    size_t size = (size_t)load_le32(at + 40) + BLOCK_OVERHEAD;
    if (cursor_take(c, size - HEADER_SIZE) == NULL) {
        return WEIR_ECORRUPT;
    }
    *ret_block = (struct block){.kind = (enum block_kind)load_le16(at + 6),
                                .backup_id = load_le64(at + 8),
                                .subject = load_le64(at + 16),
                                .from = (int64_t)load_le64(at + 24),
                                .to = (int64_t)load_le64(at + 32),
                                .has_client_times = version == VERSION_CLIENT_TIMES,
                                .bytes = at,
                                .size = size};
    return 0;
}

int block_open(const struct block *block, const struct backup_key *key, struct bytes *out)
{
    uint8_t block_key[KEY_SIZE];
    size_t len = block->size - BLOCK_OVERHEAD;
    bytes_reset(out);
    uint8_t *at = bytes_reserve(out, len > 0 ? len : 1);
    if (at == NULL) {
        return bytes_error(out);
    }
    bool good = crypto_box_seal_open(block_key, block->bytes + HEADER_SIZE, SEALED_SIZE,
                                     key->public_key, key->private_key) == 0 &&
                crypto_aead_chacha20poly1305_ietf_decrypt(
                    at, NULL, NULL, block->bytes + HEADER_SIZE + SEALED_SIZE, len + TAG_SIZE,
                    block->bytes, HEADER_SIZE, nonce, block_key) == 0;
    sodium_memzero(block_key, sizeof(block_key));
    out->len = good ? len : 0;
    return good ? 0 : WEIR_ECORRUPT;
}
