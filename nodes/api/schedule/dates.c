/* The dates of an event, with those that are cancelled. */
#include <sys/param.h>

#include "nodes/api/schedule/schedule.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"

#define DATES_MAX     100
#define DATES_DEFAULT 10
#define NOTICE_DAYS   14 /* behind the next date */
#define NOTICES_MAX   16

static json_t *date_json(const struct schedule_event *e, const struct event_date *date)
{
    char day[EVENT_DATE_SIZE];
    const struct holiday *holiday =
        date->is_cancelled ? holidays_find(&e->holidays, date->day) : NULL;
    return JSON_OBJECT(JSON_TEXT("date", event_day_format(date->day, day)),
                       JSON_INT("start_ms", date->start_ms), JSON_INT("end_ms", date->end_ms),
                       JSON_WHEN(date->is_cancelled, JSON_FLAG("cancelled", true)),
                       JSON_WHEN(date->is_moved, JSON_FLAG("moved", true)),
                       JSON_TEXT_IF_ANY("holiday", holiday != NULL ? holiday->name : NULL));
}

/* No earlier date is still to end. */
static uint32_t present_day(const struct schedule_event *e, const struct zone *zone, int64_t now_ms)
{
    struct event_date date;
    uint32_t day = event_day_before(now_ms);
    while (event_date_from(e, zone, day, &date) && date.end_ms <= now_ms) {
        day = date.day + 1;
    }
    return day;
}

json_t *schedule_times_json(const struct schedule_event *e, const struct zone *zone, int64_t now_ms)
{
    const struct event_date shown = event_date_at(e, zone, now_ms);
    json_t *json = date_json(e, &shown);
    json_t *cancelled = json_array();
    struct event_date date;
    uint32_t day = present_day(e, zone, now_ms);
    while (cancelled != NULL && json_array_size(cancelled) < NOTICES_MAX &&
           event_date_from(e, zone, day, &date)) {
        if (date.is_cancelled) {
            cancelled = json_with_element(cancelled, date_json(e, &date));
        } else if (date.day >= shown.day + NOTICE_DAYS) {
            break;
        }
        day = date.day + 1;
    }
    if (cancelled == NULL || json_array_size(cancelled) > 0) {
        json = json_with_field(json, "cancelled_dates", json_incref(cancelled));
    }
    json_decref(cancelled);
    return json;
}

static void read_day(struct api_request *req, const char *name, uint32_t *day)
{
    const char *text = api_query_text(req, name);
    if (text != NULL && text[0] != '\0' && !event_day_parse(text, day)) {
        api_refuse(req, name, "malformed", "%s: expected a date like 2030-03-01", name);
    }
}

static void get_dates(struct api_request *req)
{
    struct schedule_event e;
    struct event_date date;
    char next[EVENT_DATE_SIZE];
    const struct zone *zone = schedule_find_event(req, &e) ? schedule_zone_of(req, &e) : NULL;
    if (zone == NULL) {
        return;
    }
    uint32_t day = present_day(&e, zone, api_now_ms(req));
    read_day(req, "from", &day);
    read_day(req, "after", &day);
    const uint64_t wanted = api_query_number(req, "limit", DATES_DEFAULT);
    const uint64_t limit = MIN(wanted, DATES_MAX);
    json_t *dates = json_array();
    bool has_more = event_date_from(&e, zone, day, &date);
    for (uint64_t i = 0; has_more && i < limit; i++) {
        dates = json_with_element(dates, date_json(&e, &date));
        has_more = event_date_from(&e, zone, date.day + 1, &date) &&
                   date.day < zone_date_s(ZONE_LAST_YEAR + 1, 1, 1) / ZONE_DAY_S;
    }
    api_reply(
        req, 200,
        JSON_OBJECT(JSON_TAKE("dates", dates),
                    JSON_TEXT_OR_NULL("next", has_more ? event_day_format(date.day, next) : NULL)));
}

const struct endpoint api_event_dates[] = {
    API_ROW("GET", "/api/channels/NAME/schedule/ID/dates", API_ANYONE, AT_HOME, UNCACHED, get_dates,
            TAKES(OPTIONAL("from", STRING), PAGE_LIMIT_FIELD, AFTER_FIELD), "EventDateList",
            "an event's dates, also cancelled ones, from now or from the day `from`"),
    {0},
};
