#include "nodes/api/webhooks/address.h"

#include <curl/curl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "net/public_socket.h"

static bool is_named(const char *hosts, const char *host)
{
    for (const char *at = hosts; *at != '\0'; at += strspn(at, " ,")) {
        size_t len = strcspn(at, " ,");
        if (len == strlen(host) && strncasecmp(at, host, len) == 0) {
            return true;
        }
        at += len;
    }
    return false;
}

static bool may_be_public(const char *host)
{
    char bare[WEBHOOK_HOST_MAX];
    bool is_public = false;
    if (host[0] == '[') {
        (void)snprintf(bare, sizeof(bare), "%.*s", (int)strcspn(host + 1, "]"), host + 1);
        return address_text_is_public(bare, &is_public) && is_public;
    }
    return address_text_is_public(host, &is_public) ? is_public : strchr(host, '.') != NULL;
}

static enum webhook_address judge(const char *hosts, const char *scheme, const char *host,
                                  const char *with_port)
{
    bool is_secure = strcmp(scheme, "https") == 0;
    if (!is_secure && strcmp(scheme, "http") != 0) {
        return WEBHOOK_ADDRESS_MALFORMED;
    }
    if (is_named(hosts, with_port)) {
        return WEBHOOK_ADDRESS_NAMED;
    }
    if (!may_be_public(host)) {
        return WEBHOOK_ADDRESS_PRIVATE;
    }
    return is_secure ? WEBHOOK_ADDRESS_PUBLIC : WEBHOOK_ADDRESS_MALFORMED;
}

static bool is_printable_ascii(const char *text)
{
    while (*text > ' ' && *text <= '~') {
        text++;
    }
    return *text == '\0';
}

enum webhook_address webhook_address_check(const char *hosts, const char *url,
                                           char ret_host[WEBHOOK_HOST_MAX])
{
    char *scheme = NULL;
    char *host = NULL;
    char *port = NULL;
    enum webhook_address result = WEBHOOK_ADDRESS_MALFORMED;
    CURLU *u = is_printable_ascii(url) && strchr(url, '#') == NULL ? curl_url() : NULL;
    ret_host[0] = '\0';
    if (u != NULL && curl_url_set(u, CURLUPART_URL, url, CURLU_DISALLOW_USER) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
        (void)curl_url_get(u, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT);
        if (str_format(ret_host, WEBHOOK_HOST_MAX, "%s%s%s", host, port != NULL ? ":" : "",
                       port != NULL ? port : "")) {
            result = judge(hosts, scheme, host, ret_host);
        }
    }
    curl_free(port);
    curl_free(host);
    curl_free(scheme);
    curl_url_cleanup(u);
    return result;
}
