#include "nodes/runtime/json/dump.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/utf8.h"
#include "net/json/text.h"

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

char *json_dump_printable(const json_t *value)
{
    char *text = json_to_text(value, JSON_COMPACT | JSON_ENCODE_ANY);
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
