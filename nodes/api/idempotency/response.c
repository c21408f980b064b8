#include "nodes/api/idempotency/response.h"

#include <string.h>

#include "views/text.h"

#define VERSION 1

void stored_response_put(const struct stored_response *r, struct bytes *out)
{
    const bool is_complete =
        r->is_complete &&
        strlen(r->content_type) + strlen(r->headers) + r->len <= STORED_RESPONSE_MAX;
    bytes_put_u8(out, VERSION);
    bytes_put_be16(out, (uint16_t)r->status);
    bytes_put_u8(out, is_complete ? 1 : 0);
    if (is_complete) {
        text_put(out, r->content_type);
        text_put(out, r->headers);
        bytes_put(out, r->body, r->len);
    }
}

bool stored_response_parse(const uint8_t *data, size_t n, struct stored_response *ret_response)
{
    struct stored_response r = {0};
    struct cursor c;
    cursor_init(&c, data, n);
    const uint8_t version = cursor_u8(&c);
    r.status = cursor_be16(&c);
    r.is_complete = cursor_u8(&c) != 0;
    if (r.is_complete) {
        r.content_type = text_borrow(&c);
        r.headers = text_borrow(&c);
        r.len = cursor_left(&c);
        r.body = cursor_take(&c, r.len);
    }
    if (!cursor_ok(&c) || version != VERSION || r.status < 200 || r.status > 599) {
        return false;
    }
    *ret_response = r;
    return true;
}
