#include "nodes/runtime/json/dump.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/utf8.h"

#define FIRST_BYTES "\x7f\xc2\xd8\xe2" /* of the controls that Jansson does not escape */

static void put_escaped(struct bytes *out, const char *text)
{
    for (const char *at = strpbrk(text, FIRST_BYTES); at != NULL;
         at = strpbrk(at + 1, FIRST_BYTES)) {
        size_t n = utf8_length(at, strnlen(at, 4));
        assert(n > 0); /* Jansson writes only UTF-8 */
        uint32_t code = utf8_code_point(at, n);
        if (utf8_is_control(code)) {
            bytes_put(out, text, (size_t)(at - text));
            bytes_printf(out, "\\u%04x", code);
            text = at + n;
        }
    }
    bytes_put(out, text, strlen(text) + 1);
}

static int put_piece(const char *text, size_t n, void *out)
{
    bytes_put(out, text, n);
    return bytes_error(out) == 0 ? 0 : -1;
}

/* json_dumps ignores an allocation that fails while it writes a key, and returns broken text. */
static char *dump_compact(const json_t *value)
{
    struct bytes out;
    bytes_init(&out, SIZE_MAX);
    int rc = json_dump_callback(value, put_piece, &out, JSON_COMPACT | JSON_ENCODE_ANY);
    bytes_put_u8(&out, '\0');
    char *text = rc == 0 && bytes_error(&out) == 0 ? strdup((const char *)out.data) : NULL;
    bytes_close(&out);
    return text;
}

char *json_dump_printable(const json_t *value)
{
    char *text = dump_compact(value);
    if (text == NULL || strpbrk(text, FIRST_BYTES) == NULL) {
        return text;
    }
    struct bytes out;
    bytes_init(&out, SIZE_MAX);
    put_escaped(&out, text);
    free(text);
    if (bytes_error(&out) != 0) {
        bytes_close(&out);
        return NULL;
    }
    return (char *)out.data;
}
