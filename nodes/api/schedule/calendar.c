/* A channel's schedule, or one event, for calendar programs. A single event has its time in UTC. A
 * weekly one has a rule in its zone, and the calendar describes that zone. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "nodes/api/access/access.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/schedule/audience.h"
#include "nodes/api/schedule/feed_code.h"
#include "nodes/api/schedule/ical.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/api/site.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/secrets/pass.h"

#define CALENDAR_MAX (12u << 20) /* each moved date repeats its event's texts */
#define ZONE_AHEAD_S ((int64_t)10 * 366 * ZONE_DAY_S)
#define HEADERS      "Cache-Control: no-cache\r\nAccess-Control-Allow-Origin: *\r\n"

struct zone_use {
    const struct zone *zone;
    char name[ZONE_NAME_MAX + 1];
    int64_t first_s, last_s; /* of the first starts of its events */
};

struct calendar {
    struct api_request *req;
    struct schedule_reader *reader; /* only while `stored` is filled */
    struct bytes stored;            /* struct schedule_event, as they were at the start */
    struct bytes events, out;
    struct holidays holidays;
    struct zone_use zones[2 * EVENTS_MAX]; /* a restore can exceed the limit */
    size_t n_zones;
};

static int use_zone(struct calendar *c, const struct schedule_event *e, const struct zone *zone)
{
    size_t i = 0;
    while (i < c->n_zones && c->zones[i].zone != zone) {
        i++;
    }
    if (i == sizeof(c->zones) / sizeof(c->zones[0])) {
        return WEIR_ETOOBIG;
    }
    struct zone_use *use = &c->zones[i];
    if (i == c->n_zones) {
        *use = (struct zone_use){.zone = zone, .first_s = e->local_s};
        (void)snprintf(use->name, sizeof(use->name), "%s", e->zone);
        c->n_zones++;
    }
    use->first_s = MIN(use->first_s, e->local_s);
    use->last_s = MAX(use->last_s, e->local_s);
    return 0;
}

/* All of a VEVENT but its start and its last line. */
static void begin_event(struct calendar *c, const struct schedule_event *e)
{
    struct bytes *out = &c->events;
    char site[CONFIG_URL_MAX], path[EVENT_PATH_SIZE], when[ICAL_TIME_SIZE];
    site_url(c->req->node, site);
    event_path(e->channel, e->id, path);
    ical_line(out, "BEGIN:VEVENT");
    ical_line(out, "UID:weir-%s-%016" PRIx64, e->channel, e->id);
    ical_line(out, "DTSTAMP:%sZ",
              ical_time(MAX(e->changed_ms, e->holidays.changed_ms) / 1000, when));
    ical_line(out, "SEQUENCE:%" PRIu32, e->changes + c->holidays.changes); /* it never falls */
    ical_line(out, "DURATION:PT%" PRIu32 "M", e->minutes);
    ical_text(out, "SUMMARY", e->title);
    if (e->description[0] != '\0') {
        ical_text(out, "DESCRIPTION", e->description);
    }
    ical_line(out, "URL:%s%s", site, path);
}

static void put_local(struct calendar *c, const char *name, const struct schedule_event *e,
                      int64_t local_s)
{
    char when[ICAL_TIME_SIZE];
    ical_line(&c->events, "%s;TZID=%s:%s", name, e->zone, ical_time(local_s, when));
}

static void put_rule(struct calendar *c, const struct schedule_event *e, const struct zone *zone)
{
    char when[ICAL_TIME_SIZE];
    if (e->until_day == 0) {
        ical_line(&c->events, "RRULE:FREQ=WEEKLY");
        return;
    }
    /* The end of that day, as programs disagree about a time that the clocks skip or repeat. */
    const int64_t until_s = zone_to_utc_s(zone, (((int64_t)e->until_day + 1) * ZONE_DAY_S) - 1);
    ical_line(&c->events, "RRULE:FREQ=WEEKLY;UNTIL=%sZ", ical_time(until_s, when));
}

/* `holiday` is that of these days, or NULL. So a date with two reasons is written once. */
static void put_cancelled(struct calendar *c, const struct schedule_event *e,
                          const struct zone *zone, struct day_range days,
                          const struct holiday *holiday)
{
    struct event_date date;
    for (uint32_t day = days.first; event_date_from(e, zone, day, &date) && date.day <= days.last;
         day = date.day + 1) {
        if (date.is_cancelled && holidays_find(&e->holidays, date.day) == holiday) {
            put_local(c, "EXDATE", e, event_local_s(e, date.day));
        }
    }
}

/* A week that is moved is a component of its own, with the same UID. */
static void put_weekly(struct calendar *c, const struct schedule_event *e, const struct zone *zone)
{
    const struct event_exception *end = e->exceptions + e->n_exceptions;
    begin_event(c, e);
    put_local(c, "DTSTART", e, e->local_s);
    put_rule(c, e, zone);
    for (const struct event_exception *x = e->exceptions; x < end; x++) {
        const uint32_t day = (uint32_t)(x->usual_s / ZONE_DAY_S);
        put_cancelled(c, e, zone, (struct day_range){day, day}, NULL);
    }
    for (unsigned i = 0; i < e->holidays.n; i++) {
        put_cancelled(c, e, zone, e->holidays.at[i].days, &e->holidays.at[i]);
    }
    ical_line(&c->events, "END:VEVENT");
    for (const struct event_exception *x = e->exceptions; x < end; x++) {
        if (x->moved_s != 0 && x->usual_s / ZONE_DAY_S <= event_last_day(e)) {
            begin_event(c, e);
            put_local(c, "RECURRENCE-ID", e, x->usual_s);
            put_local(c, "DTSTART", e, x->moved_s);
            ical_line(&c->events, "END:VEVENT");
        }
    }
}

static int add_event(struct calendar *c, const struct schedule_event *e)
{
    const struct zone *zone = schedule_zone_of(c->req, e);
    char when[ICAL_TIME_SIZE];
    if (zone == NULL) {
        return WEIR_EUNAVAILABLE;
    }
    if (e->weekly) {
        put_weekly(c, e, zone);
        return use_zone(c, e, zone);
    }
    begin_event(c, e);
    ical_line(&c->events, "DTSTART:%sZ", ical_time(zone_to_utc_s(zone, e->local_s), when));
    ical_line(&c->events, "END:VEVENT");
    return 0;
}

static bool put_events(struct api_request *req, struct calendar *c)
{
    const struct schedule_event *stored = (const void *)c->stored.data;
    for (size_t i = 0; i < c->stored.len / sizeof(*stored); i++) {
        if (!api_check(req, add_event(c, &stored[i]), "calendar") || !api_yield(req)) {
            return false;
        }
    }
    return true;
}

/* Those that the events use. */
static bool put_zones(struct api_request *req, struct calendar *c)
{
    for (size_t i = 0; i < c->n_zones; i++) {
        const struct zone_use *use = &c->zones[i];
        ical_zone(&c->out, use->name, use->zone, use->first_s - EVENT_WEEK_S,
                  MAX(use->last_s, api_now_ms(req) / 1000) + ZONE_AHEAD_S);
        if (!api_yield(req)) {
            return false;
        }
    }
    return true;
}

/* Takes the memory of `text`. */
static void respond(struct api_request *req, struct bytes *text)
{
    struct http_body *body = http_body_new(text->data, text->len);
    bytes_init(text, 0);
    (void)api_check(req, body != NULL ? 0 : WEIR_ENOMEM, "calendar");
    struct http_exchange *ex = api_take_exchange(req);
    if (ex == NULL) {
        http_body_unref(body);
        return;
    }
    const struct http_entity entity = {
        .body = body, .content_type = "text/calendar; charset=utf-8", .headers = HEADERS};
    http_respond_entity(ex, &entity);
}

static void finish_calendar(struct api_request *req, struct calendar *c)
{
    if (c->events.len == 0) { /* a calendar needs one component */
        ical_zone(&c->out, "UTC", &(const struct zone){0}, 0, 0);
    }
    bytes_put(&c->out, c->events.data, c->events.len);
    ical_line(&c->out, "END:VCALENDAR");
    if (api_check(req, bytes_error(&c->events), "calendar") &&
        api_check(req, bytes_error(&c->out), "calendar")) {
        respond(req, &c->out);
    }
}

static int keep_event(void *data, const struct schedule_event *e)
{
    struct calendar *c = data;
    bytes_put(&c->stored, e, sizeof(*e));
    return bytes_error(&c->stored);
}

static int keep_if_readable(void *data, const struct schedule_event *e)
{
    struct calendar *c = data;
    return schedule_reader_reads(c->reader, e) ? keep_event(c, e) : 0;
}

static void release_calendar(void *data)
{
    struct calendar *c = data;
    bytes_close(&c->stored);
    bytes_close(&c->events);
    bytes_close(&c->out);
}

/* With all events that `reader` may read; without one, with the event `only`. */
static void reply_calendar(struct api_request *req, struct schedule_reader *reader,
                           const struct schedule_event *only)
{
    struct calendar *c = api_own(req, api_alloc(req, sizeof(*c)), release_calendar);
    if (c == NULL || !api_begin_slices(req)) {
        return;
    }
    c->req = req;
    bytes_init(&c->stored, CALENDAR_MAX);
    bytes_init(&c->events, CALENDAR_MAX);
    bytes_init(&c->out, CALENDAR_MAX);
    ical_line(&c->out, "BEGIN:VCALENDAR");
    ical_line(&c->out, "VERSION:2.0");
    ical_line(&c->out, "PRODID:-//Weir//Schedule//EN");
    if (only == NULL) { /* with a name, some programs import a file as a new calendar */
        ical_text(&c->out, "NAME", req->name);
        ical_text(&c->out, "X-WR-CALNAME", req->name);
        ical_line(&c->out, "REFRESH-INTERVAL;VALUE=DURATION:PT1H");
    }
    (void)api_check(req, holidays_get(req->views, req->name, &c->holidays), "holidays");
    c->reader = reader;
    int rc = only != NULL ? keep_event(c, only)
                          : events_each(req->views, req->name, keep_if_readable, c);
    c->reader = NULL;
    if (api_check(req, rc, "calendar") && put_events(req, c) && put_zones(req, c)) {
        finish_calendar(req, c);
    }
}

static void get_calendar(struct api_request *req)
{
    struct schedule_reader reader;
    if (api_find_channel(req, NULL)) {
        schedule_reader_open(req, &reader);
        reply_calendar(req, &reader, NULL);
    }
}

static void get_event(struct api_request *req)
{
    struct schedule_event event;
    if (schedule_find_event(req, &event)) {
        reply_calendar(req, NULL, &event);
    }
}

/* --- Personal feeds: a calendar program has no log-in --- */

static void reply_address(struct api_request *req)
{
    char site[CONFIG_URL_MAX];
    char code[FEED_CODE_SIZE];
    uint64_t password_epoch =
        watch_is_protected(req->views, req->name) ? channel_password_at_hand(req) : 0;
    if (password_epoch == 0) {
        password_epoch = channel_live_password_at_hand(req);
    }
    feed_code_make(req, password_epoch, code);
    if (!feed_code_admits(req, code, &password_epoch)) {
        api_error(req, 403, "forbidden", "this needs the right to watch the channel");
        return;
    }
    site_url(req->node, site);
    api_reply(req, 200,
              JSON_OBJECT(JSON_TAKE("url", json_sprintf("%s/api/channels/%s/personal.ics?code=%s",
                                                        site, req->name, code))));
}

static int stop_if_hidden(void *anybody, const struct schedule_event *e)
{
    return schedule_reader_reads(anybody, e) ? 0 : 1;
}

/* True if the public feed lacks events, or will lack the next ones. */
static bool hides_events(struct api_request *req)
{
    struct schedule_reader anybody;
    schedule_reader_open_for_anybody(req, &anybody);
    return watch_broadcast_is_protected(req->views, req->name, WATCH_LIVE) ||
           events_each(req->views, req->name, stop_if_hidden, &anybody) != 0;
}

static bool has_session(struct api_request *req, struct pass_holder *ret_holder)
{
    return pass_identify(req->node, req->ex, ret_holder) &&
           account_has_scope(&ret_holder->identity, ACCOUNT_SESSION);
}

/* The router has checked the channel's right, which a ticket alone may have given. */
static void get_address(struct api_request *req)
{
    struct pass_holder holder;
    if (!api_find_channel(req, NULL)) {
        return;
    }
    /* Not for a token: the address would outlast its revocation. */
    const bool is_logged_in = has_session(req, &holder);
    if (!watch_is_protected(req->views, req->name) &&
        (!is_logged_in || holder.is_limited || !hides_events(req))) {
        api_reply(req, 200, JSON_OBJECT(JSON_NONE("url")));
        return;
    }
    if (!is_logged_in) {
        api_error(req, 403, "forbidden", "a personal feed needs a log-in");
        return;
    }
    if (holder.is_limited) {
        api_error(req, 403, PASS_REFUSAL_CODE, PASS_REFUSAL_TEXT);
        return;
    }
    req->user = holder.identity.user;
    if (session_catch_up(req, req->user.name)) { /* the password may just have changed */
        reply_address(req);
    }
}

/* The router leaves the check of the right to this row. */
static void get_personal(struct api_request *req)
{
    struct schedule_reader reader;
    uint64_t password_epoch = 0;
    const char *code = api_query(req, "code");
    http_keep_private(req->ex);
    if (code == NULL || !feed_code_admits(req, code, &password_epoch)) {
        api_error(req, 403, "link", "this address is wrong or has ended; see the channel's page");
        return;
    }
    if (api_find_channel(req, NULL)) {
        schedule_reader_open_for_user(req, password_epoch, &reader);
        reply_calendar(req, &reader, NULL);
    }
}

const struct endpoint api_calendar[] = {
    API_ROW("GET", "/api/channels/NAME/schedule.ics", API_ANYONE, AT_HOME, UNCACHED, get_calendar,
            NULL, "text/calendar", "the channel's events as an iCalendar feed"),
    API_ROW("GET", "/api/channels/NAME/calendar", API_ANYONE, AT_HOME, UNCACHED, get_address,
            TAKES(OPTIONAL("ticket", STRING)), "CalendarAddress",
            "the `url` of the user's own iCalendar feed, if the channel or its events are "
            "protected; else null"),
    API_ROW("GET", "/api/channels/NAME/personal.ics", API_ANYONE, AT_HOME, UNCACHED, get_personal,
            TAKES(REQUIRED("code", STRING)), "text/calendar",
            "a user's own iCalendar feed, with the events that this user may read",
            .guard = GUARD_NONE),
    API_ROW("GET", "/api/channels/NAME/schedule/ID/event.ics", API_ANYONE, AT_HOME, UNCACHED,
            get_event, NULL, "text/calendar", "one event as an iCalendar file"),
    {0},
};
