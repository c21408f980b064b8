#include "config/origin.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/url.h"

/* Labels between dots. Bytes above ASCII belong to international names. */
static bool host_name_valid(const char *host, size_t n)
{
    size_t label = 0;
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)host[i];
        bool is_letter = isalnum(c) || c == '_' || c >= 0x80 || (c == '-' && label > 0);
        if (!is_letter && (c != '.' || label == 0)) {
            return false;
        }
        label = is_letter ? label + 1 : 0;
    }
    return n > 0;
}

/* "" or ":PORT" */
static bool port_valid(const char *text)
{
    if (text[0] != ':') {
        return text[0] == '\0';
    }
    size_t digits = strspn(text + 1, "0123456789");
    unsigned long port = strtoul(text + 1, NULL, 10);
    return digits <= 5 && text[1 + digits] == '\0' && port >= 1 && port <= UINT16_MAX;
}

int config_origin_check(const char *origin, struct error *err)
{
    const char *host = url_after_scheme(origin);
    size_t n = strcspn(host, ":");
    bool has_host = host_name_valid(host, n);
    if (host[0] == '[') {
        n = 1 + strspn(host + 1, "0123456789abcdef:.");
        has_host = n > 2 && host[n] == ']';
        n += has_host;
    }
    if (!has_host) {
        return error_set(err, WEIR_ECONFIG,
                         "'%.80s' has no valid host; expected a name or an address, such as "
                         "https://live.example.org",
                         origin);
    }
    if (!port_valid(host + n)) {
        return error_set(err, WEIR_ECONFIG,
                         "'%.80s' has no valid port; expected 1 to 65535, or none", origin);
    }
    return 0;
}

bool config_origin_copy(const char *value, char out[CONFIG_URL_MAX])
{
    const char *host = url_after_http(value);
    if (host == NULL) {
        return false;
    }
    const char *end = host + strcspn(host, "/?#@\\\"'<> ");
    size_t n = (size_t)(end - value);
    if (end == host || n >= CONFIG_URL_MAX || (end[0] != '\0' && strcmp(end, "/") != 0)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        out[i] = (char)tolower((unsigned char)value[i]);
    }
    out[n] = '\0';
    return true;
}

bool config_host_is_any(const char *host)
{
    return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

bool config_address_equals(const struct config_address *a, const struct config_address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}
