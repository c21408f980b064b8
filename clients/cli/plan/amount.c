#include "clients/cli/plan/amount.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define DIGITS       "0123456789"
#define GROUP_DIGITS 3
#define NUMBER_MAX   32

static const char *skip_spaces(const char *text)
{
    return text + strspn(text, " \t");
}

static bool is_separator(const char *text)
{
    return *text != '\0' && strchr(", _'", *text) != NULL &&
           strspn(text + 1, DIGITS) == GROUP_DIGITS;
}

/* As in 1e6, 1e+06 and 1e-05. */
static bool is_exponent(const char *text)
{
    if (tolower((unsigned char)text[0]) != 'e') {
        return false;
    }
    bool has_sign = text[1] == '+' || text[1] == '-';
    return isdigit((unsigned char)text[has_sign ? 2 : 1]) != 0;
}

/* Returns what follows the number, or NULL. */
static const char *read_number(const char *text, double *ret_value)
{
    char plain[NUMBER_MAX];
    size_t n = 0;
    size_t first_group = strspn(text, DIGITS);
    bool may_have_groups = first_group > 0 && first_group <= GROUP_DIGITS && text[0] != '0';
    for (; n < sizeof(plain) - 1; text++) {
        if (isdigit((unsigned char)*text)) {
            plain[n++] = *text;
        } else if (*text == '.' || is_exponent(text) || (n > 0 && is_exponent(text - 1))) {
            plain[n++] = *text;
            may_have_groups = false;
        } else if (!may_have_groups || !is_separator(text)) {
            break;
        }
    }
    plain[n] = '\0';
    char *end = NULL;
    *ret_value = strtod(plain, &end);
    return n > 0 && *end == '\0' ? text : NULL;
}

static bool is_only(const char *text, const char *word)
{
    return strncasecmp(text, word, strlen(word)) == 0 && *skip_spaces(text + strlen(word)) == '\0';
}

/* 0: `letter` is no prefix. */
static double factor_of_prefix(char letter)
{
    static const char prefixes[] = "kmgt";
    const char *at = strchr(prefixes, tolower((unsigned char)letter));
    return at == NULL || letter == '\0' ? 0 : pow(1000, (double)(at - prefixes + 1));
}

static bool is_spelling_of(const char *text, const char *unit)
{
    static const struct {
        const char *unit, *other;
    } spellings[] = {{"bit/s", "bit"}, {"bit/s", "bps"}, {"d", "day"}, {"d", "days"}};
    for (size_t i = 0; i < sizeof(spellings) / sizeof(spellings[0]); i++) {
        if (strcmp(unit, spellings[i].unit) == 0 && is_only(text, spellings[i].other)) {
            return true;
        }
    }
    return is_only(text, unit);
}

/* How many of `unit` the unit in `text` is. 0: it is no such unit. */
static double factor_of_unit(const char *text, const char *unit)
{
    if (text[0] == '\0' || is_spelling_of(text, unit)) {
        return 1;
    }
    const char *base = unit + 1;
    bool has_prefix = strcmp(base, "bit/s") == 0 || strcmp(base, "B") == 0;
    if (has_prefix && (is_only(text + 1, "") || is_spelling_of(text + 1, base))) {
        return factor_of_prefix(text[0]) / factor_of_prefix(unit[0]);
    }
    return 0;
}

bool amount_parse(const char *text, const char *unit, double *ret_value)
{
    static const struct {
        const char *word;
        double factor;
    } multiples[] = {{"", 1}, {"k", 1e3}, {"thousand", 1e3}, {"m", 1e6}, {"million", 1e6}};
    double number = 0;
    const char *rest = read_number(skip_spaces(text), &number);
    if (rest == NULL || !isfinite(number)) {
        return false;
    }
    rest = skip_spaces(rest);
    if (unit[0] != '\0') {
        double factor = factor_of_unit(rest, unit);
        *ret_value = number * factor;
        return factor > 0;
    }
    for (size_t i = 0; i < sizeof(multiples) / sizeof(multiples[0]); i++) {
        if (is_only(rest, multiples[i].word)) {
            *ret_value = number * multiples[i].factor;
            return true;
        }
    }
    return false;
}

struct amount_text amount_count(double value)
{
    struct amount_text out = {""};
    char digits[NUMBER_MAX];
    if (value < 100) {
        (void)snprintf(out.text, sizeof(out.text), "%.3g", round(value * 1e3) / 1e3);
        return out;
    }
    (void)snprintf(digits, sizeof(digits), "%.0f", value);
    size_t n = strlen(digits);
    size_t at = 0;
    for (size_t i = 0; i < n; i++) {
        if (i > 0 && (n - i) % GROUP_DIGITS == 0) {
            out.text[at++] = ',';
        }
        out.text[at++] = digits[i];
    }
    return out;
}

struct amount_text amount_scaled(double value, const char *unit)
{
    static const char *const prefixes[] = {"", "k", "M", "G", "T", "P", "E"};
    struct amount_text out;
    size_t i = 0;
    for (; value >= 999.5 && i + 1 < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        value /= 1000;
    }
    (void)snprintf(out.text, sizeof(out.text), "%.3g %s%s", value, prefixes[i], unit);
    return out;
}
