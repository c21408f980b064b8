#include "media/input/pull/rtsp_login.h"

#include <libavutil/hash.h>
#include <stdio.h>
#include <string.h>

#include "media/input/pull/text.h"

struct hex {
    char text[2 * AV_HASH_MAX_SIZE + 1];
};

static const char *hash_named(const char *algorithm)
{
    if (algorithm[0] == '\0' || line_after(algorithm, "MD5") != NULL) {
        return "MD5";
    }
    if (line_after(algorithm, "SHA-256") != NULL || line_after(algorithm, "SHA256") != NULL) {
        return "SHA256";
    }
    return line_after(algorithm, "SHA-512-256") != NULL ? "SHA512/256" : NULL;
}

void rtsp_login_offer(struct rtsp_login *l, const char *challenge)
{
    struct rtsp_login d = {.method = RTSP_LOGIN_DIGEST};
    const char *list = line_after(challenge, "Digest");
    char qop[64];
    if (l->method == RTSP_LOGIN_NONE && line_after(challenge, "Basic") != NULL) {
        l->method = RTSP_LOGIN_BASIC;
    }
    if (l->method == RTSP_LOGIN_DIGEST || list == NULL) {
        return;
    }
    (void)line_attribute(list, ',', "algorithm", d.algorithm, sizeof(d.algorithm));
    (void)line_attribute(list, ',', "realm", d.realm, sizeof(d.realm));
    d.has_opaque = line_attribute(list, ',', "opaque", d.opaque, sizeof(d.opaque));
    d.has_qop = line_attribute(list, ',', "qop", qop, sizeof(qop)) && qop[0] != '\0';
    d.hash = hash_named(d.algorithm);
    if (d.hash != NULL && line_attribute(list, ',', "nonce", d.nonce, sizeof(d.nonce))) {
        *l = d;
    }
}

/* Of the texts with colons between them. */
#define TEXTS(...)     ((const char *const[]){__VA_ARGS__})
#define DIGEST(l, ...) digest(l, TEXTS(__VA_ARGS__), sizeof(TEXTS(__VA_ARGS__)) / sizeof(char *))
static struct hex digest(const struct rtsp_login *l, const char *const *texts, size_t n)
{
    struct hex result = {""};
    struct AVHashContext *hash = NULL;
    if (av_hash_alloc(&hash, l->hash) < 0) {
        return result;
    }
    av_hash_init(hash);
    for (size_t i = 0; i < n; i++) {
        av_hash_update(hash, (const uint8_t *)texts[i], strlen(texts[i]));
        av_hash_update(hash, (const uint8_t *)":", i + 1 < n);
    }
    av_hash_final_hex(hash, (uint8_t *)result.text, sizeof(result.text));
    av_hash_freep(&hash);
    return result;
}

void rtsp_login_put(struct rtsp_login *l, const struct source_address *who, const char *method,
                    const char *url, const char *client_nonce, struct bytes *out)
{
    char count[9];
    if (l->method == RTSP_LOGIN_BASIC) {
        char value[SOURCE_BASIC_MAX];
        source_address_basic(who, value);
        bytes_printf(out, "Authorization: %s\r\n", value);
    }
    if (l->method != RTSP_LOGIN_DIGEST) {
        return;
    }
    (void)snprintf(count, sizeof(count), "%08x", ++l->count);
    struct hex secret = DIGEST(l, who->user, l->realm, who->password);
    if (strcasestr(l->algorithm, "-sess") != NULL) {
        secret = DIGEST(l, secret.text, l->nonce, client_nonce);
    }
    struct hex request = DIGEST(l, method, url);
    struct hex response =
        l->has_qop ? DIGEST(l, secret.text, l->nonce, count, client_nonce, "auth", request.text)
                   : DIGEST(l, secret.text, l->nonce, request.text);
    bytes_printf(out, "Authorization: Digest username=\"");
    for (const char *c = who->user; *c != '\0'; c++) {
        bytes_printf(out, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
    }
    bytes_printf(out, "\", realm=\"%s\", nonce=\"%s\", uri=\"%s\", response=\"%s\"", l->realm,
                 l->nonce, url, response.text);
    if (l->algorithm[0] != '\0') {
        bytes_printf(out, ", algorithm=%s", l->algorithm);
    }
    if (l->has_opaque) {
        bytes_printf(out, ", opaque=\"%s\"", l->opaque);
    }
    if (l->has_qop) {
        bytes_printf(out, ", qop=auth, nc=%s, cnonce=\"%s\"", count, client_nonce);
    }
    bytes_printf(out, "\r\n");
}
