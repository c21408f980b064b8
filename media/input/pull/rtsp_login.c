#include "media/input/pull/rtsp_login.h"

#include <libavutil/hash.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "media/input/pull/text.h"

#define CHALLENGE_MAX 2048
#define DIGESTS_MAX   3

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

/* Commas separate both challenges and their parameters (RFC 7235, 4.1). */
static const char *challenge_end(const char *challenge)
{
    const char *end = line_item_end(challenge, ',');
    while (*end != '\0') {
        const char *item = end + strspn(end, ", \t");
        size_t name_len = strcspn(item, "=, \t");
        size_t blanks = strspn(item + name_len, " \t");
        if (line_after(item, "Basic") != NULL || (blanks > 0 && item[name_len + blanks] != '=')) {
            break;
        }
        end = line_item_end(item, ',');
    }
    return end;
}

/* Some cameras have only spaces between the parameters. */
static void insert_commas(char *list)
{
    for (char *at = list; *(at += line_item_end(at, ' ') - at) != '\0'; at++) {
        if (at > list && strchr("= ", at[-1]) == NULL && at[strspn(at, " ")] != '=') {
            *at = ',';
        }
    }
}

static bool read_digest(const char *parameters, size_t len, struct rtsp_login *d)
{
    char list[CHALLENGE_MAX];
    char qop[64];
    if (!str_copy_n(list, sizeof(list), parameters, len)) {
        return false;
    }
    insert_commas(list);
    *d = (struct rtsp_login){.method = RTSP_LOGIN_DIGEST};
    (void)line_attribute(list, ',', "algorithm", d->algorithm, sizeof(d->algorithm));
    (void)line_attribute(list, ',', "realm", d->realm, sizeof(d->realm));
    d->has_opaque = line_attribute(list, ',', "opaque", d->opaque, sizeof(d->opaque));
    d->has_qop = line_attribute(list, ',', "qop", qop, sizeof(qop)) && qop[0] != '\0';
    d->hash = hash_named(d->algorithm);
    return d->hash != NULL && line_attribute(list, ',', "nonce", d->nonce, sizeof(d->nonce));
}

unsigned rtsp_login_choose(struct rtsp_login *l, const char *challenges, unsigned choice)
{
    struct rtsp_login digests[DIGESTS_MAX];
    unsigned n = 0;
    bool has_basic = false;
    while (*challenges != '\0' && n < DIGESTS_MAX) {
        const char *start = challenges + strspn(challenges, ", \t");
        const char *digest = line_after(start, "Digest");
        challenges = challenge_end(start);
        has_basic |= line_after(start, "Basic") != NULL;
        if (digest != NULL && read_digest(digest, (size_t)(challenges - digest), &digests[n])) {
            n++;
        }
    }
    if (n > 0) {
        *l = digests[choice % n];
        return n;
    }
    if (has_basic) {
        *l = (struct rtsp_login){.method = RTSP_LOGIN_BASIC};
    }
    return has_basic;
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
