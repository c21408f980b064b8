#include "nodes/runtime/json/reader.h"

#include <stdbool.h>
#include <string.h>

#include "base/error.h"

struct json_reader json_reader_of(const char *text, size_t len, json_t *object)
{
    const char *end = text + len;
    return (struct json_reader){text[0] == '{' ? text + 1 : end, end, {object}, 1};
}

static char peek(struct json_reader *r)
{
    r->at += strspn(r->at, " \n,:");
    return *r->at;
}

static json_t *read_piece(struct json_reader *r)
{
    json_error_t place;
    json_t *value = json_loadb(r->at, (size_t)(r->end - r->at),
                               JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, &place);
    if (value != NULL) {
        r->at += place.position;
    }
    return value;
}

static json_t *read_member(struct json_reader *r)
{
    char first = peek(r);
    if ((first != '{' && first != '[') || r->depth == JSON_READER_DEPTH) {
        return read_piece(r);
    }
    r->at++;
    r->open[r->depth] = first == '{' ? json_object() : json_array();
    return r->open[r->depth++];
}

int json_reader_step(struct json_reader *r)
{
    json_t *container = r->open[r->depth - 1];
    bool is_array = json_is_array(container);
    if (peek(r) == (is_array ? ']' : '}')) {
        r->at++;
        return --r->depth > 0;
    }
    json_t *piece = read_piece(r);
    if (is_array) {
        return json_array_append_new(container, piece) == 0 ? 1 : WEIR_EPROTO;
    }
    int rc = json_object_set_new(container, json_string_value(piece), read_member(r));
    json_decref(piece);
    return rc == 0 ? 1 : WEIR_EPROTO;
}
