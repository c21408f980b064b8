#include "base/text/strbuf.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text/utf8.h"

struct strbuf strbuf_over(char *out, size_t size)
{
    assert(size > 0);
    out[0] = '\0';
    return (struct strbuf){.text = out, .size = size};
}

void strbuf_put_n(struct strbuf *b, const char *text, size_t len)
{
    if (b->overflowed || len >= b->size - b->len) {
        b->overflowed = true;
        return;
    }
    if (len > 0) { /* an empty text may be NULL */
        memcpy(b->text + b->len, text, len);
    }
    b->len += len;
    b->text[b->len] = '\0';
}

void strbuf_put(struct strbuf *b, const char *text)
{
    strbuf_put_n(b, text, strlen(text));
}

void strbuf_vprintf(struct strbuf *b, const char *fmt, va_list args)
{
    if (b->overflowed) {
        return;
    }
    size_t room = b->size - b->len;
    int len = vsnprintf(b->text + b->len, room, fmt, args);
    if (len < 0 || (size_t)len >= room) {
        b->text[b->len] = '\0';
        b->overflowed = true;
        return;
    }
    b->len += (size_t)len;
}

void strbuf_printf(struct strbuf *b, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    strbuf_vprintf(b, fmt, args);
    va_end(args);
}

bool strbuf_fits(const struct strbuf *b)
{
    return !b->overflowed;
}

bool str_vformat(char *out, size_t size, const char *fmt, va_list args)
{
    struct strbuf b = strbuf_over(out, size);
    strbuf_vprintf(&b, fmt, args);
    return strbuf_fits(&b);
}

bool str_format(char *out, size_t size, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    bool fits = str_vformat(out, size, fmt, args);
    va_end(args);
    return fits;
}

bool str_copy_n(char *out, size_t size, const char *text, size_t len)
{
    struct strbuf b = strbuf_over(out, size);
    strbuf_put_n(&b, text, len);
    return strbuf_fits(&b);
}

bool str_copy(char *out, size_t size, const char *text)
{
    return str_copy_n(out, size, text, strnlen(text, size));
}

size_t str_vshorten(char *out, size_t size, const char *fmt, va_list args)
{
    assert(size > 0);
    int whole_len = vsnprintf(out, size, fmt, args);
    size_t len = whole_len > 0 ? (size_t)whole_len : 0;
    if (len >= size) {
        len = utf8_whole(out, size - 1);
    }
    out[len] = '\0';
    return len;
}

size_t str_shorten(char *out, size_t size, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    size_t len = str_vshorten(out, size, fmt, args);
    va_end(args);
    return len;
}

size_t str_print(char *out, size_t size, const char *fmt, ...)
{
    struct strbuf b = strbuf_over(out, size);
    va_list args;
    va_start(args, fmt);
    strbuf_vprintf(&b, fmt, args);
    va_end(args);
    assert(strbuf_fits(&b));
    return b.len;
}
