#include "nodes/site/secrets/seal.h"

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "net/json/text.h"

#define CODE_BYTES 24

void seal_derive(const char *text, uint8_t ret_key[SEAL_KEY_SIZE])
{
    static const char purpose[] = "weir personal data";
    crypto_generichash(ret_key, SEAL_KEY_SIZE, (const uint8_t *)purpose, sizeof(purpose),
                       (const uint8_t *)text, strlen(text) < 64 ? strlen(text) : 64);
}

/* Until the log says otherwise, the older key is in use: the other nodes may lack the new one. */
void seal_init(struct seal *seal, const struct config *config)
{
    const char *const texts[SEAL_OTHERS_MAX] = {config->accounts_old_key, config->accounts_key,
                                                config->secret, config->other_secret};
    *seal = (struct seal){0};
    for (unsigned i = 0; i < SEAL_OTHERS_MAX; i++) {
        if (texts[i][0] != '\0') {
            seal_derive(texts[i], seal->others[seal->n_others++]);
        }
    }
    memcpy(seal->key, seal->others[0], SEAL_KEY_SIZE);
    memcpy(seal->hash_key, seal->key, SEAL_KEY_SIZE);
}

/* i from 0 to n_others. */
static const uint8_t *key_at(const struct seal *seal, unsigned i)
{
    return i == 0 ? seal->key : seal->others[i - 1];
}

void seal_put(const struct seal *seal, const void *text, size_t n, struct bytes *out)
{
    uint8_t nonce[crypto_secretbox_NONCEBYTES];
    randombytes_buf(nonce, sizeof(nonce));
    bytes_put(out, nonce, sizeof(nonce));
    uint8_t *box = bytes_reserve(out, n + crypto_secretbox_MACBYTES);
    if (box != NULL) {
        (void)crypto_secretbox_easy(box, text, n, nonce, seal->key);
        out->len += n + crypto_secretbox_MACBYTES;
    }
}

static const uint8_t *open_with_any(const struct seal *seal, const uint8_t *data, size_t n,
                                    struct bytes *out)
{
    const size_t overhead = crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES;
    uint8_t *text = n >= overhead ? bytes_reserve(out, n - overhead + 1) : NULL;
    for (unsigned i = 0; text != NULL && i <= seal->n_others; i++) {
        if (crypto_secretbox_open_easy(text, data + crypto_secretbox_NONCEBYTES,
                                       n - crypto_secretbox_NONCEBYTES, data,
                                       key_at(seal, i)) == 0) {
            text[n - overhead] = '\0';
            out->len += n - overhead;
            return key_at(seal, i);
        }
    }
    return NULL;
}

bool seal_open(const struct seal *seal, const uint8_t *data, size_t n, struct bytes *out)
{
    return open_with_any(seal, data, n, out) != NULL;
}

const uint8_t *seal_key_of(const struct seal *seal, const uint8_t *data, size_t n)
{
    struct bytes text;
    bytes_init(&text, n + 1);
    const uint8_t *key = open_with_any(seal, data, n, &text);
    bytes_close(&text);
    return key;
}

static void code_with(const uint8_t key[SEAL_KEY_SIZE], const char *purpose, const char *text,
                      char ret_code[SEAL_CODE_SIZE])
{
    uint8_t code[CODE_BYTES];
    crypto_generichash_state state;
    crypto_generichash_init(&state, key, SEAL_KEY_SIZE, sizeof(code));
    crypto_generichash_update(&state, (const uint8_t *)purpose, strlen(purpose) + 1);
    crypto_generichash_update(&state, (const uint8_t *)text, strlen(text));
    crypto_generichash_final(&state, code, sizeof(code));
    sodium_bin2base64(ret_code, SEAL_CODE_SIZE, code, sizeof(code),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

void seal_code(const struct seal *seal, const char *purpose, const char *text,
               char ret_code[SEAL_CODE_SIZE])
{
    code_with(seal->hash_key, purpose, text, ret_code);
}

void seal_sign(const struct seal *seal, const char *purpose, const char *text,
               char ret_code[SEAL_CODE_SIZE])
{
    code_with(seal->key, purpose, text, ret_code);
}

bool seal_is_signed(const struct seal *seal, const char *purpose, const char *text,
                    const char *code)
{
    bool found = false;
    for (unsigned i = 0; strlen(code) == SEAL_CODE_SIZE - 1 && i <= seal->n_others; i++) {
        char want[SEAL_CODE_SIZE];
        code_with(key_at(seal, i), purpose, text, want);
        found |= sodium_memcmp(code, want, SEAL_CODE_SIZE - 1) == 0;
    }
    return found;
}

void seal_put_json(const struct seal *seal, json_t *json, struct bytes *out)
{
    char *text = json_to_text(json, JSON_COMPACT);
    json_decref(json);
    if (text == NULL) {
        out->error = WEIR_ENOMEM;
        return;
    }
    seal_put(seal, text, strlen(text), out);
    free(text);
}

json_t *seal_open_json(const struct seal *seal, const uint8_t *data, size_t n)
{
    struct bytes text;
    json_t *json = NULL;
    bytes_init(&text, n + 1);
    if (seal_open(seal, data, n, &text)) {
        json = json_loadb((const char *)text.data, text.len, 0, NULL);
    }
    bytes_close(&text);
    return json;
}

bool seal_to_text(const struct seal *seal, json_t *json, char ret_text[SEAL_TEXT_MAX])
{
    struct bytes sealed;
    bytes_init(&sealed, SEAL_TEXT_MAX / 2);
    seal_put_json(seal, json, &sealed);
    bool fits = bytes_error(&sealed) == 0;
    ret_text[0] = '\0';
    if (fits) {
        sodium_bin2base64(ret_text, SEAL_TEXT_MAX, sealed.data, sealed.len,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    }
    bytes_close(&sealed);
    return fits;
}

json_t *seal_from_text(const struct seal *seal, const char *text)
{
    uint8_t sealed[SEAL_TEXT_MAX];
    size_t n = 0;
    if (sodium_base642bin(sealed, sizeof(sealed), text, strlen(text), NULL, &n, NULL,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return NULL;
    }
    return seal_open_json(seal, sealed, n);
}

void seal_hash(const struct seal *seal, const char *purpose, const char *text,
               char ret_hash[SEAL_HASH_SIZE])
{
    char code[SEAL_CODE_SIZE];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    seal_code(seal, purpose, text, code);
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)code, strlen(code), NULL, 0);
    sodium_bin2hex(ret_hash, SEAL_HASH_SIZE, hash, SEAL_HASH_SIZE / 2);
}
