/* Formats the `key=value` fields of a log line, so that each string argument stays in its value.
 *
 * | format   | the string `a "b"` becomes |                                         |
 * |----------|----------------------------|-----------------------------------------|
 * | key="%s" | key="a \"b\""              |                                         |
 * | key=%s   | key="a \"b\""              | no quotes around a plain word           |
 * | key=%s:1 | key=a??b?:1                | a part of a value can't have any quotes |
 *
 * Control characters and invalid UTF-8 become '?'. A string that takes more than its share of the
 * buffer ends in "...", so that later fields still fit. Pure; any thread. */
#ifndef BASE_TEXT_FIELDS_H
#define BASE_TEXT_FIELDS_H

#include "base/text/strbuf.h"

/* Knows printf's conversions d, i, u, o, x, X, f, e, g, s and %. Only `%.*s` may have a `*`. */
void fields_vprintf(struct strbuf *out, const char *fmt, va_list args)
    __attribute__((format(printf, 2, 0)));

#endif
