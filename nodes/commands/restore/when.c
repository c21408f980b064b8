#include "nodes/commands/restore/when.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define DIGITS         "0123456789"
#define SECONDS_DIGITS 10 /* of the years 2001 to 2286 */
#define MS_DIGITS      13
#define AGE_MS_MAX     3e12
#define TEXT_MAX       100
#define LENGTH(array)  (sizeof(array) / sizeof((array)[0]))

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t\r\n,");
}

/* Advances behind a whole word, in any case. */
static bool take_word(const char **at, const char *word)
{
    size_t n = strlen(word);
    if (strncasecmp(*at, word, n) != 0 || isalpha((unsigned char)(*at)[n])) {
        return false;
    }
    *at = skip_blanks(*at + n);
    return true;
}

/* ".25" is 250. */
static int64_t take_fraction(const char **at)
{
    int64_t ms = 0;
    if ((**at != '.' && **at != ',') || !isdigit((unsigned char)(*at)[1])) {
        return 0;
    }
    for (int64_t unit = 100; isdigit((unsigned char)*++*at); unit /= 10) {
        ms += (**at - '0') * unit;
    }
    return ms;
}

/* --- Numbers and ages --- */

static bool parse_number(const char *at, int64_t *ret_ms)
{
    at += *at == '@';
    size_t digits = strspn(at, DIGITS);
    if (digits != SECONDS_DIGITS && digits != MS_DIGITS) {
        return false;
    }
    *ret_ms = strtoll(at, NULL, 10);
    at += digits;
    if (digits == SECONDS_DIGITS) {
        *ret_ms = *ret_ms * 1000 + take_fraction(&at);
    }
    return *skip_blanks(at) == '\0';
}

static double take_unit_ms(const char **at)
{
    static const struct {
        const char *words[5];
        double ms;
    } units[] = {
        {{"s", "sec", "secs", "second", "seconds"}, 1e3},
        {{"m", "min", "mins", "minute", "minutes"}, 60e3},
        {{"h", "hr", "hrs", "hour", "hours"}, 3600e3},
        {{"d", "day", "days"}, 86400e3},
        {{"w", "week", "weeks"}, 7 * 86400e3},
    };
    for (size_t i = 0; i < LENGTH(units); i++) {
        for (size_t k = 0; k < LENGTH(units[i].words) && units[i].words[k] != NULL; k++) {
            if (take_word(at, units[i].words[k])) {
                return units[i].ms;
            }
        }
    }
    return 0;
}

static bool take_amount(const char **at, double *ret_amount)
{
    size_t digits = strspn(*at, DIGITS);
    if (take_word(at, "a") || take_word(at, "an")) {
        *ret_amount = 1;
        return true;
    }
    if (digits == 0 || digits > SECONDS_DIGITS) {
        return false;
    }
    *ret_amount = (double)strtoll(*at, NULL, 10);
    *at += digits;
    *ret_amount += (double)take_fraction(at) / 1000;
    *at = skip_blanks(*at);
    return true;
}

/* "now", "2 hours ago", "-1h30m", "now-5m" */
static bool parse_age(const char *at, int64_t now_ms, int64_t *ret_ms)
{
    bool is_now = take_word(&at, "now");
    double age_ms = 0;
    double amount = 0;
    at = skip_blanks(at + (*at == '-'));
    while (take_amount(&at, &amount)) {
        double unit_ms = take_unit_ms(&at);
        if (unit_ms <= 0) {
            return false;
        }
        age_ms += amount * unit_ms;
    }
    (void)take_word(&at, "ago");
    if (*at != '\0' || age_ms > AGE_MS_MAX || (age_ms <= 0 && !is_now)) {
        return false;
    }
    *ret_ms = now_ms - (int64_t)age_ms;
    return true;
}

/* --- Dates --- */

struct moment {
    struct tm tm;
    int64_t fraction_ms;
    int zone_s, days_back;
    bool has_date, has_year, has_day, has_clock, has_zone; /* has_day: "today" or "yesterday" */
    const char *zone_name; /* such as CET, which must be the local one; NULL: none */
};

static bool take_date(const char **at, struct moment *m)
{
    static const char *const formats[] = {"%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%d %b %Y",
                                          "%b %d, %Y"};
    for (size_t i = 0; i < LENGTH(formats); i++) {
        struct tm tm = {0};
        const char *rest = strptime(*at, formats[i], &tm);
        if (rest != NULL && tm.tm_year >= 70 && !isdigit((unsigned char)*rest)) {
            m->tm = tm;
            m->has_date = m->has_year = true;
            rest +=
                (*rest == 'T' || *rest == 't' || *rest == '_') && isdigit((unsigned char)rest[1]);
            *at = skip_blanks(rest);
            return true;
        }
    }
    const char *rest = strptime(*at, "%b %d", &m->tm); /* `date` prints the year last */
    m->has_date = rest != NULL;
    *at = rest != NULL ? skip_blanks(rest) : *at;
    return m->has_date;
}

static bool take_clock(const char **at, struct moment *m)
{
    struct tm tm = {0};
    const char *rest = strptime(*at, "%H:%M:%S", &tm);
    if (rest != NULL) {
        m->fraction_ms = take_fraction(&rest);
    } else {
        tm = (struct tm){0};
        rest = strptime(*at, "%H:%M", &tm);
    }
    if (rest == NULL) {
        return false;
    }
    *at = skip_blanks(rest);
    if (tm.tm_hour >= 1 && tm.tm_hour <= 12 && take_word(at, "am")) {
        tm.tm_hour %= 12;
    } else if (tm.tm_hour >= 1 && tm.tm_hour <= 12 && take_word(at, "pm")) {
        tm.tm_hour = tm.tm_hour % 12 + 12;
    }
    m->tm.tm_hour = tm.tm_hour;
    m->tm.tm_min = tm.tm_min;
    m->tm.tm_sec = tm.tm_sec;
    return true;
}

static void take_zone(const char **at, struct moment *m)
{
    struct tm tm = {0};
    m->has_zone = take_word(at, "utc") || take_word(at, "gmt") || take_word(at, "z");
    const char *rest = **at == '+' || **at == '-' ? strptime(*at, "%z", &tm) : NULL;
    if (rest != NULL) {
        m->has_zone = true;
        m->zone_s = (int)tm.tm_gmtoff;
        *at = skip_blanks(rest);
    } else if (!m->has_zone && isalpha((unsigned char)**at)) {
        m->zone_name = *at;
        *at = skip_blanks(*at + strcspn(*at, " "));
    }
}

static bool parse_moment(const char *at, struct moment *m)
{
    struct tm unused = {0};
    const char *rest = strptime(at, "%a", &unused);
    at = rest != NULL ? skip_blanks(rest) : at;
    m->days_back = take_word(&at, "yesterday");
    m->has_day = m->days_back > 0 || take_word(&at, "today");
    if (!m->has_day && !take_date(&at, m) && rest != NULL) {
        return false; /* a weekday alone */
    }
    (void)take_word(&at, "at");
    m->has_clock = take_clock(&at, m);
    take_zone(&at, m);
    if (m->has_date && !m->has_year && strspn(at, DIGITS) == 4) {
        m->tm.tm_year = (int)strtol(at, NULL, 10) - 1900;
        m->has_year = true;
        at = skip_blanks(at + 4);
    }
    return *at == '\0' && (m->has_date || m->has_day || m->has_clock);
}

/* False: there is no such day, or the zone's name is not the local one at that time. */
static bool seconds_of(const struct moment *m, time_t now, int days_back, time_t *ret_s)
{
    struct tm today;
    struct tm tm = m->tm;
    time_t zoned = now + m->zone_s;
    if ((m->has_zone ? gmtime_r(&zoned, &today) : localtime_r(&now, &today)) == NULL) {
        return false;
    }
    if (!m->has_year) {
        tm.tm_year = today.tm_year;
    }
    if (!m->has_date) {
        tm.tm_mon = today.tm_mon;
        tm.tm_mday = today.tm_mday - days_back;
    }
    tm.tm_isdst = -1;
    *ret_s = m->has_zone ? timegm(&tm) - m->zone_s : mktime(&tm);
    const char *name = m->zone_name;
    if (name != NULL && (tm.tm_zone == NULL || !take_word(&name, tm.tm_zone))) {
        return false;
    }
    return !m->has_date || tm.tm_mday == m->tm.tm_mday;
}

bool when_parse(const char *text, int64_t now_ms, int64_t *ret_ms)
{
    const char *at = skip_blanks(text);
    struct moment m = {0};
    time_t now = (time_t)(now_ms / 1000);
    time_t seconds = 0;
    tzset();
    if (strlen(at) > TEXT_MAX) {
        return false;
    }
    if (parse_number(at, ret_ms) || parse_age(at, now_ms, ret_ms)) {
        return true;
    }
    if (!parse_moment(at, &m) || !seconds_of(&m, now, m.days_back, &seconds)) {
        return false;
    }
    if (!m.has_date && !m.has_day && seconds > now && !seconds_of(&m, now, 1, &seconds)) {
        return false;
    }
    *ret_ms = (int64_t)seconds * 1000 + m.fraction_ms;
    return true;
}
