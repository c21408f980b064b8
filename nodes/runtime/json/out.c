#include "nodes/runtime/json/out.h"

#include <string.h>

void json_put_raw(struct bytes *out, const char *text)
{
    bytes_put(out, text, strlen(text));
}

static void put_escaped(struct bytes *out, unsigned char ch)
{
    static const char hex[] = "0123456789abcdef";
    char unicode[6] = {'\\', 'u', '0', '0', hex[ch >> 4], hex[ch & 15]};
    if (ch == '"' || ch == '\\') {
        char pair[2] = {'\\', (char)ch};
        bytes_put(out, pair, 2);
        return;
    }
    bytes_put(out, unicode, sizeof(unicode));
}

void json_put_string(struct bytes *out, const char *text)
{
    bytes_put_u8(out, '"');
    const char *from = text;
    for (const char *p = text; *p != '\0'; p++) {
        unsigned char ch = (unsigned char)*p;
        if (ch >= 0x20 && ch != '"' && ch != '\\' && ch != 0x7f) {
            continue;
        }
        bytes_put(out, from, (size_t)(p - from));
        put_escaped(out, ch);
        from = p + 1;
    }
    json_put_raw(out, from);
    bytes_put_u8(out, '"');
}

static void put_name(struct bytes *out, const char *name)
{
    bytes_put(out, ",\"", 2);
    json_put_raw(out, name);
    bytes_put(out, "\":", 2);
}

void json_put_member(struct bytes *out, const char *name, const char *text)
{
    put_name(out, name);
    json_put_string(out, text);
}

/* Without printf, which would be most of the time for a chat event. */
void json_put_number(struct bytes *out, const char *name, int64_t value)
{
    char digits[sizeof("-9223372036854775808")];
    size_t at = sizeof(digits);
    uint64_t rest = value < 0 ? -(uint64_t)value : (uint64_t)value;
    do {
        digits[--at] = (char)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (value < 0) {
        digits[--at] = '-';
    }
    put_name(out, name);
    bytes_put(out, digits + at, sizeof(digits) - at);
}

void json_put_comma(struct bytes *out)
{
    if (out->len > 0 && out->data[out->len - 1] != '[') {
        bytes_put_u8(out, ',');
    }
}
