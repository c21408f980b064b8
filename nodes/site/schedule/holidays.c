#include "nodes/site/schedule/holidays.h"

#include <string.h>

#include "nodes/site/schedule/event.h"
#include "views/text.h"

/* Returns what follows the date; NULL: it is none. */
static const char *take_day(const char *text, uint32_t *ret_day)
{
    char date[EVENT_DATE_SIZE] = "";
    const size_t len = strnlen(text, sizeof(date) - 1);
    memcpy(date, text, len);
    return event_day_parse(date, ret_day) ? text + len : NULL;
}

bool holiday_parse(const char *text, struct holiday *ret_holiday)
{
    struct holiday h = {0};
    size_t points = 0;
    text = take_day(text, &h.days.first);
    h.days.last = h.days.first;
    if (text != NULL && *text == '/') {
        text = take_day(text + 1, &h.days.last);
    }
    if (text == NULL || h.days.last < h.days.first || (*text != '\0' && *text != ' ')) {
        return false;
    }
    text += strspn(text, " ");
    if (!text_valid(text, strlen(text), &points) || points > HOLIDAY_NAME_MAX) {
        return false;
    }
    text_copy(h.name, sizeof(h.name), text);
    *ret_holiday = h;
    return true;
}

int holidays_get(struct views *views, const char *channel, struct holidays *ret_holidays)
{
    Weir__PrivateRecord *record = NULL;
    int rc = private_get(views, PRIVATE_BODY(HOLIDAYS), channel, &record);
    if (rc == WEIR_ENOTFOUND) {
        *ret_holidays = (struct holidays){0};
        return 0;
    }
    if (rc != 0) {
        return rc;
    }
    const Weir__PrivateHolidays *m = record->holidays;
    *ret_holidays = (struct holidays){.changed_ms = m->changed_ms, .changes = m->changes};
    for (size_t i = 0; i < m->n_ranges && i < HOLIDAYS_MAX; i++) {
        if (holiday_parse(m->ranges[i], &ret_holidays->at[ret_holidays->n])) {
            ret_holidays->n++;
        }
    }
    weir__private_record__free_unpacked(record, NULL);
    return 0;
}

const struct holiday *holidays_find(const struct holidays *holidays, uint32_t day)
{
    for (unsigned i = 0; i < holidays->n; i++) {
        if (holidays->at[i].days.first <= day && day <= holidays->at[i].days.last) {
            return &holidays->at[i];
        }
    }
    return NULL;
}
