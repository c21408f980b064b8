#include "net/http/caching.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/text/affix.h"
#include "net/http/internal.h"
#include "net/http/relayed.h"

#define FIELD   "Cache-Control:"
#define PRIVATE "private, no-store"
#define SHARED  "public, max-age=1, stale-while-revalidate=0"

void http_keep_private(struct http_exchange *ex)
{
    ex->is_private = true;
}

void http_mark_protected(struct http_exchange *ex)
{
    ex->is_private = true;
    ex->is_protected = true;
}

void http_share_briefly(struct http_exchange *ex)
{
    ex->is_shared = true;
}

void http_share_with_admitted(struct http_exchange *ex, uint64_t right)
{
    http_keep_for_relay(ex);
    ex->is_shared = true;
    ex->right = right;
}

static const char *next_line(const char *line)
{
    const char *end = strchrnul(line, '\n');
    return *end != '\0' ? end + 1 : end;
}

/* The value ends with its line. */
static const char *stated_value(const char *headers)
{
    for (const char *line = headers; *line != '\0'; line = next_line(line)) {
        if (str_starts_with_nocase(line, FIELD)) {
            const char *value = line + strlen(FIELD);
            return value + strspn(value, " ");
        }
    }
    return "no-store";
}

static bool has_directive(const char *value, const char *name)
{
    while (!str_starts_with_nocase(value, name)) {
        value += strcspn(value, ",\n");
        if (*value != ',') {
            return false;
        }
        value += strspn(value, ", ");
    }
    return true;
}

static bool has_credentials(const struct http_exchange *ex)
{
    return http_header(ex, "cookie") != NULL || http_header(ex, "authorization") != NULL;
}

/* NULL: the stated value is complete. */
static const char *completed_value(const struct http_exchange *ex, int status, const char *stated)
{
    if (ex->is_private) {
        return PRIVATE;
    }
    if (has_directive(stated, "max-age=") || has_directive(stated, "private")) {
        return NULL;
    }
    if (ex->is_shared && (status == 200 || status == 304) && !has_credentials(ex)) {
        return SHARED;
    }
    if (!has_directive(stated, "no-store")) {
        return "no-cache, max-age=0";
    }
    /* Relays give one error to all viewers who wait, unless it is private. */
    return status >= 400 && !has_credentials(ex) ? "no-store, max-age=0" : PRIVATE;
}

static void put_mark(const struct http_exchange *ex, int status, const char *stated,
                     struct bytes *out)
{
    if (ex->is_shared) {
        bytes_printf(out, HTTP_RELAY_CACHING ": right=%016" PRIx64 ", %s\r\n", ex->right,
                     status == 200 || status == 304 ? SHARED : "no-store");
    } else {
        bytes_printf(out, HTTP_RELAY_CACHING ": %.*s\r\n", (int)strcspn(stated, "\r\n"), stated);
    }
}

const char *caching_complete(const struct http_exchange *ex, int status, const char *headers,
                             struct bytes *room)
{
    const char *stated = stated_value(headers);
    const char *value = completed_value(ex, status, stated);
    if (value == NULL) {
        return headers;
    }
    /* An answer from a relay's cache has the field already. */
    if (ex->is_for_relay && !str_starts_with_nocase(headers, HTTP_RELAY_CACHING)) {
        put_mark(ex, status, stated, room);
    }
    for (const char *line = headers; *line != '\0'; line = next_line(line)) {
        if (!str_starts_with_nocase(line, FIELD)) {
            bytes_put(room, line, (size_t)(next_line(line) - line));
        }
    }
    if (ex->is_protected) {
        bytes_printf(room, "X-Weir-Protected: 1\r\n");
    }
    bytes_printf(room, FIELD " %s\r\n", value);
    bytes_put_u8(room, 0);
    return bytes_error(room) == 0 ? (const char *)room->data : NULL;
}
