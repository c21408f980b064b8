#include "net/push_crypto.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/rand.h>
#include <sodium.h>

#include "net/json/grow.h"
#include "net/json/text.h"

#define CURVE        "P-256"
#define RECORD_SIZE  4096
#define TAG_SIZE     16
#define LAST_RECORD  2 /* delimiter behind the text */
#define NUMBER_SIZE  32
#define BASE64URL    sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define TOKEN_HEADER "{\"typ\":\"JWT\",\"alg\":\"ES256\"}"

/* --- Keys --- */

/* `secret` NULL: a public key. */
static EVP_PKEY *key_make(const uint8_t point[PUSH_POINT_SIZE], const BIGNUM *secret)
{
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    OSSL_PARAM_BLD *b = OSSL_PARAM_BLD_new();
    OSSL_PARAM *params = NULL;
    bool good =
        ctx != NULL && b != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(b, OSSL_PKEY_PARAM_GROUP_NAME, CURVE, 0) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(b, OSSL_PKEY_PARAM_PUB_KEY, point, PUSH_POINT_SIZE) == 1 &&
        (secret == NULL || OSSL_PARAM_BLD_push_BN(b, OSSL_PKEY_PARAM_PRIV_KEY, secret) == 1);
    params = good ? OSSL_PARAM_BLD_to_param(b) : NULL;
    if (params != NULL && EVP_PKEY_fromdata_init(ctx) == 1) {
        (void)EVP_PKEY_fromdata(ctx, &key, secret != NULL ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY,
                                params);
    }
    OSSL_PARAM_free(params);
    OSSL_PARAM_BLD_free(b);
    EVP_PKEY_CTX_free(ctx);
    return key;
}

EVP_PKEY *push_key_from(const uint8_t secret[PUSH_SECRET_SIZE])
{
    uint8_t point[PUSH_POINT_SIZE];
    EVP_PKEY *key = NULL;
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    EC_POINT *at = group != NULL ? EC_POINT_new(group) : NULL;
    BIGNUM *number = BN_secure_new();
    if (at != NULL && number != NULL && BN_bin2bn(secret, PUSH_SECRET_SIZE, number) != NULL &&
        !BN_is_zero(number) && BN_cmp(number, EC_GROUP_get0_order(group)) < 0 &&
        EC_POINT_mul(group, at, number, NULL, NULL, NULL) == 1 &&
        EC_POINT_point2oct(group, at, POINT_CONVERSION_UNCOMPRESSED, point, sizeof(point), NULL) ==
            sizeof(point)) {
        key = key_make(point, number);
    }
    BN_clear_free(number);
    EC_POINT_free(at);
    EC_GROUP_free(group);
    return key;
}

bool push_key_point(const EVP_PKEY *key, uint8_t ret_point[PUSH_POINT_SIZE])
{
    size_t n = 0;
    return EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, ret_point, PUSH_POINT_SIZE,
                                           &n) == 1 &&
           n == PUSH_POINT_SIZE;
}

bool push_point_good(const uint8_t point[PUSH_POINT_SIZE])
{
    EVP_PKEY *key = point[0] == POINT_CONVERSION_UNCOMPRESSED ? key_make(point, NULL) : NULL;
    bool good = key != NULL;
    EVP_PKEY_free(key);
    return good;
}

/* --- Messages --- */

static void hmac(const uint8_t *key, size_t key_len, const uint8_t *data, size_t n, uint8_t out[32])
{
    (void)HMAC(EVP_sha256(), key, (int)key_len, data, n, out, NULL);
}

/* HKDF (RFC 5869) for up to 32 bytes. `info` includes a byte behind its end, which becomes 1. */
static void derive(const uint8_t *salt, size_t salt_len, const uint8_t secret[32], uint8_t *info,
                   size_t info_len, uint8_t out[32])
{
    uint8_t prk[32];
    hmac(salt, salt_len, secret, 32, prk);
    info[info_len] = 1;
    hmac(prk, sizeof(prk), info, info_len + 1, out);
    OPENSSL_cleanse(prk, sizeof(prk));
}

/* The secret that both sides can compute; see section 3.4 of RFC 8291. */
static bool share(const struct push_keys *to, EVP_PKEY *own, const uint8_t point[PUSH_POINT_SIZE],
                  uint8_t ret_secret[32])
{
    static const char purpose[] = "WebPush: info";
    uint8_t info[sizeof(purpose) + 2 * PUSH_POINT_SIZE + 1], ecdh[NUMBER_SIZE];
    size_t n = sizeof(ecdh);
    EVP_PKEY *peer = key_make(to->point, NULL);
    EVP_PKEY_CTX *ctx = peer != NULL ? EVP_PKEY_CTX_new_from_pkey(NULL, own, NULL) : NULL;
    bool good = ctx != NULL && EVP_PKEY_derive_init(ctx) == 1 &&
                EVP_PKEY_derive_set_peer(ctx, peer) == 1 && EVP_PKEY_derive(ctx, ecdh, &n) == 1 &&
                n == sizeof(ecdh);
    if (good) {
        memcpy(info, purpose, sizeof(purpose));
        memcpy(info + sizeof(purpose), to->point, PUSH_POINT_SIZE);
        memcpy(info + sizeof(purpose) + PUSH_POINT_SIZE, point, PUSH_POINT_SIZE);
        derive(to->auth, sizeof(to->auth), ecdh, info, sizeof(info) - 1, ret_secret);
        OPENSSL_cleanse(ecdh, sizeof(ecdh));
    }
    EVP_PKEY_CTX_free(ctx);
    EVP_PKEY_free(peer);
    return good;
}

static bool seal_record(const uint8_t key[32], const uint8_t nonce[32], const void *text, size_t n,
                        uint8_t *out)
{
    static const uint8_t end = LAST_RECORD;
    int len = 0;
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    bool good = ctx != NULL && EVP_EncryptInit_ex(ctx, EVP_aes_128_gcm(), NULL, key, nonce) == 1 &&
                EVP_EncryptUpdate(ctx, out, &len, text, (int)n) == 1 &&
                EVP_EncryptUpdate(ctx, out + n, &len, &end, 1) == 1 &&
                EVP_EncryptFinal_ex(ctx, out + n + 1, &len) == 1 &&
                EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, out + n + 1) == 1;
    EVP_CIPHER_CTX_free(ctx);
    return good;
}

/* The message: salt [16], record size be32, length of the key u8, public key [65], then one record:
 * the encrypted text and a byte 2, and the tag [16]. */
bool push_encrypt_with(const struct push_keys *to, EVP_PKEY *own,
                       const uint8_t salt[PUSH_SALT_SIZE], const void *text, size_t n,
                       struct bytes *out)
{
    uint8_t key_info[] = "Content-Encoding: aes128gcm\0",
            nonce_info[] = "Content-Encoding: nonce\0";
    uint8_t point[PUSH_POINT_SIZE], secret[32], key[32], nonce[32];
    if (n > PUSH_TEXT_MAX || !push_key_point(own, point) || !share(to, own, point, secret)) {
        return false;
    }
    derive(salt, PUSH_SALT_SIZE, secret, key_info, sizeof(key_info) - 1, key);
    derive(salt, PUSH_SALT_SIZE, secret, nonce_info, sizeof(nonce_info) - 1, nonce);
    bytes_put(out, salt, PUSH_SALT_SIZE);
    bytes_put_be32(out, RECORD_SIZE);
    bytes_put_u8(out, PUSH_POINT_SIZE);
    bytes_put(out, point, sizeof(point));
    uint8_t *record = bytes_reserve(out, n + 1 + TAG_SIZE);
    bool good = record != NULL && seal_record(key, nonce, text, n, record);
    out->len += good ? n + 1 + TAG_SIZE : 0;
    OPENSSL_cleanse(secret, sizeof(secret));
    OPENSSL_cleanse(key, sizeof(key));
    return good;
}

bool push_encrypt(const struct push_keys *to, const void *text, size_t n, struct bytes *out)
{
    uint8_t salt[PUSH_SALT_SIZE];
    EVP_PKEY *own = EVP_EC_gen(CURVE);
    bool good = own != NULL && RAND_bytes(salt, sizeof(salt)) == 1 &&
                push_encrypt_with(to, own, salt, text, n, out);
    EVP_PKEY_free(own);
    return good;
}

/* --- Tokens --- */

/* ES256: both numbers of the signature, 32 bytes each (RFC 7518). */
static bool sign(EVP_PKEY *key, const char *text, uint8_t ret_signature[2 * NUMBER_SIZE])
{
    uint8_t der[128];
    const uint8_t *at = der;
    size_t n = sizeof(der);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool good = ctx != NULL && EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
                EVP_DigestSign(ctx, der, &n, (const uint8_t *)text, strlen(text)) == 1;
    ECDSA_SIG *s = good ? d2i_ECDSA_SIG(NULL, &at, (long)n) : NULL;
    good = s != NULL && BN_bn2binpad(ECDSA_SIG_get0_r(s), ret_signature, NUMBER_SIZE) > 0 &&
           BN_bn2binpad(ECDSA_SIG_get0_s(s), ret_signature + NUMBER_SIZE, NUMBER_SIZE) > 0;
    ECDSA_SIG_free(s);
    EVP_MD_CTX_free(ctx);
    return good;
}

static size_t put_part(char *token, size_t at, const void *data, size_t n)
{
    if (at + sodium_base64_ENCODED_LEN(n, BASE64URL) + 1 > PUSH_TOKEN_MAX) {
        return PUSH_TOKEN_MAX;
    }
    if (at > 0) {
        token[at++] = '.';
    }
    sodium_bin2base64(token + at, PUSH_TOKEN_MAX - at, data, n, BASE64URL);
    return at + strlen(token + at);
}

bool push_token(EVP_PKEY *key, const char *origin, int64_t expires_s, const char *contact,
                char ret_token[PUSH_TOKEN_MAX])
{
    uint8_t signature[2 * NUMBER_SIZE];
    json_t *json = json_pack("{s:s, s:I}", "aud", origin, "exp", (json_int_t)expires_s);
    if (contact[0] != '\0') {
        json = json_with_field(json, "sub", json_string(contact));
    }
    char *claims = json != NULL ? json_to_text(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (claims == NULL) {
        return false;
    }
    size_t at = put_part(ret_token, 0, TOKEN_HEADER, strlen(TOKEN_HEADER));
    at = put_part(ret_token, at, claims, strlen(claims));
    free(claims);
    return at < PUSH_TOKEN_MAX && sign(key, ret_token, signature) &&
           put_part(ret_token, at, signature, sizeof(signature)) < PUSH_TOKEN_MAX;
}
