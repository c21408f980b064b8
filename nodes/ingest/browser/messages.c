#include "nodes/ingest/browser/messages.h"

#include "base/error.h"

#define PIECE_HEAD 6

void browser_reader_init(struct browser_reader *r)
{
    *r = (struct browser_reader){0};
    bytes_init(&r->tag, BROWSER_TAG_MAX);
}

void browser_reader_close(struct browser_reader *r)
{
    bytes_close(&r->tag);
}

static int read_piece(struct browser_reader *r, const uint8_t *data, size_t n,
                      struct browser_message *ret_message)
{
    if (n <= PIECE_HEAD || data[1] > 1) {
        return WEIR_EPROTO;
    }
    if (!r->is_incomplete) {
        bytes_reset(&r->tag);
        r->type = data[0];
        r->time_ms = load_le32(data + 2);
    } else if (r->type != data[0] || r->time_ms != load_le32(data + 2)) {
        return WEIR_EPROTO;
    }
    r->is_incomplete = data[1] == 1;
    bytes_put(&r->tag, data + PIECE_HEAD, n - PIECE_HEAD);
    if (bytes_error(&r->tag) != 0 || r->is_incomplete) {
        return bytes_error(&r->tag);
    }
    *ret_message = (struct browser_message){r->type, r->time_ms, r->tag.data, r->tag.len};
    return 1;
}

int browser_read(struct browser_reader *r, const uint8_t *data, size_t n,
                 struct browser_message *ret_message)
{
    uint8_t type = n > 0 ? data[0] : 0;
    if (type == BROWSER_AUDIO || type == BROWSER_VIDEO) {
        return read_piece(r, data, n, ret_message);
    }
    bool is_valid = type == BROWSER_HELLO || (type == BROWSER_END && n == 1);
    if (!is_valid || r->is_incomplete) {
        return WEIR_EPROTO;
    }
    *ret_message = (struct browser_message){.type = type, .body = data + 1, .len = n - 1};
    return 1;
}
