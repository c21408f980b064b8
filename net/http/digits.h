/* Numbers in the fields of every response. snprintf would take 3 % of a request's time. */
#ifndef NET_HTTP_DIGITS_H
#define NET_HTTP_DIGITS_H

#include <stddef.h>
#include <stdint.h>

#include "base/text/strbuf.h"

#define HTTP_DECIMAL_MAX 20
#define HTTP_HEX_DIGITS  16

/* Returns the number of digits. Writes no NUL. */
static inline size_t http_decimal(uint64_t number, char ret_digits[HTTP_DECIMAL_MAX])
{
    size_t n = 1;
    for (uint64_t rest = number / 10; rest > 0; rest /= 10) {
        n++;
    }
    for (size_t i = n; i > 0; i--, number /= 10) {
        ret_digits[i - 1] = (char)('0' + number % 10);
    }
    return n;
}

static inline void http_put_decimal(struct strbuf *out, uint64_t number)
{
    char digits[HTTP_DECIMAL_MAX];
    strbuf_put_n(out, digits, http_decimal(number, digits));
}

/* Lower case, with leading zeros. Writes no NUL. */
static inline void http_hex(uint64_t number, char ret_digits[HTTP_HEX_DIGITS])
{
    for (size_t i = HTTP_HEX_DIGITS; i > 0; i--, number >>= 4) {
        ret_digits[i - 1] = "0123456789abcdef"[number & 0xf];
    }
}

#endif
