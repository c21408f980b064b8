#include "clients/cli/recording/date.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DIGITS         "0123456789"
#define DAY_DIGITS     8      /* of 19980731 */
#define SECONDS_DIGITS 10     /* of a Unix time until the year 2286 */
#define TM_YEAR_MIN    (-900) /* so the year has four digits */

static const char *const day_formats[] = {
    "%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%Y:%m:%d", "%Y年%m月%d日", "%d.%m.%Y",  "%d/%m/%Y",
    "%m/%d/%Y", "%d-%m-%Y", "%m-%d-%Y", "%d %B %Y", "%d. %B %Y",    "%B %d, %Y", "%B %d %Y",
};
static const char *const time_formats[] = {"%I:%M:%S %p", "%I:%M %p", "%H:%M:%S", "%H:%M"};

/* The functions below return the text after what they take. NULL: it is not there. */

static const char *take_day_as(const char *text, const char *format, struct tm *ret_day)
{
    struct tm day = {0};
    const char *rest = strptime(text, format, &day);
    if (rest == NULL || day.tm_year < TM_YEAR_MIN || strspn(rest, DIGITS) > 0) {
        return NULL;
    }
    *ret_day = day;
    return rest;
}

static const char *take_day(const struct cli_parser *p, const char *text, struct tm *ret_day)
{
    const char *rest = NULL;
    if (strspn(text, DIGITS) == DAY_DIGITS) {
        return take_day_as(text, "%Y%m%d", ret_day);
    }
    for (size_t i = 0; i < sizeof(day_formats) / sizeof(day_formats[0]); i++) {
        struct tm day;
        const char *end = take_day_as(text, day_formats[i], &day);
        if (end == NULL) {
            continue;
        }
        if (rest != NULL && day.tm_mon != ret_day->tm_mon) {
            cli_refuse(
                p, "in the date '%s', either number could be the month; write it like 1998-07-31",
                text);
        }
        *ret_day = day;
        rest = end;
    }
    return rest;
}

static const char *take_time(const char *text, struct tm *tm)
{
    for (size_t i = 0; i < sizeof(time_formats) / sizeof(time_formats[0]); i++) {
        struct tm with_time = *tm;
        const char *rest = strptime(text, time_formats[i], &with_time);
        if (rest != NULL) {
            *tm = with_time;
            return *rest == '.' ? rest + 1 + strspn(rest + 1, DIGITS) : rest;
        }
    }
    return NULL;
}

static bool is_blank(const char *text)
{
    return text[strspn(text, " \t\r\n")] == '\0';
}

/* Only the offset is taken from mktime, which would turn 30 February into a day of March. */
static const char *take_zone(const char *text, struct tm *tm)
{
    if (is_blank(text)) {
        struct tm local = *tm;
        local.tm_isdst = -1;
        (void)mktime(&local);
        tm->tm_gmtoff = local.tm_gmtoff;
        return text;
    }
    const char *rest = strptime(text, " UTC", tm);
    return rest != NULL ? rest : strptime(text, " %z", tm);
}

bool cli_date_take(const struct cli_parser *p, const char *text, char ret_date[CLI_DATE_SIZE])
{
    struct tm tm = {0};
    text += strspn(text, " \t");
    const size_t n_digits = strspn(text, DIGITS);
    if (n_digits > DAY_DIGITS && n_digits <= SECONDS_DIGITS && is_blank(text + n_digits)) {
        const time_t seconds = (time_t)strtoll(text, NULL, 10);
        return gmtime_r(&seconds, &tm) != NULL &&
               strftime(ret_date, CLI_DATE_SIZE, "%FT%TZ", &tm) > 0;
    }
    const char *rest = take_day(p, text, &tm);
    if (rest == NULL || is_blank(rest)) {
        return rest != NULL && strftime(ret_date, CLI_DATE_SIZE, "%F", &tm) > 0;
    }
    rest = take_time(rest + strspn(rest, "Tt ,"), &tm);
    if (rest != NULL) {
        rest = take_zone(rest, &tm);
    }
    tm.tm_isdst = 0; /* else %z is empty */
    return rest != NULL && is_blank(rest) && strftime(ret_date, CLI_DATE_SIZE, "%FT%T%z", &tm) > 0;
}
