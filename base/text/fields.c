#include "base/text/fields.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"

#define FLAGS       "-+ #0123456789.*"
#define SIZES       "hlzjt"
#define NUMBER_ROOM 24
#define SPEC_SIZE   16
#define ELLIPSIS    "..."

struct conversion {
    const char *start; /* its % */
    const char *size;  /* behind flags, width and precision */
    const char *type;  /* its last character */
};

static struct conversion conversion_at(const char *percent)
{
    const char *size = percent + 1 + strspn(percent + 1, FLAGS);
    return (struct conversion){percent, size, size + strspn(size, SIZES)};
}

/* --- Strings --- */

static bool is_plain(char c)
{
    return c > ' ' && c <= '~' && c != '"' && c != '\\' && c != '=';
}

static bool is_plain_word(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (!is_plain(text[i])) {
            return false;
        }
    }
    return true;
}

/* The bytes for a string that the format `rest` follows. */
static size_t share_of(const struct strbuf *out, const char *rest)
{
    size_t reserved = out->len + strlen(rest) + NUMBER_ROOM;
    size_t n_strings = 1;
    for (const char *at = strchr(rest, '%'); at != NULL; at = strchr(at + 1, '%')) {
        n_strings += *conversion_at(at).type == 's';
        reserved += NUMBER_ROOM; /* for a string: its quotes, last character and ellipsis */
    }
    return reserved < out->size ? (out->size - reserved) / n_strings : 0;
}

/* Returns the bytes that it has read. */
static size_t put_character(struct strbuf *out, const char *text, size_t left, bool is_quoted)
{
    size_t n = utf8_length(text, left);
    if (n == 0 || utf8_is_control(utf8_code_point(text, n)) || (!is_quoted && !is_plain(*text))) {
        strbuf_put(out, "?");
        return n > 0 ? n : 1;
    }
    if (*text == '"' || *text == '\\') {
        strbuf_put(out, "\\");
    }
    strbuf_put_n(out, text, n);
    return n;
}

static size_t take_precision(struct conversion c, va_list *args)
{
    const char *dot = memchr(c.start, '.', (size_t)(c.size - c.start));
    if (dot == NULL) {
        return SIZE_MAX;
    }
    return dot[1] == '*' ? (size_t)va_arg(*args, int) : strtoul(dot + 1, NULL, 10);
}

static void put_string(struct strbuf *out, struct conversion c, bool is_quoted, va_list *args)
{
    size_t precision = take_precision(c, args);
    const char *text = va_arg(*args, const char *);
    size_t len = 0;
    if (text != NULL) {
        len = strnlen(text, precision < out->size ? precision : out->size);
    }
    const char *rest = c.type + 1;
    bool is_whole_value =
        out->len > 0 && out->text[out->len - 1] == '=' && (*rest == ' ' || *rest == '\0');
    bool adds_quotes = !is_quoted && is_whole_value && !is_plain_word(text, len);
    size_t end = out->len + share_of(out, rest);
    size_t at = 0;
    strbuf_put(out, adds_quotes ? "\"" : "");
    while (at < len && out->len < end) {
        at += put_character(out, text + at, len - at, is_quoted || adds_quotes);
    }
    strbuf_put(out, at < len ? ELLIPSIS : "");
    strbuf_put(out, adds_quotes ? "\"" : "");
}

/* --- Numbers --- */

_Static_assert(sizeof(long) == sizeof(size_t), "%zu is read as a long");

/* The compiler has checked the format of which `spec` is a piece. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
/* False: the conversion is unknown. */
static bool put_number(struct strbuf *out, struct conversion c, va_list *args)
{
    char spec[SPEC_SIZE];
    if (*c.type == '\0' || strchr("diuoxXfeg", *c.type) == NULL ||
        !str_copy_n(spec, sizeof(spec), c.start, (size_t)(c.type + 1 - c.start)) ||
        strchr(spec, '*') != NULL) {
        return false;
    }
    if (strchr("feg", *c.type) != NULL) {
        double real = va_arg(*args, double);
        bool fits = real > -1e15 && real < 1e15; /* an encoder's metadata can have 300 digits */
        strbuf_printf(out, fits ? spec : "%g", real);
    } else if (strstr(spec, "ll") != NULL || *c.size == 'j') {
        long long number = va_arg(*args, long long);
        strbuf_printf(out, spec, number);
    } else if (strchr("lzt", *c.size) != NULL) {
        long number = va_arg(*args, long);
        strbuf_printf(out, spec, number);
    } else {
        strbuf_printf(out, spec, va_arg(*args, int));
    }
    return true;
}
#pragma GCC diagnostic pop

void fields_vprintf(struct strbuf *out, const char *fmt, va_list args)
{
    bool is_quoted = false;
    va_list rest;
    va_copy(rest, args);
    for (const char *at = fmt; *at != '\0'; at++) {
        if (*at != '%') {
            is_quoted ^= *at == '"';
            strbuf_put_n(out, at, 1);
            continue;
        }
        struct conversion c = conversion_at(at);
        if (*c.type == '%') {
            strbuf_put(out, "%");
        } else if (*c.type == 's') {
            put_string(out, c, is_quoted, &rest);
        } else if (!put_number(out, c, &rest)) {
            strbuf_put(out, at); /* the places of the other arguments are unknown */
            break;
        }
        at = c.type;
    }
    va_end(rest);
}
