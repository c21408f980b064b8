#include "nodes/common/seal.h"

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#define CODE_BYTES 24

void seal_init(struct seal *seal, const struct config *config)
{
    static const char purpose[] = "weir personal data";
    const char *from = config->accounts_key[0] != '\0' ? config->accounts_key : config->secret;
    crypto_generichash(seal->key, sizeof(seal->key), (const uint8_t *)purpose, sizeof(purpose),
                       (const uint8_t *)from, strlen(from) < 64 ? strlen(from) : 64);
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

bool seal_open(const struct seal *seal, const uint8_t *data, size_t n, struct bytes *out)
{
    const size_t overhead = crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES;
    uint8_t *text = n >= overhead ? bytes_reserve(out, n - overhead + 1) : NULL;
    if (text == NULL ||
        crypto_secretbox_open_easy(text, data + crypto_secretbox_NONCEBYTES,
                                   n - crypto_secretbox_NONCEBYTES, data, seal->key) != 0) {
        return false;
    }
    text[n - overhead] = '\0';
    out->len += n - overhead;
    return true;
}

void seal_code(const struct seal *seal, const char *purpose, const char *text,
               char ret_code[SEAL_CODE_SIZE])
{
    uint8_t code[CODE_BYTES];
    crypto_generichash_state state;
    crypto_generichash_init(&state, seal->key, sizeof(seal->key), sizeof(code));
    crypto_generichash_update(&state, (const uint8_t *)purpose, strlen(purpose) + 1);
    crypto_generichash_update(&state, (const uint8_t *)text, strlen(text));
    crypto_generichash_final(&state, code, sizeof(code));
    sodium_bin2base64(ret_code, SEAL_CODE_SIZE, code, sizeof(code),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

void seal_put_json(const struct seal *seal, json_t *json, struct bytes *out)
{
    char *text = json_dumps(json, JSON_COMPACT);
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
