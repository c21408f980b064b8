#include "nodes/api/recordings/chapter_line.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS     "0123456789"
#define DIGITS_MAX 5

const char *chapter_line_parse(const char *line, int64_t *ret_ms)
{
    const char *at = line + strspn(line, " ");
    const size_t n_digits = strspn(at, DIGITS);
    if (n_digits == 0 || n_digits > DIGITS_MAX || at[n_digits] != ':') {
        return NULL;
    }
    int64_t seconds = strtol(at, NULL, 10);
    at += n_digits;
    for (unsigned i = 0; i < 2 && *at == ':'; i++) {
        if (strspn(at + 1, DIGITS) != 2 || at[1] > '5') {
            return NULL;
        }
        seconds = seconds * 60 + strtol(at + 1, NULL, 10);
        at += strlen(":00");
    }
    int64_t ms = seconds * 1000;
    if (*at == '.') {
        at++;
        for (int64_t unit = 100; isdigit((unsigned char)*at); unit /= 10) {
            ms += unit * (*at++ - '0');
        }
    }
    if (*at != ' ' && *at != '\0') {
        return NULL;
    }
    *ret_ms = ms;
    return at + strspn(at, " ");
}
