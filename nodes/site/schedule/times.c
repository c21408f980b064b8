/* An event's times as text. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/strbuf.h"
#include "nodes/site/schedule/event.h"

#define START_FORMAT "%Y-%m-%dT%H:%M"
#define DATE_LEN     (EVENT_DATE_SIZE - 1)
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

bool event_day_parse(const char *text, uint32_t *ret_day)
{
    char start[EVENT_START_SIZE];
    int64_t local_s = 0;
    if (!str_format(start, sizeof(start), "%sT00:00", text) ||
        !event_start_parse(start, &local_s)) {
        return false;
    }
    *ret_day = (uint32_t)(local_s / ZONE_DAY_S);
    return true;
}

char *event_day_format(uint32_t day, char ret_text[EVENT_DATE_SIZE])
{
    const time_t seconds = (time_t)day * ZONE_DAY_S;
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL ||
        strftime(ret_text, EVENT_DATE_SIZE, "%Y-%m-%d", &tm) == 0) {
        ret_text[0] = '\0';
    }
    return ret_text;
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
