#include "net/public_url.h"

#include <curl/curl.h>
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

/* An operator may also write the scheme's default port. */
static bool is_url_named(const char *hosts, const struct public_url *url)
{
    char with_port[PUBLIC_URL_HOST_SIZE + sizeof(":443")];
    (void)snprintf(with_port, sizeof(with_port), "%s:%s", url->host, url->is_https ? "443" : "80");
    return is_named(hosts, url->host) || (!url->has_port && is_named(hosts, with_port));
}

static bool may_be_public(const char *host)
{
    char bare[PUBLIC_URL_HOST_SIZE];
    bool is_public = false;
    if (host[0] == '[') {
        (void)snprintf(bare, sizeof(bare), "%.*s", (int)strcspn(host + 1, "]"), host + 1);
        return address_text_is_public(bare, &is_public) && is_public;
    }
    return address_text_is_public(host, &is_public) ? is_public : strchr(host, '.') != NULL;
}

bool public_url_parse(const char *text, const char *hosts, struct public_url *ret_url)
{
    char *scheme = NULL;
    char *host = NULL;
    char *port = NULL;
    CURLU *u = curl_url();
    bool is_valid = u != NULL &&
                    curl_url_set(u, CURLUPART_URL, text, CURLU_DISALLOW_USER) == CURLUE_OK &&
                    curl_url_get(u, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
                    (strcmp(scheme, "https") == 0 || strcmp(scheme, "http") == 0) &&
                    curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK;
    if (is_valid) {
        (void)curl_url_get(u, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT);
        is_valid = str_format(ret_url->host, sizeof(ret_url->host), "%s%s%s", host,
                              port != NULL ? ":" : "", port != NULL ? port : "");
    }
    if (is_valid) {
        ret_url->is_https = strcmp(scheme, "https") == 0;
        ret_url->has_port = port != NULL;
        ret_url->may_be_public = may_be_public(host);
        ret_url->is_named = is_url_named(hosts, ret_url);
    }
    curl_free(port);
    curl_free(host);
    curl_free(scheme);
    curl_url_cleanup(u);
    return is_valid;
}
