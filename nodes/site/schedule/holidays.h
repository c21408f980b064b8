/* A channel's holidays, from the topic `private`. They are calendar days, which each weekly event
 * reads in its own zone. Loop thread of the views. */
#ifndef NODES_SITE_SCHEDULE_HOLIDAYS_H
#define NODES_SITE_SCHEDULE_HOLIDAYS_H

#include "views/views.h"

#define HOLIDAYS_MAX     50
#define HOLIDAY_DAYS_MAX 1000 /* of all together; a calendar lists each cancelled date */
#define HOLIDAY_NAME_MAX 40   /* characters */

/* In days since 1970; both count. */
struct day_range {
    uint32_t first, last;
};

struct holiday {
    struct day_range days;
    char name[4 * HOLIDAY_NAME_MAX + 1];
};

struct holidays {
    unsigned n;
    struct holiday at[HOLIDAYS_MAX];
    int64_t changed_ms; /* 0: there never were any */
    uint32_t changes;
};

/* Reads "2027-03-22/2027-04-02 Easter". The last day and the name are optional. Pure. */
bool holiday_parse(const char *text, struct holiday *ret_holiday);
/* Errors of private_get, but for WEIR_ENOTFOUND. */
int holidays_get(struct views *views, const char *channel, struct holidays *ret_holidays);
/* NULL: the day is none. Pure. */
const struct holiday *holidays_find(const struct holidays *holidays, uint32_t day);

#endif
