/* The parameters of a request's query. */
#include "net/http/query.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/url.h"
#include "net/http/internal.h"

/* Decodes the whole query into pairs of strings. */
static void query_split(struct http_exchange *ex)
{
    const char *in = ex->head.text + ex->head.query;
    char *out = malloc(2 * strlen(in) + 2);
    if (out == NULL) {
        return; /* as if it were absent */
    }
    size_t o = 0;
    while (*in != '\0') {
        size_t n = strcspn(in, "&");
        const char *eq = memchr(in, '=', n);
        size_t name = eq != NULL ? (size_t)(eq - in) : n;
        size_t value = eq != NULL ? n - name - 1 : 0;
        /* Well-formed: http_request_parse has checked it. */
        o += (size_t)url_decode(out + o, in, name, true) + 1;
        o += (size_t)url_decode(out + o, eq != NULL ? eq + 1 : in, value, true) + 1;
        in += n + (in[n] == '&');
    }
    ex->query = out;
    ex->query_len = o;
}

static const char *string_behind(const char *text)
{
    return text + strlen(text) + 1;
}

const char *http_query_next(struct http_exchange *ex, const char *previous)
{
    if (ex->query == NULL && ex->head.query != 0) {
        query_split(ex);
    }
    if (ex->query == NULL) {
        return NULL;
    }
    const char *name = previous != NULL ? string_behind(string_behind(previous)) : ex->query;
    return name < ex->query + ex->query_len ? name : NULL;
}

const char *http_query(struct http_exchange *ex, const char *name)
{
    for (const char *key = NULL; (key = http_query_next(ex, key)) != NULL;) {
        if (strcmp(key, name) == 0) {
            return string_behind(key);
        }
    }
    return NULL;
}

const char *http_query_lower(struct http_exchange *ex, const char *name)
{
    const char *value = http_query(ex, name);
    if (value == NULL) {
        return NULL;
    }
    for (char *at = ex->query + (value - ex->query); *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return value;
}

int http_query_number(struct http_exchange *ex, const char *name, int base, uint64_t max,
                      uint64_t *ret_number)
{
    const char *text = http_query(ex, name);
    char *end = NULL;
    if (text == NULL) {
        return WEIR_ENOTFOUND;
    }
    errno = 0;
    unsigned long long number = strtoull(text, &end, base);
    /* strtoull would accept blanks and signs. */
    if (!isxdigit((unsigned char)text[0]) || *end != '\0' || errno != 0 || number > max) {
        return WEIR_EINVAL;
    }
    *ret_number = number;
    return 0;
}
