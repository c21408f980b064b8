#include "nodes/api/notify/push_host.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "net/public_socket.h"

/* --- Addresses --- */

/* A host that is an address: *ret_public tells which kind. */
static bool is_address(const char *host, bool *ret_public)
{
    char text[64];
    if (host[0] != '[') {
        return address_text_is_public(host, ret_public);
    }
    (void)snprintf(text, sizeof(text), "%.*s", (int)strlen(host) - 2, host + 1);
    (void)address_text_is_public(text, ret_public);
    return true;
}

/* --- URLs --- */

/* `hosts` has words like "push.example.org" and "10.0.0.5:8443". */
static bool is_named(const char *hosts, const char *host)
{
    size_t n = strlen(host);
    for (const char *at = hosts; *at != '\0';) {
        size_t len = strcspn(at, " ,");
        if (len == n && strncasecmp(at, host, n) == 0) {
            return true;
        }
        at += len;
        at += strspn(at, " ,");
    }
    return false;
}

static const char *host_problem(const char *hosts, const char *host, struct push_url *ret_url)
{
    bool is_public = false;
    const char *port = strrchr(host, ':'), *bracket = strrchr(host, ']');
    (void)snprintf(ret_url->origin, sizeof(ret_url->origin), "https://%s", host);
    ret_url->named = is_named(hosts, host);
    if (ret_url->named) {
        return NULL;
    }
    if (port != NULL && (bracket == NULL || port > bracket)) {
        return "only port 443 is allowed";
    }
    if (is_address(host, &is_public) ? !is_public : strchr(host, '.') == NULL) {
        return "this host is not on the public Internet";
    }
    return NULL;
}

const char *push_url_problem(const char *hosts, const char *url, struct push_url *ret_url)
{
    char *scheme = NULL, *host = NULL, *port = NULL, whole[PUSH_ORIGIN_MAX - 8];
    const char *problem = "an https URL was expected";
    CURLU *u = strlen(url) < PUSH_URL_MAX ? curl_url() : NULL;
    if (u != NULL && curl_url_set(u, CURLUPART_URL, url, CURLU_DISALLOW_USER) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        strcmp(scheme, "https") == 0 && curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
        (void)curl_url_get(u, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT);
        if (str_format(whole, sizeof(whole), "%s%s%s", host, port != NULL ? ":" : "",
                       port != NULL ? port : "")) {
            problem = host_problem(hosts, whole, ret_url);
        }
    }
    curl_free(port);
    curl_free(host);
    curl_free(scheme);
    curl_url_cleanup(u);
    return problem;
}
