/* When an event takes place. Lists, calendars, reminders, reruns and titles all ask here. */
#include <sys/param.h>

#include "nodes/site/schedule/event.h"

/* From a date's usual day to its end: a move, the longest loop, and the zone's offset. */
#define REACH_DAYS 15

int64_t event_duration_ms(const struct schedule_event *e)
{
    return (int64_t)e->minutes * 60000;
}

uint32_t event_first_day(const struct schedule_event *e)
{
    return (uint32_t)(e->local_s / ZONE_DAY_S);
}

uint32_t event_last_day(const struct schedule_event *e)
{
    if (!e->weekly) {
        return event_first_day(e);
    }
    if (e->until_day == 0) {
        return UINT32_MAX;
    }
    return e->until_day - ((e->until_day - event_first_day(e)) % EVENT_WEEK_DAYS);
}

int64_t event_local_s(const struct schedule_event *e, uint32_t day)
{
    return ((int64_t)day * ZONE_DAY_S) + (e->local_s % ZONE_DAY_S);
}

uint32_t event_day_before(int64_t at_ms)
{
    return (uint32_t)MAX((at_ms / 1000 / ZONE_DAY_S) - REACH_DAYS, 0);
}

/* A date that was moved takes place, also in the holidays. */
static struct event_date date_on(const struct schedule_event *e, const struct zone *zone,
                                 uint32_t day)
{
    struct event_date date = {.day = day, .is_cancelled = holidays_find(&e->holidays, day) != NULL};
    int64_t local_s = event_local_s(e, day);
    for (unsigned i = 0; i < e->n_exceptions; i++) {
        const struct event_exception *x = &e->exceptions[i];
        if (x->usual_s == local_s) {
            date.is_moved = x->moved_s != 0;
            date.is_cancelled = !date.is_moved;
            local_s = date.is_moved ? x->moved_s : local_s;
            break;
        }
    }
    date.start_ms = zone_to_utc_s(zone, local_s) * 1000;
    date.end_ms = date.start_ms + event_duration_ms(e);
    return date;
}

bool event_date_from(const struct schedule_event *e, const struct zone *zone, uint32_t day,
                     struct event_date *ret_date)
{
    const uint32_t first = event_first_day(e);
    if (day > event_last_day(e)) {
        return false;
    }
    const uint32_t weeks = (MAX(day, first) - first + EVENT_WEEK_DAYS - 1) / EVENT_WEEK_DAYS;
    *ret_date = date_on(e, zone, first + (weeks * EVENT_WEEK_DAYS));
    return true;
}

static bool is_held_after(const struct event_date *date, int64_t after_ms)
{
    return !date->is_cancelled && date->start_ms > after_ms;
}

bool event_date_after(const struct schedule_event *e, const struct zone *zone, int64_t after_ms,
                      struct event_date *ret_date)
{
    struct event_date date = {.day = event_day_before(after_ms)};
    struct event_date next;
    do {
        if (!event_date_from(e, zone, date.day + 1, &date)) {
            return false;
        }
    } while (!is_held_after(&date, after_ms));
    /* Two moves can swap neighbours. */
    const bool is_overtaken = event_date_from(e, zone, date.day + 1, &next) &&
                              is_held_after(&next, after_ms) && next.start_ms < date.start_ms;
    *ret_date = is_overtaken ? next : date;
    return true;
}

struct event_date event_date_at(const struct schedule_event *e, const struct zone *zone,
                                int64_t at_ms)
{
    struct event_date date;
    if (event_date_after(e, zone, at_ms - event_duration_ms(e), &date)) {
        return date;
    }
    date = date_on(e, zone, event_last_day(e));
    while (date.is_cancelled && date.day > event_first_day(e)) {
        date = date_on(e, zone, date.day - EVENT_WEEK_DAYS);
    }
    return date;
}

int64_t event_start_after_ms(const struct schedule_event *e, const struct zone *zone,
                             int64_t after_ms)
{
    struct event_date date;
    return event_date_after(e, zone, after_ms, &date) ? date.start_ms : EVENT_NEVER;
}
