/* The rule at the end of a zone's file, such as "CET-1CEST,M3.5.0,M10.5.0/3" (RFC 9636, 3.3). Pure;
 * any thread. */
#ifndef NODES_SITE_SCHEDULE_ZONE_RULE_H
#define NODES_SITE_SCHEDULE_ZONE_RULE_H

#include <stdbool.h>
#include <stdint.h>

enum zone_day_form {
    ZONE_WEEKDAY,      /* "Mmonth.week.day"; week 5 is the last, day 0 is Sunday */
    ZONE_DAY_OF_YEAR,  /* "day", from 0 */
    ZONE_WITHOUT_LEAP, /* "Jday", from 1; 29 February does not count */
};

struct zone_day {
    enum zone_day_form form;
    int month, week, day;
    int32_t time_s; /* after midnight; it may be negative, or several days */
};

struct zone_rule {
    int32_t standard_s, summer_s; /* offsets; positive in the east */
    bool has_summer;
    struct zone_day begin, end; /* of summer time, on the clocks before that change */
};

bool zone_rule_parse(const char *text, struct zone_rule *ret_rule);
int64_t zone_day_local_s(const struct zone_day *day, int year);

#endif
