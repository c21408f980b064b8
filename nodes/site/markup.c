#include "nodes/site/markup.h"

#include <limits.h>
#include <string.h>
#include <time.h>

#include "views/text.h"

static size_t sequence_len(uint8_t first)
{
    if (first < 0xc0) {
        return 1;
    }
    if (first < 0xe0) {
        return 2;
    }
    return first < 0xf0 ? 3 : 4;
}

/* Length of the character at s; 0: it is omitted. */
static size_t character(const char *s)
{
    const size_t n = sequence_len((uint8_t)s[0]);
    size_t points = 0;
    if (strnlen(s, n) < n || !text_valid(s, n, &points) || points != 1) {
        return 0;
    }
    return memcmp(s, "\xef\xbf\xbe", n) == 0 || memcmp(s, "\xef\xbf\xbf", n) == 0 ? 0 : n;
}

static const char *entity(char c)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    case '\'':
        return "&#39;";
    case '\t':
    case '\n':
    case '\r':
        return " ";
    default:
        return NULL;
    }
}

void markup_put_short(struct bytes *out, const char *text, unsigned max)
{
    while (*text != '\0') {
        const char *other = entity(*text);
        size_t n = other != NULL ? 1 : character(text);
        if (n > 0 && max-- == 0) {
            bytes_put(out, "\xe2\x80\xa6", 3);
            return;
        }
        bytes_put(out, other != NULL ? other : text, other != NULL ? strlen(other) : n);
        text += n > 0 ? n : 1;
    }
}

void markup_put(struct bytes *out, const char *text)
{
    markup_put_short(out, text, UINT_MAX);
}

/* U+2028 and U+2029 end a line in older scripts, though not in JSON. */
void markup_put_json(struct bytes *out, const char *json, size_t len)
{
    size_t from = 0;
    for (size_t i = 0; i < len; i++) {
        bool separator = i + 2 < len && memcmp(json + i, "\xe2\x80", 2) == 0 &&
                         ((uint8_t)json[i + 2] == 0xa8 || (uint8_t)json[i + 2] == 0xa9);
        if (json[i] == '<' || separator) {
            bytes_put(out, json + from, i - from);
            bytes_printf(out, "\\u%04x", separator ? 0x2028 + (json[i + 2] & 1) : '<');
            i += separator ? 2 : 0;
            from = i + 1;
        }
    }
    bytes_put(out, json + from, len - from);
}

void markup_put_time(struct bytes *out, int64_t ms)
{
    struct tm tm;
    char text[32] = "1970-01-01T00:00:00Z";
    const time_t seconds = (time_t)(ms / 1000);
    if (gmtime_r(&seconds, &tm) != NULL) {
        (void)strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &tm);
    }
    bytes_put(out, text, strlen(text));
}
