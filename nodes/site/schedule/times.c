/* When an event starts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "nodes/site/schedule/event.h"

#define START_FORMAT "%Y-%m-%dT%H:%M"
#define DATE_LEN     (sizeof("2027-03-01") - 1)
/* Starts stay a day apart, so that they don't overlap. A reminder remembers only the last one. */
#define APART_MIN_S ZONE_DAY_S

bool event_start_parse(const char *text, int64_t *ret_local_s)
{
    struct tm tm = {0};
    char normal[EVENT_START_SIZE];
    if (strptime(text, START_FORMAT, &tm) == NULL || tm.tm_year + 1900 < ZONE_FIRST_YEAR ||
        tm.tm_year + 1900 > ZONE_LAST_YEAR) {
        return false;
    }
    int64_t local_s = timegm(&tm); /* it turns 30 February into a day of March */
    if (strftime(normal, sizeof(normal), START_FORMAT, &tm) == 0 || strcmp(normal, text) != 0) {
        return false;
    }
    *ret_local_s = local_s;
    return true;
}

/* --- Exceptions --- */

static bool is_exception(const struct schedule_event *e, int64_t usual_s)
{
    for (unsigned i = 0; i < e->n_exceptions; i++) {
        if (e->exceptions[i].usual_s == usual_s) {
            return true;
        }
    }
    return false;
}

static bool is_apart(const struct schedule_event *e, const struct event_exception *x)
{
    for (unsigned i = 0; i < e->n_exceptions; i++) {
        if (llabs(e->exceptions[i].moved_s - x->moved_s) < APART_MIN_S) {
            return false;
        }
    }
    return llabs(x->moved_s - x->usual_s) <= EVENT_WEEK_S - APART_MIN_S;
}

bool event_exception_add(struct schedule_event *e, const char *text)
{
    struct event_exception x = {0};
    char usual[EVENT_START_SIZE];
    size_t len = strlen(text);
    if (!e->weekly || e->n_exceptions == EVENT_EXCEPTIONS_MAX || len < DATE_LEN ||
        len >= sizeof(x.text)) {
        return false;
    }
    memcpy(x.text, text, len + 1);
    memcpy(usual, e->start, sizeof(usual));
    memcpy(usual, text, DATE_LEN);
    if (!event_start_parse(usual, &x.usual_s) || x.usual_s < e->local_s ||
        (x.usual_s - e->local_s) % EVENT_WEEK_S != 0 || is_exception(e, x.usual_s)) {
        return false;
    }
    if (len > DATE_LEN &&
        (text[DATE_LEN] != '=' || !event_start_parse(text + DATE_LEN + 1, &x.moved_s) ||
         !is_apart(e, &x))) {
        return false;
    }
    e->exceptions[e->n_exceptions++] = x;
    return true;
}

/* --- In a record --- */

/* Returns what follows the word. One that is too long becomes "". */
static const char *take_word(const char *text, char *out, size_t size)
{
    size_t len = strcspn(text, " ");
    (void)snprintf(out, size, "%.*s", len < size ? (int)len : 0, text);
    return text + len;
}

bool event_times_parse(struct schedule_event *e, const char *text)
{
    char word[EVENT_EXCEPTION_SIZE];
    text = take_word(text, e->start, sizeof(e->start));
    bool good = event_start_parse(e->start, &e->local_s);
    e->n_exceptions = 0;
    while (good && *text == ' ') {
        text = take_word(text + 1, word, sizeof(word));
        good = event_exception_add(e, word);
    }
    return good;
}

void event_times_format(const struct schedule_event *e, char ret_text[EVENT_TIMES_SIZE])
{
    (void)snprintf(ret_text, EVENT_TIMES_SIZE, "%s", e->start);
    for (unsigned i = 0; i < e->n_exceptions; i++) {
        size_t len = strlen(ret_text);
        (void)snprintf(ret_text + len, EVENT_TIMES_SIZE - len, " %s", e->exceptions[i].text);
    }
}

/* --- Starts --- */

static int64_t usual_start_after_ms(const struct schedule_event *e, const struct zone *zone,
                                    int64_t after_ms)
{
    int64_t local_s = e->local_s;
    int64_t passed_s = after_ms / 1000 - ZONE_OFFSET_MAX_S - local_s; /* at least, in any zone */
    if (e->weekly && passed_s > 0) {
        local_s += passed_s / EVENT_WEEK_S * EVENT_WEEK_S;
    }
    int64_t start_ms = zone_to_utc_s(zone, local_s) * 1000;
    while (e->weekly && (start_ms <= after_ms || is_exception(e, local_s))) {
        local_s += EVENT_WEEK_S;
        start_ms = zone_to_utc_s(zone, local_s) * 1000;
    }
    return start_ms > after_ms ? start_ms : EVENT_NEVER;
}

int64_t event_start_after_ms(const struct schedule_event *e, const struct zone *zone,
                             int64_t after_ms)
{
    int64_t start_ms = usual_start_after_ms(e, zone, after_ms);
    for (unsigned i = 0; i < e->n_exceptions; i++) {
        int64_t moved_ms = zone_to_utc_s(zone, e->exceptions[i].moved_s) * 1000;
        if (e->exceptions[i].moved_s != 0 && moved_ms > after_ms && moved_ms < start_ms) {
            start_ms = moved_ms;
        }
    }
    return start_ms;
}

int64_t event_duration_ms(const struct schedule_event *e)
{
    return (int64_t)e->minutes * 60000;
}
