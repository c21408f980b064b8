#include "media/rtmp/target.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/public_socket.h"

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"

static uint16_t usual_port(const struct restream_target *t)
{
    return t->tls ? 443 : 1935;
}

static bool copy_trimmed(const char *text, char out[RESTREAM_TEXT_MAX])
{
    size_t n = 0;
    text += strspn(text, BLANKS);
    for (; text[n] > ' ' && text[n] <= '~' && n < RESTREAM_TEXT_MAX - 1; n++) {
        out[n] = text[n];
    }
    out[n] = '\0';
    return text[n + strspn(text + n, BLANKS)] == '\0';
}

/* Reads "scheme://host:port/", and writes it in lower case. */
static bool parse_origin(struct restream_target *t)
{
    t->tls = strncasecmp(t->server, "rtmps://", 8) == 0;
    if (!t->tls && strncasecmp(t->server, "rtmp://", 7) != 0) {
        return false;
    }
    char *host = t->server + (t->tls ? 8 : 7), *end = host + strcspn(host, "/");
    for (char *c = t->server; c < end; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    size_t n = strspn(host, DIGITS "abcdefghijklmnopqrstuvwxyz.-_");
    if (host[0] == '[') {
        n = 1 + strspn(host + 1, DIGITS "abcdef:.");
        n = host[n] == ']' ? n + 1 : 0;
    }
    char *at = host + n;
    unsigned long port =
        at[0] == ':' && isdigit((unsigned char)at[1]) ? strtoul(at + 1, &at, 10) : usual_port(t);
    if (n == 0 || n >= sizeof(t->host) || *at != '/' || port == 0 || port > UINT16_MAX) {
        return false;
    }
    memcpy(t->host, host, n);
    t->port = (uint16_t)port;
    t->app_at = (unsigned)(at + 1 - t->server);
    return true;
}

int restream_target_parse(const char *url, const char *key, struct restream_target *ret_target,
                          struct error *err)
{
    struct restream_target t = {0};
    if (!copy_trimmed(url, t.server) || !copy_trimmed(key, t.key)) {
        return error_set(err, WEIR_EINVAL,
                         "Server and key must be ASCII without spaces, at most %d characters each.",
                         RESTREAM_TEXT_MAX - 1);
    }
    if (!parse_origin(&t) || strcspn(t.server + t.app_at, "/?") == 0) {
        return error_set(err, WEIR_EINVAL,
                         "Enter the server as rtmp://host/app or rtmps://host/app. If the platform "
                         "shows no path, as Kick does, add /app.");
    }
    char *app = t.server + t.app_at, *last = memrchr(app, '/', strcspn(app, "?"));
    if (last != NULL && (t.key[0] == '\0' || strcmp(last + 1, t.key) == 0)) {
        memmove(t.key, last + 1, strlen(last));
        *last = '\0';
    }
    for (size_t n = strlen(app); app[n - 1] == '/'; n--) {
        app[n - 1] = '\0';
    }
    if (t.key[0] == '\0') {
        return error_set(err, WEIR_EINVAL, "Enter the stream key of the other platform.");
    }
    t.shown_len = t.app_at + (unsigned)strcspn(app, "/?");
    *ret_target = t;
    return 0;
}

bool restream_target_is_named(const struct restream_target *t, const char *hosts)
{
    char whole[RESTREAM_HOST_MAX + 8];
    (void)snprintf(whole, sizeof(whole), "%s:%u", t->host, t->port);
    for (size_t n = 0; *(hosts += strspn(hosts, " ,")) != '\0'; hosts += n) {
        n = strcspn(hosts, " ,");
        bool complete = n == strlen(whole) || (n == strlen(t->host) && t->port == usual_port(t));
        if (complete && strncasecmp(hosts, whole, n) == 0) {
            return true;
        }
    }
    return false;
}

bool restream_target_is_private(const struct restream_target *t)
{
    char text[RESTREAM_HOST_MAX];
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    if (inet_aton(t->host, &v4.sin_addr) != 0) {
        return !address_is_public((const struct sockaddr *)&v4);
    }
    if (t->host[0] != '[') {
        return strchr(t->host, '.') == NULL;
    }
    (void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(t->host + 1, "]"), t->host + 1);
    return inet_pton(AF_INET6, text, &v6.sin6_addr) != 1 ||
           !address_is_public((const struct sockaddr *)&v6);
}
