#include "media/text/markup.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <uchar.h>

#include "media/text/encoding.h"
#include "media/text/entities.h"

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

static int compare_entity(const void *name, const void *entity)
{
    return strcmp(name, ((const struct html_entity *)entity)->name);
}

/* Without a semicolon, the rule of HTML's attributes applies: "?a&copy=1" and "Q&notes" stay. */
static size_t take_named_reference(const char *text, struct bytes *out)
{
    char name[HTML_ENTITY_NAME_MAX + 1] = "";
    const char *end = text + 1;
    for (size_t n = 0; n < HTML_ENTITY_NAME_MAX && isalnum((unsigned char)*end); n++) {
        name[n] = *end++;
    }
    const struct html_entity *entity =
        bsearch(name, html_entities, html_entity_count, sizeof(*entity), compare_entity);
    if (entity == NULL || *end == '=' || (*end != ';' && !entity->may_omit_semicolon)) {
        return 0;
    }
    encoding_put_utf8(out, entity->codes[0]);
    if (entity->codes[1] != 0) {
        encoding_put_utf8(out, entity->codes[1]);
    }
    return (size_t)(end - text) + (*end == ';');
}

static size_t take_numeric_reference(const char *text, struct bytes *out)
{
    /* HTML reads the numbers from 0x80 to 0x9f as Windows-1252. */
    static const char16_t windows[] = u"€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";
    bool is_hex = tolower((unsigned char)text[2]) == 'x';
    const char *digits = text + 2 + is_hex;
    char *end = NULL;
    if (!isxdigit((unsigned char)*digits)) {
        return 0;
    }
    unsigned long code = strtoul(digits, &end, is_hex ? 16 : 10);
    if (code == 0 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) {
        return 0;
    }
    if (code < ' ' && *end != ';') { /* "takes #1&#2" */
        return 0;
    }
    encoding_put_utf8(out, code >= 0x80 && code <= 0x9f ? windows[code - 0x80] : (uint32_t)code);
    return (size_t)(end - text) + (*end == ';');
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
            n = line[1] == '#' ? take_numeric_reference(line, out)
                               : take_named_reference(line, out);
        }
        if (n == 0) {
            bytes_put_u8(out, (uint8_t)*line++);
        }
        line += n;
    }
}
