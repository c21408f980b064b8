#include "store/s3.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"

#define HASH    32
#define HEX     (2 * HASH + 1)
#define SIGNED  "host;x-amz-content-sha256;x-amz-date"
#define KEY_MAX 1024

static void hash_hex(const void *data, size_t n, char ret[HEX])
{
    uint8_t hash[HASH];
    crypto_hash_sha256(hash, data != NULL ? data : "", n);
    sodium_bin2hex(ret, HEX, hash, HASH);
}

static void hmac(const void *key, size_t n, const char *text, uint8_t ret[HASH])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key, n);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)text, strlen(text));
    crypto_auth_hmacsha256_final(&state, ret);
}

void s3_sign(const struct s3_request *r, char ret[S3_HEADERS][S3_HEADER_MAX])
{
    char stamp[17] = "", day[9] = "", scope[128], payload[HEX], hex[HEX], text[4096], first[272];
    uint8_t key[HASH];
    const time_t now = (time_t)(r->now_ms / 1000);
    struct tm tm = {0};
    (void)gmtime_r(&now, &tm);
    (void)strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &tm);
    memcpy(day, stamp, 8);
    (void)snprintf(scope, sizeof(scope), "%s/%s/s3/aws4_request", day, r->region);
    hash_hex(r->body, r->len, payload);
    (void)snprintf(text, sizeof(text),
                   "%s\n%s\n%s\nhost:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n\n" SIGNED "\n%s",
                   r->method, r->path, r->query, r->host, payload, stamp, payload);
    hash_hex(text, strlen(text), hex);
    (void)snprintf(text, sizeof(text), "AWS4-HMAC-SHA256\n%s\n%s\n%s", stamp, scope, hex);
    (void)snprintf(first, sizeof(first), "AWS4%s", r->secret);
    hmac(first, strlen(first), day, key);
    sodium_memzero(first, sizeof(first));
    hmac(key, HASH, r->region, key);
    hmac(key, HASH, "s3", key);
    hmac(key, HASH, "aws4_request", key);
    hmac(key, HASH, text, key);
    sodium_bin2hex(hex, HEX, key, HASH);
    (void)snprintf(ret[0], S3_HEADER_MAX,
                   "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=" SIGNED
                   ", Signature=%s",
                   r->key, scope, hex);
    (void)snprintf(ret[1], S3_HEADER_MAX, "Host: %s", r->host);
    (void)snprintf(ret[2], S3_HEADER_MAX, "x-amz-content-sha256: %s", payload);
    (void)snprintf(ret[3], S3_HEADER_MAX, "x-amz-date: %s", stamp);
}

/* Advances behind `mark`. *ret_before: the bytes up to it. */
static bool pass(struct cursor *c, const char *mark, struct cursor *ret_before)
{
    struct cursor rest = *c;
    size_t n = cursor_left(c);
    const uint8_t *from = n > 0 ? cursor_take(&rest, n) : NULL;
    const uint8_t *at = from != NULL ? memmem(from, n, mark, strlen(mark)) : NULL;
    if (at != NULL) {
        cursor_init(ret_before, from, (size_t)(at - from));
        (void)cursor_take(c, (size_t)(at - from) + strlen(mark));
    }
    return at != NULL;
}

static bool element(struct cursor *xml, const char *name, struct cursor *ret_inside)
{
    char begin[32], end[32];
    (void)snprintf(begin, sizeof(begin), "<%s>", name);
    (void)snprintf(end, sizeof(end), "</%s>", name);
    return pass(xml, begin, ret_inside) && pass(xml, end, ret_inside);
}

bool s3_element(struct cursor *xml, const char *name, char *ret_text, size_t size)
{
    struct cursor inside;
    size_t n = 0;
    bool found = element(xml, name, &inside);
    while (found && n + 1 < size && cursor_left(&inside) > 0) {
        ret_text[n++] = (char)cursor_u8(&inside);
    }
    ret_text[n] = '\0';
    return found;
}

int s3_listing(const uint8_t *xml, size_t len, s3_listed_cb cb, void *data)
{
    char more[8], key[KEY_MAX + 1], size[24];
    struct cursor all, one, copy;
    cursor_init(&copy, xml, len);
    if (!pass(&copy, "</ListBucketResult>", &all)) {
        return WEIR_EPROTO;
    }
    copy = all;
    int rc = s3_element(&copy, "IsTruncated", more, sizeof(more)) ? 0 : WEIR_EPROTO;
    while (rc == 0 && element(&all, "Contents", &one)) {
        copy = one;
        bool whole = s3_element(&one, "Key", key, sizeof(key)) &&
                     s3_element(&copy, "Size", size, sizeof(size));
        rc = whole ? cb(data, key, strtoull(size, NULL, 10)) : WEIR_EPROTO;
    }
    return rc != 0 ? rc : strcmp(more, "true") == 0;
}
