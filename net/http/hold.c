#include "net/http/hold.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "net/http/internal.h"

#define EXPOSED "Access-Control-Expose-Headers: *\r\n"

void http_hold_response(struct http_exchange *ex, struct http_hold *hold)
{
    assert(ex->hold == NULL);
    (void)str_shorten(hold->peer, sizeof(hold->peer), "%s", http_peer(ex));
    hold->is_secure = http_is_secure(ex);
    ex->hold = hold;
}

void hold_take_answer(struct http_exchange *ex, const struct http_answer *a)
{
    struct http_hold *hold = ex->hold;
    const struct http_held response = {.status = a->status,
                                       .content_type = a->content_type,
                                       .headers = a->headers,
                                       .more = a->more,
                                       .body = a->len > 0 ? a->body->data + a->from : NULL,
                                       .len = a->len};
    assert(ex->flow == NULL);
    ex->hold = NULL;
    ex->abort_cb = NULL;
    hold->on_response(hold, &response);
    http_body_unref(a->body);
}

void http_add_header(struct http_exchange *ex, const char *line)
{
    ex->added_header = line;
}

static bool has_header_of(const char *headers, const char *line)
{
    const size_t name_len = strcspn(line, ":") + 1;
    while (*headers != '\0' && strncasecmp(headers, line, name_len) != 0) {
        headers += strcspn(headers, "\n");
        headers += *headers != '\0';
    }
    return *headers != '\0';
}

const char *hold_complete_headers(const struct http_exchange *ex, const char *headers,
                                  struct bytes *room)
{
    if (ex->added_header == NULL || has_header_of(headers, ex->added_header)) {
        return headers;
    }
    bytes_printf(room, "%s%s%s", headers, ex->added_header,
                 has_header_of(headers, EXPOSED) ? "" : EXPOSED);
    bytes_put_u8(room, 0);
    return bytes_error(room) == 0 ? (const char *)room->data : headers;
}
