/* Reading and replacing a channel's holidays. */
#include <stdlib.h>
#include <string.h>

#include "nodes/api/limits.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/runtime/json/build.h"

static json_t *holidays_json(const struct holidays *holidays)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < holidays->n; i++) {
        const struct holiday *h = &holidays->at[i];
        char first[EVENT_DATE_SIZE];
        char last[EVENT_DATE_SIZE];
        json_t *json = JSON_OBJECT(JSON_TEXT("first", event_day_format(h->days.first, first)),
                                   JSON_TEXT("last", event_day_format(h->days.last, last)),
                                   JSON_TEXT("name", h->name));
        list = json_with_element(list, json);
    }
    return list;
}

json_t *holidays_export(struct api_request *req)
{
    struct holidays holidays = {0};
    (void)api_check(req, holidays_get(req->views, req->name, &holidays), "holidays");
    return holidays_json(&holidays);
}

bool holidays_erase(struct api_request *req)
{
    if (api_private(req, PRIVATE_BODY(HOLIDAYS), req->name) == NULL) {
        return !req->answered;
    }
    return api_erase_private(req, PRIVATE_BODY(HOLIDAYS), req->name);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* False: the request was answered. */
static bool read_holidays(struct api_request *req, char **texts, struct holidays *holidays)
{
    uint32_t n_days = 0;
    holidays->n = (unsigned)api_texts(req, "holidays", texts);
    qsort((void *)texts, holidays->n, sizeof(texts[0]), by_text);
    for (unsigned i = 0; i < holidays->n; i++) {
        struct holiday *h = &holidays->at[i];
        if (!holiday_parse(texts[i], h)) {
            api_refuse(req, "holidays", "holiday",
                       "holidays: each as FIRST/LAST NAME, like \"2030-04-15/2030-04-26 Easter\"; "
                       "LAST is not before FIRST, and NAME has at most %d characters",
                       HOLIDAY_NAME_MAX);
            return false;
        }
        if (!api_gate(req, GATE_TITLE, h->name)) {
            return false;
        }
        n_days += h->days.last - h->days.first + 1;
    }
    if (n_days > HOLIDAY_DAYS_MAX) {
        api_refuse(req, "holidays", "holiday_days",
                   "holidays: at most %d days in all; remove past ones", HOLIDAY_DAYS_MAX);
    }
    return !req->answered;
}

static void put_holidays(struct api_request *req)
{
    char *texts[HOLIDAYS_MAX];
    struct holidays holidays = {0};
    if (!api_find_channel(req, NULL) ||
        !api_check(req, holidays_get(req->views, req->name, &holidays), "holidays") ||
        !read_holidays(req, texts, &holidays) ||
        !api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_15)) {
        return;
    }
    Weir__PrivateHolidays m = WEIR__PRIVATE_HOLIDAYS__INIT;
    m.n_ranges = holidays.n;
    m.ranges = texts;
    m.changed_ms = api_now_ms(req);
    m.changes = holidays.changes + 1;
    if (api_submit(req, "holidays", VIEW_PRIVATE, req->name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TAKE("holidays", holidays_json(&holidays))));
    }
}

const struct endpoint api_holidays[] = {
    API_ROW("PUT", "/api/channels/NAME/holidays", API_EDITOR, AT_HOME, NO_PURGE, put_holidays,
            TAKES(REQUIRED("holidays", STRINGS, .items_max = HOLIDAYS_MAX)), "HolidayList",
            "replaces the days without weekly events; each is `FIRST/LAST NAME`", .pass = true,
            .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_PRIVATE),
    {0},
};
