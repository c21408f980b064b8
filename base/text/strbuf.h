/* Text in fixed buffers. Every function leaves a NUL at the end, and writes nothing beyond `size`,
 * which is at least 1. No allocation; any thread.
 *
 * | the text                             | use                                  |
 * |--------------------------------------|--------------------------------------|
 * | has several pieces                   | struct strbuf, then strbuf_fits      |
 * | may be too long, and is then refused | str_format, str_copy                 |
 * | is a message whose end may be lost   | str_shorten                          |
 * | always fits                          | (void)snprintf; str_print for length |
 */
#ifndef BASE_TEXT_STRBUF_H
#define BASE_TEXT_STRBUF_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

/* A piece that does not fit is left out whole, and so are all later ones: write it all, test once.
 * Callers may read `text` and `len`. */
struct strbuf {
    char *text;
    size_t size;
    size_t len;
    bool overflowed;
};

/* Starts an empty text in `out`, which stays the caller's. */
struct strbuf strbuf_over(char *out, size_t size);
void strbuf_put(struct strbuf *b, const char *text);
void strbuf_put_n(struct strbuf *b, const char *text, size_t len);
void strbuf_printf(struct strbuf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void strbuf_vprintf(struct strbuf *b, const char *fmt, va_list args)
    __attribute__((format(printf, 2, 0)));
/* False: a piece was left out. */
bool strbuf_fits(const struct strbuf *b) __attribute__((warn_unused_result));

/* False: the text does not fit. `out` is then empty, because a cut name could be another's. */
bool str_format(char *out, size_t size, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), warn_unused_result));
bool str_vformat(char *out, size_t size, const char *fmt, va_list args)
    __attribute__((format(printf, 3, 0), warn_unused_result));
bool str_copy(char *out, size_t size, const char *text) __attribute__((warn_unused_result));
bool str_copy_n(char *out, size_t size, const char *text, size_t len)
    __attribute__((warn_unused_result));

/* Keeps as many whole UTF-8 characters as fit, and returns their bytes. For messages to people,
 * never for names, keys or paths. */
size_t str_shorten(char *out, size_t size, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
size_t str_vshorten(char *out, size_t size, const char *fmt, va_list args)
    __attribute__((format(printf, 3, 0)));

/* Asserts that the text fits, and returns its length. Not for unchecked outside data. */
size_t str_print(char *out, size_t size, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
