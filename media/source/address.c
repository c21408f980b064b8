#include "media/source/address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <libavutil/base64.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/url.h"
#include "net/outbound/allowed_hosts.h"

#define BLANKS         " \t\r\n"
#define DIGITS         "0123456789"
#define NAME_BYTES     DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"
#define URL_MARKS      "!#$%&'()*+,/:;=?@[]"
#define LATENCY_MS_MAX 8000
#define TOO_LONG       "The address is too long."

static const struct scheme {
    const char *prefix;
    enum source_protocol protocol;
    bool tls;
    uint16_t port;
} schemes[] = {
    {"rtsp://", SOURCE_RTSP, false, 554}, {"rtsps://", SOURCE_RTSP, true, 322},
    {"http://", SOURCE_HLS, false, 80},   {"https://", SOURCE_HLS, true, 443},
    {"srt://", SOURCE_SRT, false, 0},     {0},
};

const char *source_protocol_name(enum source_protocol protocol)
{
    static const char *const names[] = {"rtsp", "srt", "hls"};
    return names[protocol];
}

/* --- The server and the log-in --- */

struct server {
    char *host, *rest; /* rest: the path and the query */
    size_t host_len;
    unsigned long port; /* 0: none */
};

static bool read_server(char *text, struct server *s)
{
    size_t n = strspn(text, NAME_BYTES);
    if (text[0] == '[') {
        n = 1 + strspn(text + 1, DIGITS "abcdefABCDEF:.");
        n = text[n] == ']' ? n + 1 : 0;
    }
    *s = (struct server){.host = text, .host_len = n, .rest = text + n};
    if (text[n] == ':' && isdigit((unsigned char)text[n + 1])) {
        s->port = strtoul(text + n + 1, &s->rest, 10);
        if (s->port == 0 || s->port > UINT16_MAX) {
            return false;
        }
    }
    return n > 0 && n < SOURCE_HOST_MAX && strchr("/?", s->rest[0]) != NULL;
}

/* Takes the first one that is possible. */
static bool find_server(char *text, struct server *s)
{
    for (char *at = text; at != NULL;) {
        char *next = strchr(at, '@');
        if (read_server(at, s)) {
            return true;
        }
        at = next != NULL ? next + 1 : NULL;
    }
    return false;
}

/* A text with a lone % was not encoded. */
static bool copy_decoded(char *out, size_t size, const char *text)
{
    char decoded[SOURCE_URL_MAX];
    return str_copy(out, size,
                    url_decode(decoded, text, strlen(text), false) >= 0 ? decoded : text);
}

static bool has_controls(const char *text)
{
    while (*text != '\0' && !iscntrl((unsigned char)*text)) {
        text++;
    }
    return *text != '\0';
}

static bool take_login(struct source_address *a, char *login)
{
    const char *user = strsep(&login, ":");
    return copy_decoded(a->user, sizeof(a->user), user) && !has_controls(a->user) &&
           copy_decoded(a->password, sizeof(a->password), login != NULL ? login : "");
}

static bool take_server(struct source_address *a, const struct scheme *scheme,
                        const struct server *s)
{
    struct strbuf origin = strbuf_over(a->origin, sizeof(a->origin));
    struct strbuf url = strbuf_over(a->url, sizeof(a->url));
    for (size_t i = 0; i < s->host_len; i++) {
        a->host[i] = (char)tolower((unsigned char)s->host[i]);
    }
    a->port = s->port != 0 ? (uint16_t)s->port : scheme->port;
    strbuf_printf(&origin, "%s%s", scheme->prefix, a->host);
    if (s->port != 0) {
        strbuf_printf(&origin, ":%u", a->port);
    }
    strbuf_printf(&url, "%s%s", a->origin, s->rest[0] == '/' ? "" : "/");
    url_encode(&url, s->rest, URL_MARKS);
    return strbuf_fits(&url);
}

/* --- The options of SRT --- */

/* Returns what is wrong, or NULL. */
static const char *take_option(struct source_address *a, const char *name, const char *value)
{
    if (strcasecmp(name, "streamid") == 0) {
        return copy_decoded(a->stream_id, sizeof(a->stream_id), value) ? NULL : TOO_LONG;
    }
    if (strcasecmp(name, "passphrase") == 0 && value[0] != '\0') {
        bool fits = copy_decoded(a->password, 80, value) && strlen(a->password) >= 10;
        return fits ? NULL : "An SRT passphrase has 10 to 79 characters.";
    }
    if (strcasecmp(name, "mode") == 0 && strcasecmp(value, "caller") != 0) {
        return "This site calls the source. Make the source an SRT listener, and leave out mode.";
    }
    if (strcasecmp(name, "latency") == 0) {
        unsigned long n = strtoul(value, NULL, 10);
        n /= n > LATENCY_MS_MAX ? 1000 : 1; /* FFmpeg and OBS count microseconds */
        a->latency_ms = (uint32_t)n;
        return n <= LATENCY_MS_MAX ? NULL : "The latency is at most 8000 ms.";
    }
    return NULL;
}

static const char *take_options(struct source_address *a, char *rest)
{
    const char *wrong = NULL;
    if (a->port == 0) {
        return "An SRT address needs a port, as in srt://host:9000.";
    }
    (void)strsep(&rest, "?");
    while (wrong == NULL && rest != NULL) {
        char *value = strsep(&rest, "&");
        const char *name = strsep(&value, "=");
        wrong = take_option(a, name, value != NULL ? value : "");
    }
    return wrong;
}

/* --- Whole addresses --- */

static const char *parse(char *text, bool is_typed, struct source_address *a)
{
    const struct scheme *scheme = schemes;
    struct server s;
    while (scheme->prefix != NULL &&
           strncasecmp(text, scheme->prefix, strlen(scheme->prefix)) != 0) {
        scheme++;
    }
    if (scheme->prefix == NULL || has_controls(text)) {
        return "Enter one address that begins with rtsp://, rtsps://, srt://, http:// or https://.";
    }
    text += strlen(scheme->prefix);
    a->protocol = scheme->protocol;
    a->tls = scheme->tls;
    if (!(a->protocol == SOURCE_SRT ? read_server(text, &s) : find_server(text, &s))) {
        return "The host or the port is not valid. Examples: rtsp://user:password@host:554/path, "
               "srt://host:9000?passphrase=secret.";
    }
    /* What looks like the server may be a part of the log-in, and would be shown. */
    if (is_typed && a->protocol != SOURCE_SRT && (s.host > text || s.port != 0) &&
        strchr(s.rest, '@') != NULL) {
        return "It is unclear which part is the host. In the password, write @ as %40, / as %2F "
               "and ? as %3F. After the host, write @ as %40.";
    }
    if (!take_server(a, scheme, &s)) {
        return TOO_LONG;
    }
    if (s.host > text) {
        s.host[-1] = '\0';
        return take_login(a, text) ? NULL : "The user or the password is too long, or not valid.";
    }
    return a->protocol == SOURCE_SRT ? take_options(a, s.rest) : NULL;
}

static int trim_and_parse(const char *text, bool is_typed, struct source_address *ret_address,
                          struct error *err)
{
    struct source_address a = {0};
    char copy[SOURCE_URL_MAX];
    text += strspn(text, BLANKS);
    size_t len = strlen(text);
    while (len > 0 && strchr(BLANKS, text[len - 1]) != NULL) {
        len--;
    }
    const char *wrong =
        str_copy_n(copy, sizeof(copy), text, len) ? parse(copy, is_typed, &a) : TOO_LONG;
    if (wrong != NULL) {
        return error_set(err, WEIR_EINVAL, "%s", wrong);
    }
    *ret_address = a;
    return 0;
}

int source_address_parse(const char *text, struct source_address *ret_address, struct error *err)
{
    return trim_and_parse(text, true, ret_address, err);
}

int source_address_of_url(const char *url, struct source_address *ret_address)
{
    return trim_and_parse(url, false, ret_address, NULL);
}

int source_address_follow(const struct source_address *from, const char *text,
                          struct source_address *ret_address)
{
    struct source_address a;
    if (source_address_of_url(text, &a) != 0 || a.protocol != from->protocol) {
        return WEIR_EINVAL;
    }
    if (a.user[0] == '\0' && strcmp(a.host, from->host) == 0 && a.port == from->port &&
        a.tls == from->tls) {
        memcpy(a.user, from->user, sizeof(a.user));
        memcpy(a.password, from->password, sizeof(a.password));
    }
    *ret_address = a;
    return 0;
}

bool source_address_is_refused(const struct source_address *a, const char *hosts)
{
    char text[SOURCE_HOST_MAX];
    const struct url_host host = url_host(a->host);
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(a->port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(a->port)};
    if (inet_aton(a->host, &v4.sin_addr) != 0) {
        return !allowed_hosts_admit(hosts, (const struct sockaddr *)&v4);
    }
    return str_copy_n(text, sizeof(text), host.name, host.len) &&
           inet_pton(AF_INET6, text, &v6.sin6_addr) == 1 &&
           !allowed_hosts_admit(hosts, (const struct sockaddr *)&v6);
}

void source_address_basic(const struct source_address *a, char ret_value[SOURCE_BASIC_MAX])
{
    char login[2 * SOURCE_LOGIN_MAX];
    size_t len = str_print(login, sizeof(login), "%s:%s", a->user, a->password);
    size_t at = str_print(ret_value, SOURCE_BASIC_MAX, "Basic ");
    (void)av_base64_encode(ret_value + at, SOURCE_BASIC_MAX - (int)at, (const uint8_t *)login,
                           (int)len);
}
