#include "nodes/api/notify/mail_server.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"

static bool is_escape(const char *c)
{
    return c[0] == '%' && isxdigit((unsigned char)c[1]) && isxdigit((unsigned char)c[2]);
}

/* Percent-encodes everything up to `end`, but for the first colon. Returns the end of the
 * output. */
static char *encode_login(const char *login, const char *end, char *out)
{
    const char *colon = strchr(login, ':');
    for (const char *c = login; c < end; c++) {
        if (c == colon || isalnum((unsigned char)*c) || is_escape(c)) {
            *out++ = *c;
        } else {
            out += str_print(out, sizeof("%XX"), "%%%02X", (unsigned char)*c);
        }
    }
    return out;
}

static bool is_this_machine(const char *host)
{
    static const char *const names[] = {"127.0.0.1", "localhost", "[::1]"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        size_t n = strlen(names[i]);
        if (strncasecmp(host, names[i], n) == 0 && strchr(":/", host[n]) != NULL) {
            return true;
        }
    }
    return false;
}

static bool port_is_valid(const char *host)
{
    const char *port = host + strcspn(host, host[0] == '[' ? "]" : ":/");
    port += port[0] == ']';
    if (port[0] != ':') {
        return true;
    }
    size_t digits = strspn(port + 1, "0123456789");
    return strchr("/", port[1 + digits]) != NULL && strtoul(port + 1, NULL, 10) <= UINT16_MAX;
}

bool mail_server_parse(const char *text, struct mail_server *ret_server)
{
    const char *scheme = "smtp://";
    assert(strlen(text) < CONFIG_URL_MAX);
    if (strncasecmp(text, "smtps://", strlen("smtps://")) == 0) {
        scheme = "smtps://";
    }
    if (strncasecmp(text, scheme, strlen(scheme)) == 0) {
        text += strlen(scheme);
    } else if (strncmp(text + strcspn(text, ":"), "://", strlen("://")) == 0) {
        return false;
    }
    const char *at = strrchr(text, '@');
    const char *host = at != NULL ? at + 1 : text;
    char *out = stpcpy(ret_server->url, scheme);
    if (at != NULL) {
        out = encode_login(text, at, out);
        *out++ = '@';
    }
    memcpy(out, host, strlen(host) + 1);
    ret_server->needs_tls = at != NULL && !is_this_machine(host);
    return strcspn(host, ":/") > 0 && strchr(host, ' ') == NULL && port_is_valid(host);
}

void mail_sender_address(const char *text, char ret_address[CONFIG_URL_MAX])
{
    const char *bracket = strrchr(text, '<');
    const char *address = bracket != NULL ? bracket + 1 : text;
    (void)snprintf(ret_address, CONFIG_URL_MAX, "%.*s", (int)strcspn(address, ">"), address);
}
