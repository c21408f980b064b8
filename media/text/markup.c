#include "media/text/markup.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "media/text/encoding.h"

#define TAG_MAX 200

/* Each take_x returns the bytes that it has used; 0: the text begins with something else. */

static size_t length_through(const char *text, char closing)
{
    const char *end = memchr(text, closing, strnlen(text, TAG_MAX));
    return end != NULL ? (size_t)(end - text) + 1 : 0;
}

static bool is_named(const char *tag, const char *name)
{
    size_t n = strlen(name);
    return strncasecmp(tag, name, n) == 0 && strchr(" \t./>", tag[n]) != NULL;
}

static size_t take_tag(const char *text, struct bytes *out)
{
    static const struct {
        const char *name, *opening, *closing;
    } tags[] = {
        {"b", "", ""},    {"br", "\n", "\n"}, {"c", "", ""},      {"em", "", ""}, {"font", "", ""},
        {"i", "", ""},    {"lang", "", ""},   {"rt", "(", ")"},   {"s", "", ""},  {"u", "", ""},
        {"ruby", "", ""}, {"span", "", ""},   {"strong", "", ""}, {"v", "", ""},
    };
    size_t n = length_through(text, '>');
    bool closes = text[1] == '/';
    for (size_t i = 0; n > 0 && i < sizeof(tags) / sizeof(tags[0]); i++) {
        if (is_named(text + 1 + closes, tags[i].name)) {
            bytes_printf(out, "%s", closes ? tags[i].closing : tags[i].opening);
            return n;
        }
    }
    bool is_time = n >= strlen("<00:00.000>") && strspn(text + 1, "0123456789:.") == n - 2;
    return is_time ? n : 0;
}

/* {\an8} and {i}. */
static size_t take_override(const char *text)
{
    size_t n = length_through(text, '}'), at = text[1] == '/' ? 2 : 1;
    return text[1] == '\\' || (n == at + 2 && strchr("biu", text[at]) != NULL) ? n : 0;
}

static size_t take_reference(const char *text, struct bytes *out)
{
    static const struct {
        const char *name;
        uint32_t code;
    } named[] = {{"&amp;", '&'},   {"&lt;", '<'},    {"&gt;", '>'},     {"&quot;", '"'},
                 {"&apos;", '\''}, {"&nbsp;", 0xa0}, {"&lrm;", 0x200e}, {"&rlm;", 0x200f}};
    for (size_t i = 0; i < sizeof(named) / sizeof(named[0]); i++) {
        if (strncmp(text, named[i].name, strlen(named[i].name)) == 0) {
            encoding_put_utf8(out, named[i].code);
            return strlen(named[i].name);
        }
    }
    if (text[1] != '#') {
        return 0;
    }
    char *end = NULL;
    bool is_hex = tolower((unsigned char)text[2]) == 'x';
    unsigned long code = strtoul(text + 2 + is_hex, &end, is_hex ? 16 : 10);
    if (*end != ';' || code == 0 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) {
        return 0;
    }
    encoding_put_utf8(out, (uint32_t)code);
    return (size_t)(end - text) + 1;
}

void markup_strip(const char *line, struct bytes *out)
{
    while (*line != '\0' && bytes_error(out) == 0) {
        size_t n = 0;
        if (*line == '<') {
            n = take_tag(line, out);
        } else if (*line == '{') {
            n = take_override(line);
        } else if (*line == '&') {
            n = take_reference(line, out);
        }
        if (n == 0) {
            bytes_put_u8(out, (uint8_t)*line++);
        }
        line += n;
    }
}
