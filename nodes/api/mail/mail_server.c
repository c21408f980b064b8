#include "nodes/api/mail/mail_server.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"

/* Keeps the first colon, and what is encoded already. */
static void encode_login(const char *login, const char *end, struct strbuf *out)
{
    const char *colon = strchr(login, ':');
    for (const char *c = login; c < end; c++) {
        bool is_kept = c == colon || url_escaped_byte(c) >= 0;
        url_encode(out, (char[]){*c, '\0'}, is_kept ? ":%" : "");
    }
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
    const char *port = url_host(host).port;
    if (port == NULL) {
        return true;
    }
    size_t digits = strspn(port, "0123456789");
    return strchr("/", port[digits]) != NULL && strtoul(port, NULL, 10) <= UINT16_MAX;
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
    struct strbuf url = strbuf_over(ret_server->url, sizeof(ret_server->url));
    strbuf_put(&url, scheme);
    if (at != NULL) {
        encode_login(text, at, &url);
        strbuf_put(&url, "@");
    }
    strbuf_put(&url, host);
    ret_server->needs_tls = at != NULL && !is_this_machine(host);
    return strcspn(host, ":/") > 0 && strchr(host, ' ') == NULL && port_is_valid(host);
}

void mail_sender_address(const char *text, char ret_address[CONFIG_URL_MAX])
{
    const char *bracket = strrchr(text, '<');
    const char *address = bracket != NULL ? bracket + 1 : text;
    (void)snprintf(ret_address, CONFIG_URL_MAX, "%.*s", (int)strcspn(address, ">"), address);
}
