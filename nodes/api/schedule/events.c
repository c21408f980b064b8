/* Reading and editing the events of a channel's schedule. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/limits.h"
#include "nodes/api/schedule/audience.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "proto/messages.h"
#include "views/text.h"

#define DEFAULT_MINUTES 60
#define KEPT_MS         ((int64_t)30 * ZONE_DAY_S * 1000) /* after its end; a new event erases it */

bool schedule_find_event(struct api_request *req, struct schedule_event *ret_event)
{
    struct schedule_reader reader;
    if (!api_find_channel(req, NULL)) {
        return false;
    }
    schedule_reader_open(req, &reader);
    int rc = event_get(req->views, req->name, node_id_parse(req->id), ret_event);
    if (rc == 0 && !schedule_reader_reads(&reader, ret_event)) {
        rc = WEIR_ENOTFOUND;
    }
    return api_check(req, rc, "event");
}

const struct zone *schedule_zone_of(struct api_request *req, const struct schedule_event *event)
{
    const struct zone *zone = zones_find(req->api->zones, event->zone);
    if (zone == NULL) {
        api_error_for(req, RETRY_AFTER_OPERATOR_MS, 503, "unavailable",
                      "this node lacks the time zone %s; install tzdata", event->zone);
    }
    return zone;
}

/* --- Reading --- */

static json_t *id_json(uint64_t id)
{
    return json_sprintf("%016" PRIx64, id);
}

static json_t *exceptions_json(const struct schedule_event *e)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < e->n_exceptions; i++) {
        list = json_with_element(list, json_string(e->exceptions[i].text));
    }
    return list;
}

static json_t *stored_json(const struct schedule_event *e, bool is_for_team)
{
    char until[EVENT_DATE_SIZE];
    json_t *json = JSON_OBJECT(
        JSON_TAKE("id", id_json(e->id)), JSON_TEXT("channel", e->channel),
        JSON_TEXT("title", e->title), JSON_TEXT("description", e->description),
        JSON_TEXT("start", e->start), JSON_TEXT("zone", e->zone), JSON_INT("minutes", e->minutes),
        JSON_FLAG("weekly", e->weekly), JSON_TAKE("exceptions", exceptions_json(e)),
        JSON_TEXT_IF_ANY("until", e->until_day != 0 ? event_day_format(e->until_day, until) : NULL),
        JSON_WHEN(e->ignores_holidays, JSON_FLAG("ignores_holidays", true)),
        JSON_WHEN(e->keeps_stream_title, JSON_TAKE("names_stream", json_false())));
    if (e->n_recordings > 0 && json_object_update_new(json, rerun_json(e, is_for_team)) != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

json_t *schedule_event_json(struct api_request *req, const struct schedule_event *e,
                            bool is_for_team)
{
    const struct zone *zone = schedule_zone_of(req, e);
    if (zone == NULL) {
        return NULL;
    }
    json_t *json = stored_json(e, is_for_team);
    if (json_object_update_new(json, schedule_times_json(e, zone, api_now_ms(req))) != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

/* Takes `json`. */
static json_t *with_visibility(struct schedule_reader *reader, const struct schedule_event *e,
                               json_t *json)
{
    const char *name = event_visibility_names[schedule_visibility_of(reader, e)];
    if (json_object_set_new(json, "visibility", json_string(name)) != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

static json_t *event_json_for(struct schedule_reader *reader, const struct schedule_event *e)
{
    return with_visibility(reader, e, schedule_event_json(reader->req, e, reader->is_team));
}

static json_t *event_json(struct api_request *req, const struct schedule_event *e)
{
    struct schedule_reader reader;
    schedule_reader_open(req, &reader);
    return event_json_for(&reader, e);
}

struct listing {
    struct api_request *req;
    json_t *list;
    struct schedule_reader reader;
};

static json_int_t start_of(const json_t *event)
{
    return json_integer_value(json_object_get(event, "start_ms"));
}

static int insert_by_start(void *data, const struct schedule_event *e)
{
    struct listing *l = data;
    if (!schedule_reader_reads(&l->reader, e)) {
        return 0;
    }
    json_t *json = event_json_for(&l->reader, e);
    size_t at = json_array_size(l->list);
    while (at > 0 && start_of(json_array_get(l->list, at - 1)) > start_of(json)) {
        at--;
    }
    return json_array_insert_new(l->list, at, json) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_schedule(struct api_request *req)
{
    if (!api_find_channel(req, NULL)) {
        return;
    }
    struct listing l = {.req = req, .list = json_array()};
    schedule_reader_open(req, &l.reader);
    int rc = events_each(req->views, req->name, insert_by_start, &l);
    api_reply_query(req, rc, "schedule",
                    JSON_OBJECT(JSON_TAKE("events", l.list),
                                JSON_TAKE("holidays", holidays_export(req)),
                                JSON_INT("now_ms", api_now_ms(req)),
                                JSON_WHEN(l.reader.is_partial, JSON_FLAG("is_partial", true))));
}

static void get_event(struct api_request *req)
{
    struct schedule_event e;
    if (schedule_find_event(req, &e)) {
        api_reply(req, 200, event_json(req, &e));
    }
}

static int add_stored(void *data, const struct schedule_event *e)
{
    struct listing *l = data;
    json_t *json = with_visibility(&l->reader, e, stored_json(e, true));
    return json_array_append_new(l->list, json) == 0 ? 0 : WEIR_ENOMEM;
}

json_t *schedule_export(struct api_request *req)
{
    struct listing l = {.req = req, .list = json_array()};
    schedule_reader_open_for_anybody(req, &l.reader);
    (void)api_check(req, events_each(req->views, req->name, add_stored, &l), "export");
    return l.list;
}

/* --- The members of a request --- */

/* The gate and the limit see the text as one line. False: the request was answered. */
static bool check_text(struct api_request *req, const char *member, const char *text)
{
    char *line = api_alloc(req, strlen(text) + 1);
    if (line == NULL) {
        return false;
    }
    for (size_t i = 0; text[i] != '\0'; i++) {
        line[i] = text[i] == '\n' ? ' ' : text[i];
    }
    return api_check_text(req, member, line) && api_gate(req, GATE_TITLE, line);
}

static void read_title(struct api_request *req, struct schedule_event *e)
{
    const char *title = api_line(req, api_text(req, "title"));
    if (check_text(req, "title", title)) {
        text_copy(e->title, sizeof(e->title), title);
    }
}

static void read_description(struct api_request *req, struct schedule_event *e)
{
    const char *text = api_lines(req, api_text(req, "description"));
    if (check_text(req, "description", text)) {
        text_copy(e->description, sizeof(e->description), text);
    }
}

#define MINUTES_FIELD(most) OPTIONAL("minutes", INTEGER, .min = 1, .max = (most), DEFERRED)

static void read_time(struct api_request *req, struct schedule_event *e, uint32_t default_minutes)
{
    const struct field minutes =
        MINUTES_FIELD(e->loops ? EVENT_LOOP_MINUTES_MAX : EVENT_MINUTES_MAX);
    const char *start = api_text(req, "start");
    const char *zone = api_text(req, "zone");
    e->minutes = api_number(req, "minutes", default_minutes);
    e->weekly = api_flag(req, "weekly", false);
    if (!event_start_parse(start, &e->local_s)) {
        API_MALFORMED(req, "start", "a local time like 2030-03-01T19:00, from %d to %d",
                      ZONE_FIRST_YEAR, ZONE_LAST_YEAR);
    } else if (zones_find(req->api->zones, zone) == NULL) {
        api_refuse(req, "zone", "unknown_zone",
                   "zone: a name of this node's tzdata, like Asia/Tokyo");
    } else if (api_check_value(req, &minutes, api_own_json(req, json_integer(e->minutes)))) {
        text_copy(e->start, sizeof(e->start), start);
        text_copy(e->zone, sizeof(e->zone), zone);
    }
}

static void read_exceptions(struct api_request *req, struct schedule_event *e)
{
    char *texts[EVENT_EXCEPTIONS_MAX];
    size_t n = api_texts(req, "exceptions", texts);
    e->n_exceptions = 0;
    for (size_t i = 0; i < n && !req->answered; i++) {
        if (!event_exception_add(e, texts[i])) {
            api_refuse(req, "exceptions", "event_exception",
                       "exceptions: different dates of a weekly event, each as DATE or DATE=START; "
                       "START is at most six days away, and a day from other starts");
        }
    }
}

static void read_term(struct api_request *req, struct schedule_event *e)
{
    const char *until = api_text(req, "until");
    e->ignores_holidays = api_flag(req, "ignores_holidays", false);
    e->until_day = 0;
    if (until[0] != '\0' && (!e->weekly || !event_day_parse(until, &e->until_day) ||
                             e->until_day < event_first_day(e))) {
        api_refuse(req, "until", "event_until",
                   "until: a date like 2030-07-05 for a weekly event, not before its start");
    }
}

/* The level of rules from which all nodes read the event as it is. */
static uint32_t rules_of(const struct schedule_event *e)
{
    if (e->is_for_channel || e->keeps_stream_title) {
        return VIEW_RULES_16;
    }
    const bool has_term =
        e->until_day != 0 || e->ignores_holidays || e->n_exceptions > EVENT_EXCEPTIONS_OLD;
    return has_term ? VIEW_RULES_15 : VIEW_RULES_10;
}

/* A program that does not know `visibility` and `names_stream` leaves them as they are. False: the
 * request was answered. */
static bool read_members(struct api_request *req, struct schedule_event *e)
{
    const struct schedule_event stored = *e;
    e->keeps_stream_title = !api_flag(req, "names_stream", !e->keeps_stream_title);
    read_title(req, e);
    read_description(req, e);
    if (strcmp(e->title, stored.title) != 0) {
        e->titled_ms = api_now_ms(req);
    }
    (void)schedule_read_visibility(req, stored.id != 0 ? &stored : NULL, e);
    uint32_t minutes = rerun_read_members(req, e);
    read_time(req, e, minutes != 0 && !e->loops ? minutes : DEFAULT_MINUTES);
    read_exceptions(req, e);
    read_term(req, e);
    memcpy(e->channel, req->name, sizeof(e->channel));
    return api_require_rules(req, VIEW_PRIVATE, "", rules_of(e)) &&
           api_check(req, event_load_holidays(req->views, e), "holidays");
}

/* --- Changes --- */

/* Until the upgrade is finalized, the time of the change also stands for the audience. */
static void put_audience(struct api_request *req, const struct schedule_event *e,
                         struct event_periods *periods, Weir__PrivateEvent *m)
{
    int64_t present_ms = 0;
    if (views_support(req->views, VIEW_PRIVATE, "", VIEW_RULES_16)) {
        m->n_periods_ms = periods->n;
        m->periods_ms = periods->at_ms;
        m->titled_ms = e->titled_ms;
        m->is_for_channel = e->is_for_channel;
    } else if (api_check(req, event_present_period(req->views, e->channel, &present_ms),
                         "audience")) {
        const bool is_held = periods->at_ms[0] < present_ms;
        m->changed_ms = is_held ? periods->at_ms[0] : MAX(api_now_ms(req), present_ms);
    }
}

void schedule_start_submit_event(struct api_request *req, const struct schedule_event *e)
{
    char name[PRIVATE_NAME_MAX + 1];
    char times[EVENT_TIMES_SIZE];
    char until[EVENT_DATE_SIZE];
    uint64_t recordings[EVENT_RECORDINGS_MAX];
    struct event_periods periods = e->periods;
    Weir__PrivateEvent m = WEIR__PRIVATE_EVENT__INIT;
    event_times_format(e, times);
    m.title = message_text(e->title);
    m.description = message_text(e->description);
    m.start = times;
    m.zone = message_text(e->zone);
    m.minutes = e->minutes;
    m.weekly = e->weekly;
    if (e->until_day != 0) {
        m.until = event_day_format(e->until_day, until);
    }
    m.ignores_holidays = e->ignores_holidays;
    m.n_recordings = e->n_recordings;
    m.recordings = memcpy(recordings, e->recordings, sizeof(recordings));
    m.loop = e->loops;
    m.record = e->is_recorded;
    m.keeps_stream_title = e->keeps_stream_title;
    m.changed_ms = e->changed_ms;
    m.changes = e->changes;
    put_audience(req, e, &periods, &m);
    event_record_name(e->channel, e->id, name);
    api_start_submit(req, "event", VIEW_PRIVATE, name, &m.base, 0);
}

static void store(struct api_request *req, struct schedule_event *e)
{
    e->changed_ms = api_now_ms(req);
    api_prepare(req, 200, event_json(req, e));
    schedule_start_submit_event(req, e);
    api_await(req, "record");
}

/* Its reminders end when their task finds no event. */
static int start_erase_event(void *req, const struct schedule_event *e)
{
    char name[PRIVATE_NAME_MAX + 1];
    event_record_name(e->channel, e->id, name);
    api_start_erase_private(req, PRIVATE_BODY(EVENT), name);
    return 0;
}

static int list_or_erase(void *data, const struct schedule_event *e)
{
    const struct listing *l = data;
    /* The zone hardly matters. */
    int64_t end_ms = (event_local_s(e, event_last_day(e)) * 1000) + event_duration_ms(e);
    if (end_ms < api_now_ms(l->req) - KEPT_MS) {
        return start_erase_event(l->req, e);
    }
    return json_array_append_new(l->list, id_json(e->id)) == 0 ? 0 : WEIR_ENOMEM;
}

/* The audience may have changed at another node a moment ago, or a recording may have ended. */
static bool catch_up_with_channel(struct api_request *req)
{
    api_start_catch_up(req, VIEW_ACCOUNTS, req->name);
    if (json_array_size(json_object_get(req->body, "recordings")) > 0) {
        api_start_catch_up(req, VIEW_LIFECYCLE, req->name);
    }
    return api_await(req, "views");
}

static void post_event(struct api_request *req)
{
    struct schedule_event e = {0};
    char id[ENDPOINT_ID_SIZE];
    if (!catch_up_with_channel(req) || !api_find_channel(req, NULL) || !read_members(req, &e)) {
        return;
    }
    struct listing ids = {.req = req, .list = api_own_json(req, json_array())};
    if (!api_check(req, events_each(req->views, req->name, list_or_erase, &ids), "schedule")) {
        return;
    }
    e.id = env_random_u64(req->node->env) | 1;
    (void)snprintf(id, sizeof(id), "%016" PRIx64, e.id);
    /* This also waits until the old events are erased. */
    if (api_limit_count(req, LIMIT_EVENTS, req->name, id, ids.list, EVENTS_MAX)) {
        store(req, &e);
    }
}

static int64_t next_start_ms(struct api_request *req, const struct schedule_event *e)
{
    const struct zone *zone = zones_find(req->api->zones, e->zone);
    return zone != NULL ? event_start_after_ms(e, zone, api_now_ms(req)) : EVENT_NEVER;
}

/* Each move can send all reminders again, so moves have a low limit. */
static void put_event(struct api_request *req)
{
    struct schedule_event e = {0};
    char name[PRIVATE_NAME_MAX + 1];
    if (!catch_up_with_channel(req) || !schedule_find_event(req, &e)) {
        return;
    }
    int64_t former_ms = next_start_ms(req, &e);
    if (!read_members(req, &e)) {
        return;
    }
    e.changes++;
    if (next_start_ms(req, &e) != former_ms) {
        event_record_name(e.channel, e.id, name);
        if (!api_limit_rate(req, LIMIT_EVENT_MOVES, name, NULL)) {
            return;
        }
    }
    store(req, &e);
}

static void delete_event(struct api_request *req)
{
    struct schedule_event e;
    if (!schedule_find_event(req, &e)) {
        return;
    }
    api_start_limit_release(req, LIMIT_EVENTS, req->name, req->id);
    (void)start_erase_event(req, &e);
    if (api_await(req, "records")) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("deleted", true)));
    }
}

bool schedule_erase(struct api_request *req)
{
    (void)api_check(req, events_each(req->views, req->name, start_erase_event, req), "schedule");
    return api_await(req, "records");
}

static const struct field event_fields[] = {
    REQUIRED("title", TEXT, .min = 1, .max = EVENT_TITLE_MAX, PRINTABLE, DEFERRED),
    OPTIONAL("description", TEXT, .max = EVENT_DESCRIPTION_MAX, PRINTABLE, DEFERRED),
    REQUIRED("start", STRING),
    REQUIRED("zone", STRING),
    MINUTES_FIELD(EVENT_LOOP_MINUTES_MAX),
    OPTIONAL("weekly", FLAG),
    OPTIONAL("exceptions", STRINGS, .items_max = EVENT_EXCEPTIONS_MAX),
    OPTIONAL("recordings", STRINGS, .items_max = EVENT_RECORDINGS_MAX),
    OPTIONAL("loop", FLAG),
    OPTIONAL("record", FLAG),
    OPTIONAL("until", STRING),
    OPTIONAL("ignores_holidays", FLAG),
    OPTIONAL("visibility", STRING, ONE_IN(event_visibility_names), .ignores_case = true),
    OPTIONAL("names_stream", FLAG),
    {0}};

/* Changes catch up: an outdated view would bring back an event that another node has deleted. */
const struct endpoint api_schedule[] = {
    API_ROW("GET", "/api/channels/NAME/schedule", API_ANYONE, AT_HOME, UNCACHED, get_schedule,
            TAKES(SHARED_FIELD), "EventList",
            "the channel's events that the visitor may read, by their current or next start"),
    API_ROW("POST", "/api/channels/NAME/schedule", API_EDITOR, AT_HOME, NO_PURGE, post_event,
            event_fields, "ScheduledEvent",
            "adds an event; `start` is a local time in the IANA zone `zone`", .pass = true,
            .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_PRIVATE),
    API_ROW("PUT", "/api/channels/NAME/schedule/ID", API_EDITOR, AT_HOME, NO_PURGE, put_event,
            event_fields, "ScheduledEvent", "replaces an event; its URL and its reminders stay",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_PRIVATE),
    API_ROW("DELETE", "/api/channels/NAME/schedule/ID", API_EDITOR, AT_HOME, NO_PURGE, delete_event,
            NULL, "Deleted", "deletes an event, and ends its reminders", .pass = true,
            .catch_up = WITH_PRIVATE),
    API_ROW("GET", "/api/channels/NAME/schedule/ID", API_EDITOR, AT_HOME, UNCACHED, get_event, NULL,
            "ScheduledEvent", "an event, with the recordings that it plays",
            .catch_up = WITH_PRIVATE),
    API_ROW("GET", "/api/admin/channels/NAME/schedule", API_OPERATOR, AT_HOME, UNCACHED,
            get_schedule, NULL, "EventList", "the events of any channel, with their recordings",
            .catch_up = WITH_PRIVATE),
    API_ROW("POST", "/api/admin/channels/NAME/schedule", API_OPERATOR, AT_HOME, NO_PURGE,
            post_event, event_fields, "ScheduledEvent", "adds an event to any channel",
            .catch_up = WITH_PRIVATE),
    API_ROW("PUT", "/api/admin/channels/NAME/schedule/ID", API_OPERATOR, AT_HOME, NO_PURGE,
            put_event, event_fields, "ScheduledEvent", "replaces an event of any channel",
            .catch_up = WITH_PRIVATE),
    API_ROW("DELETE", "/api/admin/channels/NAME/schedule/ID", API_OPERATOR, AT_HOME, NO_PURGE,
            delete_event, NULL, "Deleted", "deletes an event of any channel",
            .catch_up = WITH_PRIVATE),
    {0},
};
