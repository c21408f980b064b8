#include "net/json/text.h"

#include <string.h>

#include "base/bytes.h"

static int put_piece(const char *text, size_t n, void *out)
{
    bytes_put(out, text, n);
    return bytes_error(out) == 0 ? 0 : -1;
}

char *json_to_text(const json_t *value, size_t flags)
{
    struct bytes out;
    bytes_init(&out, SIZE_MAX);
    const int rc = json_dump_callback(value, put_piece, &out, flags);
    bytes_put_u8(&out, '\0');
    char *text = rc == 0 && bytes_error(&out) == 0 ? strdup((const char *)out.data) : NULL;
    bytes_close(&out);
    return text;
}
