#include "nodes/site/schedule/zone_rule.h"

#include <string.h>

#include "nodes/site/schedule/zone.h"

#define LETTERS   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define HOUR_S    3600
#define HOURS_MAX 167
#define THURSDAY  4 /* 1 January 1970 */

/* An error sticks. */
struct reader {
    const char *at;
    bool failed;
};

static bool take_if(struct reader *r, char c)
{
    bool found = *r->at == c;
    r->at += found;
    return found;
}

static void expect(struct reader *r, char c)
{
    r->failed |= !take_if(r, c);
}

static int take_number(struct reader *r, int min, int max)
{
    size_t digits = strspn(r->at, "0123456789");
    int number = 0;
    for (size_t i = 0; i < digits && number <= max; i++) {
        number = number * 10 + (r->at[i] - '0');
    }
    r->at += digits;
    r->failed |= digits == 0 || number < min || number > max;
    return number;
}

/* "CET" or "<+03>" */
static void skip_name(struct reader *r)
{
    bool is_quoted = take_if(r, '<');
    size_t len = strspn(r->at, is_quoted ? LETTERS "0123456789+-" : LETTERS);
    r->at += len;
    r->failed |= len == 0;
    if (is_quoted) {
        expect(r, '>');
    }
}

/* "-3", "5:45" or "+1:02:03" */
static int32_t take_time_s(struct reader *r)
{
    bool is_negative = !take_if(r, '+') && take_if(r, '-');
    int32_t time_s = take_number(r, 0, HOURS_MAX) * HOUR_S;
    if (take_if(r, ':')) {
        time_s += take_number(r, 0, 59) * 60;
    }
    if (take_if(r, ':')) {
        time_s += take_number(r, 0, 59);
    }
    return is_negative ? -time_s : time_s;
}

static struct zone_day take_day(struct reader *r)
{
    struct zone_day d = {0};
    expect(r, ',');
    if (take_if(r, 'M')) {
        d.form = ZONE_WEEKDAY;
        d.month = take_number(r, 1, 12);
        expect(r, '.');
        d.week = take_number(r, 1, 5);
        expect(r, '.');
        d.day = take_number(r, 0, 6);
    } else if (take_if(r, 'J')) {
        d.form = ZONE_WITHOUT_LEAP;
        d.day = take_number(r, 1, 365);
    } else {
        d.form = ZONE_DAY_OF_YEAR;
        d.day = take_number(r, 0, 365);
    }
    d.time_s = take_if(r, '/') ? take_time_s(r) : 2 * HOUR_S;
    return d;
}

/* Offsets in the text are positive in the west. */
bool zone_rule_parse(const char *text, struct zone_rule *ret_rule)
{
    struct reader r = {.at = text};
    struct zone_rule rule = {0};
    skip_name(&r);
    rule.standard_s = -take_time_s(&r);
    rule.has_summer = *r.at != '\0';
    if (rule.has_summer) {
        skip_name(&r);
        rule.summer_s = *r.at == ',' ? rule.standard_s + HOUR_S : -take_time_s(&r);
        rule.begin = take_day(&r);
        rule.end = take_day(&r);
    }
    if (r.failed || *r.at != '\0') {
        return false;
    }
    *ret_rule = rule;
    return true;
}

static int64_t weekday_s(const struct zone_day *d, int year)
{
    int64_t first_s = zone_date_s(year, d->month, 1);
    int64_t first_weekday = (first_s / ZONE_DAY_S + THURSDAY) % 7;
    int64_t days = (d->day - first_weekday + 7) % 7 + 7 * (d->week - 1);
    int64_t day_s = first_s + days * ZONE_DAY_S;
    return day_s < zone_date_s(year, d->month + 1, 1) ? day_s : day_s - 7 * ZONE_DAY_S;
}

int64_t zone_day_local_s(const struct zone_day *d, int year)
{
    const int before_march = 31 + 28;
    if (d->form == ZONE_WEEKDAY) {
        return weekday_s(d, year) + d->time_s;
    }
    if (d->form == ZONE_DAY_OF_YEAR) {
        return zone_date_s(year, 1, d->day + 1) + d->time_s;
    }
    if (d->day > before_march) {
        return zone_date_s(year, 3, d->day - before_march) + d->time_s;
    }
    return zone_date_s(year, 1, d->day) + d->time_s;
}
