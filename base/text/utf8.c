#include "base/text/utf8.h"

#include <stdint.h>
#include <string.h>

size_t utf8_length(const char *text, size_t left)
{
    static const struct {
        uint8_t first, last, second_min, second_max, length;
    } rows[] = {
        {0xc2, 0xdf, 0x80, 0xbf, 2}, {0xe0, 0xe0, 0xa0, 0xbf, 3}, {0xe1, 0xec, 0x80, 0xbf, 3},
        {0xed, 0xed, 0x80, 0x9f, 3}, {0xee, 0xef, 0x80, 0xbf, 3}, {0xf0, 0xf0, 0x90, 0xbf, 4},
        {0xf1, 0xf3, 0x80, 0xbf, 4}, {0xf4, 0xf4, 0x80, 0x8f, 4},
    };
    const uint8_t *s = (const uint8_t *)text;
    if (s[0] < 0x80) {
        return 1;
    }
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (s[0] < rows[i].first || s[0] > rows[i].last || left < rows[i].length) {
            continue;
        }
        bool good = s[1] >= rows[i].second_min && s[1] <= rows[i].second_max;
        for (size_t k = 2; k < rows[i].length; k++) {
            good &= (s[k] & 0xc0) == 0x80;
        }
        return good ? rows[i].length : 0;
    }
    return 0;
}

bool utf8_valid(const char *text, size_t len)
{
    size_t at = 0;
    while (at < len) {
        size_t n = utf8_length(text + at, len - at);
        if (n == 0 || text[at] == '\0') {
            return false;
        }
        at += n;
    }
    return true;
}

size_t utf8_whole(const char *text, size_t len)
{
    for (size_t tail = 1; tail <= 3 && tail <= len; tail++) {
        const char *start = text + len - tail;
        if (((uint8_t)*start & 0xc0) != 0x80) {
            return utf8_length(start, tail) == 0 ? len - tail : len;
        }
    }
    return len;
}

uint32_t utf8_code_point(const char *character, size_t len)
{
    const uint8_t *s = (const uint8_t *)character;
    uint32_t code = len == 1 ? s[0] : s[0] & (0x7fU >> len);
    for (size_t i = 1; i < len; i++) {
        code = code << 6 | (s[i] & 0x3fU);
    }
    return code;
}

bool utf8_is_control(uint32_t code)
{
    if (code < 0xa0) {
        return code < 0x20 || code >= 0x7f;
    }
    return code == 0x61c || code == 0x200e || code == 0x200f ||
           (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

char *utf8_printable(char *out, size_t size, const char *text, size_t len)
{
    size_t at = 0;
    size_t used = 0;
    while (at < len) {
        size_t n = utf8_length(text + at, len - at);
        bool replaced = n == 0 || utf8_is_control(utf8_code_point(text + at, n));
        size_t written = replaced ? 1 : n;
        if (used + written >= size) {
            break;
        }
        memcpy(out + used, replaced ? "?" : text + at, written);
        used += written;
        at += n > 0 ? n : 1;
    }
    out[used] = '\0';
    return out;
}
