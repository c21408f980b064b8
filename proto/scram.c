#include "proto/scram.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"

#define BASE64         sodium_base64_VARIANT_ORIGINAL
#define BASE64_SIZE(n) sodium_base64_ENCODED_LEN(n, BASE64)
#define NONCE_MAX      256 /* of the client */

size_t scram_key_size(enum scram_hash hash)
{
    return hash == SCRAM_SHA256 ? crypto_hash_sha256_BYTES : crypto_hash_sha512_BYTES;
}

const char *scram_name(enum scram_hash hash)
{
    return hash == SCRAM_SHA256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

/* --- Hashes --- */

static void hmac_init(enum scram_hash hash, union scram_hmac *h, const void *key, size_t len)
{
    if (hash == SCRAM_SHA256) {
        crypto_auth_hmacsha256_init(&h->sha256, key, len);
    } else {
        crypto_auth_hmacsha512_init(&h->sha512, key, len);
    }
}

static void hmac_add(enum scram_hash hash, union scram_hmac *h, const void *data, size_t len)
{
    if (hash == SCRAM_SHA256) {
        crypto_auth_hmacsha256_update(&h->sha256, data, len);
    } else {
        crypto_auth_hmacsha512_update(&h->sha512, data, len);
    }
}

static void hmac_end(enum scram_hash hash, union scram_hmac *h, uint8_t *ret_tag)
{
    if (hash == SCRAM_SHA256) {
        crypto_auth_hmacsha256_final(&h->sha256, ret_tag);
    } else {
        crypto_auth_hmacsha512_final(&h->sha512, ret_tag);
    }
}

static void subkey(enum scram_hash hash, const uint8_t *salted, const char *label, uint8_t *ret_key)
{
    union scram_hmac h;
    hmac_init(hash, &h, salted, scram_key_size(hash));
    hmac_add(hash, &h, label, strlen(label));
    hmac_end(hash, &h, ret_key);
}

static void stored_key_of(enum scram_hash hash, const uint8_t *client_key, uint8_t *ret_key)
{
    if (hash == SCRAM_SHA256) {
        crypto_hash_sha256(ret_key, client_key, crypto_hash_sha256_BYTES);
    } else {
        crypto_hash_sha512(ret_key, client_key, crypto_hash_sha512_BYTES);
    }
}

static void xor_into(enum scram_hash hash, uint8_t *to, const uint8_t *from)
{
    size_t n = scram_key_size(hash);
    for (size_t i = 0; i < n; i++) {
        to[i] ^= from[i];
    }
}

/* --- Keys --- */

void scram_derive_begin(struct scram_derivation *d, enum scram_hash hash, const void *password,
                        size_t len, const struct scram_keys *keys)
{
    static const uint8_t first_block[] = {0, 0, 0, 1};
    assert(keys->iterations > 0);
    *d = (struct scram_derivation){.hash = hash, .left = keys->iterations - 1};
    hmac_init(hash, &d->keyed, password, len);
    union scram_hmac h = d->keyed;
    hmac_add(hash, &h, keys->salt, keys->salt_len);
    hmac_add(hash, &h, first_block, sizeof(first_block));
    hmac_end(hash, &h, d->last);
    xor_into(hash, d->salted, d->last);
}

bool scram_derive_some(struct scram_derivation *d, uint32_t iterations)
{
    for (uint32_t i = 0; i < iterations && d->left > 0; i++, d->left--) {
        union scram_hmac h = d->keyed;
        hmac_add(d->hash, &h, d->last, scram_key_size(d->hash));
        hmac_end(d->hash, &h, d->last);
        xor_into(d->hash, d->salted, d->last);
    }
    return d->left == 0;
}

void scram_keys_from_salted(enum scram_hash hash, const uint8_t *salted, struct scram_keys *keys)
{
    uint8_t client_key[SCRAM_KEY_MAX];
    subkey(hash, salted, "Client Key", client_key);
    stored_key_of(hash, client_key, keys->stored_key);
    subkey(hash, salted, "Server Key", keys->server_key);
    sodium_memzero(client_key, sizeof(client_key));
}

static void derive(enum scram_hash hash, const char *password, struct scram_cache *cache)
{
    struct scram_derivation d;
    scram_derive_begin(&d, hash, password, strlen(password), &cache->keys);
    (void)scram_derive_some(&d, UINT32_MAX);
    memcpy(cache->salted, d.salted, sizeof(d.salted));
    scram_keys_from_salted(hash, d.salted, &cache->keys);
    sodium_memzero(&d, sizeof(d));
}

void scram_keys_from_password(enum scram_hash hash, const char *password, struct scram_keys *keys)
{
    struct scram_cache cache = {.keys = *keys};
    derive(hash, password, &cache);
    *keys = cache.keys;
    sodium_memzero(&cache, sizeof(cache));
}

/* The user to act as (optional), NUL, the user, NUL, the password. */
int scram_parse_plain(const uint8_t *message, size_t len, struct scram_plain *ret_plain)
{
    const char *acts_as = (const char *)message;
    size_t user_at = len > 0 ? strnlen(acts_as, len) + 1 : 0;
    if (user_at >= len) {
        return WEIR_EPROTO;
    }
    const char *user = acts_as + user_at;
    size_t user_len = strnlen(user, len - user_at), password_at = user_at + user_len + 1;
    if (user_len == 0 || user_len >= SCRAM_USER_SIZE || password_at >= len ||
        len - password_at > SCRAM_PASSWORD_MAX ||
        memchr(message + password_at, '\0', len - password_at) != NULL ||
        (acts_as[0] != '\0' && strcmp(acts_as, user) != 0)) {
        return WEIR_EPROTO;
    }
    *ret_plain = (struct scram_plain){user, message + password_at, len - password_at};
    return 0;
}

/* --- Messages --- */

struct span {
    const char *at;
    size_t len;
};

static bool take_message(struct scram_message *m, const void *data, size_t len)
{
    if (len == 0 || len > SCRAM_MESSAGE_MAX || memchr(data, '\0', len) != NULL) {
        return false;
    }
    memcpy(m->text, data, len);
    m->text[len] = '\0';
    m->len = len;
    return true;
}

/* The limits of names, nonces and salts leave room for every message. */
static void append(struct scram_message *m, const char *text, size_t len)
{
    assert(len <= SCRAM_MESSAGE_MAX - m->len);
    memcpy(m->text + m->len, text, len);
    m->len += len;
    m->text[m->len] = '\0';
}

static void append_text(struct scram_message *m, const char *text)
{
    append(m, text, strlen(text));
}

static void append_base64(struct scram_message *m, const uint8_t *data, size_t len)
{
    char text[BASE64_SIZE(SCRAM_KEY_MAX)];
    append_text(m, sodium_bin2base64(text, sizeof(text), data, len, BASE64));
}

/* Reads "x=VALUE" and the comma behind it. */
static bool take_attribute(const char **at, char name, struct span *ret_value)
{
    const char *p = *at;
    if (p[0] != name || p[1] != '=') {
        return false;
    }
    *ret_value = (struct span){p + 2, strcspn(p + 2, ",")};
    p += 2 + ret_value->len;
    *at = *p == ',' ? p + 1 : p;
    return ret_value->len > 0;
}

/* Returns its length; 0: invalid. */
static size_t decode_base64(struct span text, uint8_t *out, size_t size)
{
    size_t n = 0;
    return sodium_base642bin(out, size, text.at, text.len, NULL, &n, NULL, BASE64) == 0 ? n : 0;
}

static bool decode_user(struct span text, char ret_user[SCRAM_USER_SIZE])
{
    size_t n = 0;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.at[i];
        if (c == '=' && strncmp(text.at + i, "=2C", 3) == 0) {
            c = ',';
            i += 2;
        } else if (c == '=' && strncmp(text.at + i, "=3D", 3) == 0) {
            i += 2;
        } else if (c == '=') {
            return false;
        }
        if (n + 1 == SCRAM_USER_SIZE) {
            return false;
        }
        ret_user[n++] = c;
    }
    ret_user[n] = '\0';
    return true;
}

static struct span client_nonce(const struct scram *s)
{
    const char *at = s->client_first.text + s->header_len;
    struct span user = {at, 0}, nonce = {at, 0};
    if (take_attribute(&at, 'n', &user)) {
        (void)take_attribute(&at, 'r', &nonce);
    }
    return nonce;
}

/* `final` is the client's last message without its proof. */
static void sign(const struct scram *s, const uint8_t *key, struct span final, uint8_t *ret_tag)
{
    union scram_hmac h;
    hmac_init(s->hash, &h, key, scram_key_size(s->hash));
    hmac_add(s->hash, &h, s->client_first.text + s->header_len,
             s->client_first.len - s->header_len);
    hmac_add(s->hash, &h, ",", 1);
    hmac_add(s->hash, &h, s->server_first.text, s->server_first.len);
    hmac_add(s->hash, &h, ",", 1);
    hmac_add(s->hash, &h, final.at, final.len);
    hmac_end(s->hash, &h, ret_tag);
}

static void make_server_final(const struct scram *s, struct span final, struct scram_message *ret)
{
    uint8_t signature[SCRAM_KEY_MAX];
    sign(s, s->keys.server_key, final, signature);
    ret->len = 0;
    append_text(ret, "v=");
    append_base64(ret, signature, scram_key_size(s->hash));
}

/* --- The server --- */

int scram_server_begin(struct scram *s, enum scram_hash hash, const void *first, size_t len)
{
    struct span user = {0}, acts_as = {0};
    *s = (struct scram){.hash = hash};
    const char *at = s->client_first.text;
    /* "y": the client could bind the channel, and believes that the server can't. */
    if (!take_message(&s->client_first, first, len) || (at[0] != 'n' && at[0] != 'y') ||
        at[1] != ',') {
        return WEIR_EPROTO;
    }
    at += 2;
    if (*at == ',') {
        at++;
    } else if (!take_attribute(&at, 'a', &acts_as)) {
        return WEIR_EPROTO;
    }
    s->header_len = (size_t)(at - s->client_first.text);
    if (!take_attribute(&at, 'n', &user) || !decode_user(user, s->user)) {
        return WEIR_EPROTO;
    }
    if (acts_as.len > 0 &&
        (acts_as.len != user.len || memcmp(acts_as.at, user.at, user.len) != 0)) {
        return WEIR_EPROTO;
    }
    size_t nonce_len = client_nonce(s).len;
    return nonce_len > 0 && nonce_len <= NONCE_MAX ? 0 : WEIR_EPROTO;
}

void scram_server_challenge(struct scram *s, const struct scram_keys *keys,
                            const uint8_t random[SCRAM_RANDOM_SIZE])
{
    struct scram_message *m = &s->server_first;
    struct span nonce = client_nonce(s);
    char text[2 * SCRAM_RANDOM_SIZE + 1];
    s->keys = *keys;
    m->len = 0;
    append_text(m, "r=");
    append(m, nonce.at, nonce.len);
    append_text(m, sodium_bin2hex(text, sizeof(text), random, SCRAM_RANDOM_SIZE));
    append_text(m, ",s=");
    append_base64(m, keys->salt, keys->salt_len);
    (void)snprintf(text, sizeof(text), ",i=%u", keys->iterations);
    append_text(m, text);
}

static bool repeats_header(const struct scram *s, struct span binding)
{
    uint8_t header[SCRAM_MESSAGE_MAX];
    return decode_base64(binding, header, sizeof(header)) == s->header_len &&
           memcmp(header, s->client_first.text, s->header_len) == 0;
}

/* librdkafka before 2.6.1 puts its own nonce in front once more. */
static bool repeats_nonce(const struct scram *s, struct span nonce)
{
    const char *at = s->server_first.text;
    struct span sent = {0};
    return take_attribute(&at, 'r', &sent) && nonce.len >= sent.len &&
           memcmp(nonce.at + nonce.len - sent.len, sent.at, sent.len) == 0;
}

int scram_server_finish(const struct scram *s, const void *final, size_t len,
                        struct scram_message *ret_final)
{
    struct scram_message m;
    struct span binding = {0}, nonce = {0}, proof = {0};
    uint8_t client_key[SCRAM_KEY_MAX], signature[SCRAM_KEY_MAX], stored_key[SCRAM_KEY_MAX];
    size_t size = scram_key_size(s->hash);
    const char *at = m.text;
    if (!take_message(&m, final, len) || !take_attribute(&at, 'c', &binding) ||
        !take_attribute(&at, 'r', &nonce) || !repeats_header(s, binding) ||
        !repeats_nonce(s, nonce)) {
        return WEIR_EPROTO;
    }
    const char *last_comma = strrchr(m.text, ',');
    struct span signed_part = {m.text, (size_t)(last_comma - m.text)};
    at = last_comma + 1;
    if (!take_attribute(&at, 'p', &proof) || decode_base64(proof, client_key, size) != size) {
        return WEIR_EPROTO;
    }
    sign(s, s->keys.stored_key, signed_part, signature);
    xor_into(s->hash, client_key, signature);
    stored_key_of(s->hash, client_key, stored_key);
    sodium_memzero(client_key, sizeof(client_key));
    if (sodium_memcmp(stored_key, s->keys.stored_key, size) != 0) {
        return WEIR_EAUTH;
    }
    make_server_final(s, signed_part, ret_final);
    return 0;
}

/* --- The client --- */

void scram_client_begin(struct scram *s, enum scram_hash hash, const char *user,
                        const uint8_t random[SCRAM_RANDOM_SIZE])
{
    struct scram_message *m = &s->client_first;
    assert(strlen(user) < SCRAM_USER_SIZE);
    *s = (struct scram){.hash = hash, .header_len = strlen("n,,")};
    append_text(m, "n,,n=");
    for (const char *c = user; *c != '\0'; c++) {
        if (*c == ',' || *c == '=') {
            append_text(m, *c == ',' ? "=2C" : "=3D");
        } else {
            append(m, c, 1);
        }
    }
    append_text(m, ",r=");
    append_base64(m, random, SCRAM_RANDOM_SIZE);
}

/* Too few iterations would make the password easy to guess, too many would stall the client. */
static bool take_challenge(struct scram *s, struct span *ret_nonce)
{
    const char *at = s->server_first.text;
    struct span own = client_nonce(s), salt = {0}, count = {0};
    char *end = NULL;
    if (!take_attribute(&at, 'r', ret_nonce) || !take_attribute(&at, 's', &salt) ||
        !take_attribute(&at, 'i', &count) || ret_nonce->len <= own.len ||
        ret_nonce->len > own.len + NONCE_MAX || memcmp(ret_nonce->at, own.at, own.len) != 0) {
        return false;
    }
    unsigned long iterations = strtoul(count.at, &end, 10);
    s->keys.iterations = (uint32_t)iterations;
    s->keys.salt_len = (uint32_t)decode_base64(salt, s->keys.salt, sizeof(s->keys.salt));
    return end == count.at + count.len && s->keys.salt_len > 0 &&
           iterations >= SCRAM_ITERATIONS_MIN && iterations <= SCRAM_ITERATIONS_MAX;
}

static bool is_same_derivation(const struct scram_keys *a, const struct scram_keys *b)
{
    return a->iterations == b->iterations && a->salt_len == b->salt_len &&
           memcmp(a->salt, b->salt, a->salt_len) == 0;
}

int scram_client_prove(struct scram *s, const char *password, struct scram_cache *cache,
                       const void *first, size_t len, struct scram_message *ret_final,
                       struct scram_message *ret_expected)
{
    struct span nonce = {0};
    uint8_t proof[SCRAM_KEY_MAX], signature[SCRAM_KEY_MAX];
    if (!take_message(&s->server_first, first, len) || !take_challenge(s, &nonce)) {
        return WEIR_EPROTO;
    }
    if (!is_same_derivation(&cache->keys, &s->keys)) {
        cache->keys = s->keys;
        derive(s->hash, password, cache);
    }
    s->keys = cache->keys;
    ret_final->len = 0;
    append_text(ret_final, "c=biws,r=");
    append(ret_final, nonce.at, nonce.len);
    struct span signed_part = {ret_final->text, ret_final->len};
    sign(s, s->keys.stored_key, signed_part, signature);
    subkey(s->hash, cache->salted, "Client Key", proof);
    xor_into(s->hash, proof, signature);
    append_text(ret_final, ",p=");
    append_base64(ret_final, proof, scram_key_size(s->hash));
    make_server_final(s, signed_part, ret_expected);
    return 0;
}
