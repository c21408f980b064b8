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

/* C0, DEL or C1. The character is valid. */
static bool is_control(const char *character)
{
    const uint8_t *s = (const uint8_t *)character;
    return s[0] < 0x20 || s[0] == 0x7f || (s[0] == 0xc2 && s[1] < 0xa0);
}

char *utf8_printable(char *out, size_t size, const char *text, size_t len)
{
    size_t at = 0;
    size_t used = 0;
    while (at < len) {
        size_t n = utf8_length(text + at, len - at);
        bool replaced = n == 0 || is_control(text + at);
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
