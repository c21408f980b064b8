#include "nodes/api/recordings/chapter_line.h"

#include <stdbool.h>
#include <string.h>

#include "base/text/utf8.h"

#define DIGITS_MAX 5

/* Each list ends with 0. */
static const uint32_t blanks[] = {' ', 0xa0, 0x2002, 0x2003, 0x2009, 0x202f, 0x3000, 0xfeff, 0};
static const uint32_t colons[] = {':', 0xff1a, 0};
static const uint32_t dashes[] = {'-', 0x2013, 0x2014, 0};
static const uint32_t opening_brackets[] = {'(', '[', 0};
static const uint32_t closing_brackets[] = {')', ']', 0};
/* Of the Latin, Arabic, Persian and full-width digits. */
static const uint32_t zeros[] = {'0', 0x660, 0x6f0, 0xff10, 0};

/* The functions below advance `*at` past what they take. */

/* A character among the first `n` that follow one of `firsts`, as its distance. -1: it is none. */
static int take_in_ranges(const char **at, const uint32_t *firsts, uint32_t n)
{
    const size_t len = **at != '\0' ? utf8_length(*at, strnlen(*at, sizeof(uint32_t))) : 0;
    if (len == 0) {
        return -1;
    }
    const uint32_t code = utf8_code_point(*at, len);
    for (; *firsts != 0; firsts++) {
        if (code >= *firsts && code - *firsts < n) {
            *at += len;
            return (int)(code - *firsts);
        }
    }
    return -1;
}

static bool take(const char **at, const uint32_t *characters)
{
    return take_in_ranges(at, characters, 1) == 0;
}

static int take_digit(const char **at)
{
    return take_in_ranges(at, zeros, 10);
}

/* False: neither a blank nor the end of the line is there. */
static bool take_gap(const char **at)
{
    bool has_blank = false;
    while (take(at, blanks)) {
        has_blank = true;
    }
    return has_blank || **at == '\0';
}

/* -1: it has too few or too many digits. */
static int64_t take_number(const char **at, unsigned digits_min, unsigned digits_max)
{
    int64_t number = 0;
    unsigned n = 0;
    for (int digit = take_digit(at); digit >= 0; digit = take_digit(at)) {
        if (++n > digits_max) {
            return -1;
        }
        number = (number * 10) + digit;
    }
    return n >= digits_min ? number : -1;
}

/* M:SS or H:MM:SS. -1: it is neither. */
static int64_t take_seconds(const char **at)
{
    int64_t seconds = take_number(at, 1, DIGITS_MAX);
    unsigned n_colons = 0;
    for (; seconds >= 0 && n_colons < 2 && take(at, colons); n_colons++) {
        const int64_t part = take_number(at, 2, 2);
        seconds = part >= 0 && part < 60 ? (seconds * 60) + part : -1;
    }
    return n_colons > 0 ? seconds : -1;
}

static int64_t take_fraction_ms(const char **at)
{
    int64_t ms = 0, unit_ms = 100;
    if (**at != '.') {
        return 0;
    }
    ++*at;
    for (int digit = take_digit(at); digit >= 0; digit = take_digit(at)) {
        ms += unit_ms * digit;
        unit_ms /= 10;
    }
    return ms;
}

const char *chapter_line_parse(const char *line, int64_t *ret_ms)
{
    const char *at = line;
    (void)take_gap(&at);
    (void)take(&at, opening_brackets);
    const int64_t seconds = take_seconds(&at);
    const int64_t fraction_ms = take_fraction_ms(&at);
    (void)take(&at, closing_brackets);
    if (seconds < 0 || !take_gap(&at)) {
        return NULL;
    }
    *ret_ms = (seconds * 1000) + fraction_ms;
    const char *title = at;
    return take(&at, dashes) && take_gap(&at) ? at : title;
}
