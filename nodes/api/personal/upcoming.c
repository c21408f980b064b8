#include "nodes/api/personal/upcoming.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "net/json/text.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/schedule/readers.h"
#include "views/text.h"

#define OF_CHANNEL_MAX 3 /* so that one channel can't fill the list */
#define OF_ACCOUNT     (UPCOMING_MAX / 2)
#define CHANNELS_MAX   24 /* more than are shown, because their events pass while they are kept */
#define SLICE_EVENTS   8
/* A node keeps the result of its scan for so long per event, which bounds the share of its time. */
#define KEPT_MS_PER_EVENT 20
#define SCAN_MS_MAX       15000
#define CHANNELS_KEY      "channels"
#define FRESH_KEY         "fresh"

static json_int_t start_of(const json_t *item)
{
    return json_integer_value(json_object_get(item, "start_ms"));
}

static bool has_room(const json_t *list, size_t max, int64_t start_ms)
{
    return start_ms != EVENT_NEVER &&
           (json_array_size(list) < max || start_ms < start_of(json_array_get(list, max - 1)));
}

/* Takes `item`. */
static int keep_soonest(json_t *list, size_t max, json_t *item)
{
    size_t at = json_array_size(list);
    while (at > 0 && start_of(json_array_get(list, at - 1)) > start_of(item)) {
        at--;
    }
    if (json_array_insert_new(list, at, item) != 0) {
        return WEIR_ENOMEM;
    }
    (void)json_array_remove(list, max);
    return 0;
}

/* An event that has begun stays, since its stream may be late. A rerun never is. */
static int64_t next_start_ms(const struct api_request *req, const struct schedule_event *event)
{
    const struct zone *zone = zones_find(req->api->zones, event->zone);
    if (zone == NULL) {
        return EVENT_NEVER;
    }
    int64_t now_ms = api_now_ms(req);
    int64_t start_ms = event_start_after_ms(event, zone, now_ms - event_duration_ms(event));
    return event->n_recordings > 0 && start_ms <= now_ms ? EVENT_NEVER : start_ms;
}

/* --- The events of one channel --- */

static struct event_reader reader_of(const struct api_request *req, const char *channel)
{
    struct event_reader reader = event_reader_of_anybody(req->node, channel);
    reader.visitor.user = req->user.name;
    reader.purpose = ACCESS_LIST_IN_CHANNEL;
    return reader;
}

struct channel_events {
    struct api_request *req;
    struct event_reader reader;
    json_t *own;
    const struct upcoming *all;
    struct fair_claim claim;
};

static int add_event(void *data, const struct schedule_event *event)
{
    struct channel_events *e = data;
    e->claim.order = next_start_ms(e->req, event);
    if (!has_room(e->own, OF_CHANNEL_MAX, e->claim.order) ||
        !fair_list_has_room(&e->all->places, &e->claim) ||
        !event_reader_reads(&e->reader, e->req->api->zones, event)) {
        return 0;
    }
    return keep_soonest(e->own, OF_CHANNEL_MAX, schedule_event_json(e->req, event, false));
}

void upcoming_init(struct upcoming *list, json_t *events)
{
    fair_list_init(&list->places, UPCOMING_MAX, OF_ACCOUNT);
    list->events = events;
}

void upcoming_add(struct api_request *req, const struct chosen_channel *ch, struct upcoming *list)
{
    const char *channel = ch->name;
    const struct channel_owner owner = channel_owner_of(req->node, channel);
    struct channel_events e = {req, reader_of(req, channel), json_array(), list,
                               fair_claim_of(owner.name, ch->is_unanswered, 0)};
    e.reader.has_live_right = ch->shows_live;
    int rc = events_each(req->views, channel, add_event, &e);
    for (size_t i = 0; rc == 0 && i < json_array_size(e.own); i++) {
        json_t *event = json_incref(json_array_get(e.own, i));
        event = channel_byline_add(req->views, channel, event);
        event = choice_add_tie(ch, event);
        e.claim.order = start_of(event);
        rc = event != NULL ? fair_list_add_json(&list->places, &e.claim, list->events, event)
                           : WEIR_ENOMEM;
    }
    json_decref(e.own);
    (void)api_check(req, rc, "schedule");
}

/* --- The site's events ---
 *
 * A scan finds the channels with the soonest events. Only their names are kept, so a changed event
 * or audience shows at once. While one request scans, the others use the former names. */

struct scan {
    const struct api_request *req;
    struct private_place place;
    uint64_t n_events;
    json_t *channels;        /* {channel, start_ms} */
    struct fair_list places; /* of those, during a scan */
};

static const char *channel_at(const json_t *channels, size_t i)
{
    return json_string_value(json_object_get(json_array_get(channels, i), "channel"));
}

/* For a channel of any account, which saves reading its owner. */
static bool may_have_room(const struct fair_list *places, int64_t start_ms)
{
    const struct fair_claim claim = {.order = start_ms};
    return start_ms != EVENT_NEVER && fair_list_has_room(places, &claim);
}

static int note_channel(struct scan *scan, const char *name, int64_t start_ms)
{
    for (size_t i = 0; i < json_array_size(scan->channels); i++) {
        if (strcmp(channel_at(scan->channels, i), name) == 0) {
            start_ms = MIN(start_ms, start_of(json_array_get(scan->channels, i)));
            fair_list_remove(&scan->places, i, scan->channels);
            break;
        }
    }
    const struct channel_owner owner = channel_owner_of(scan->req->node, name);
    const struct fair_claim claim = fair_claim_of(owner.name, 0, start_ms);
    return fair_list_add_json(
        &scan->places, &claim, scan->channels,
        JSON_OBJECT(JSON_TEXT("channel", name), JSON_INT("start_ms", start_ms)));
}

static int scan_event(void *data, const Weir__PrivateRecord *record)
{
    struct scan *scan = data;
    const struct api_request *req = scan->req;
    struct schedule_event event;
    char channel[NAME_LEN_MAX + 1];
    uint64_t id = event_record_split(record->name, channel);
    scan->n_events++;
    if (event_get(req->views, channel, id, &event) != 0) {
        return 0;
    }
    int64_t start_ms = next_start_ms(req, &event);
    struct event_reader anybody = reader_of(req, channel);
    if (!may_have_room(&scan->places, start_ms) || !watch_site_lists_channel(req->views, channel) ||
        !event_reader_reads(&anybody, req->api->zones, &event)) {
        return 0;
    }
    return note_channel(scan, channel, start_ms);
}

static uint64_t steady_ms(const struct api_request *req)
{
    return env_now_ns(req->node->env) / 1000000;
}

static void keep_result(struct api_request *req, const struct scan *scan)
{
    struct memo *memo = &req->api->upcoming;
    char *text = json_to_text(scan->channels, JSON_COMPACT);
    if (text != NULL) {
        memo_put(memo, CHANNELS_KEY, text, steady_ms(req), UINT32_MAX);
        memo_put(memo, FRESH_KEY, "", steady_ms(req), scan->n_events * KEPT_MS_PER_EVENT);
    }
    free(text);
}

/* Returns the channels, which belong to the request. That may be answered afterwards. */
static const json_t *scan_events(struct api_request *req)
{
    struct scan scan = {.req = req, .channels = api_own_json(req, json_array())};
    int rc = 0;
    memo_put(&req->api->upcoming, FRESH_KEY, "", steady_ms(req), SCAN_MS_MAX);
    fair_list_init(&scan.places, CHANNELS_MAX, OF_ACCOUNT);
    do {
        rc = private_slice(req->views, PRIVATE_BODY(EVENT), &scan.place, SLICE_EVENTS, scan_event,
                           &scan);
        if (rc == 0) {
            keep_result(req, &scan);
        }
    } while (api_check(req, rc, "schedule") && api_yield(req) && rc == 1);
    return scan.channels;
}

static const json_t *kept_channels(struct api_request *req)
{
    const char *kept = memo_get(&req->api->upcoming, CHANNELS_KEY, steady_ms(req), NULL);
    return api_own_json(req, json_loads(kept != NULL ? kept : "[]", 0, NULL));
}

static void reply_events(struct api_request *req, const json_t *channels)
{
    struct upcoming list;
    upcoming_init(&list, json_array());
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const char *channel = channel_at(channels, i);
        int64_t start_ms = start_of(json_array_get(channels, i));
        if (may_have_room(&list.places, start_ms) &&
            watch_site_lists_channel(req->views, channel)) {
            struct chosen_channel listed = {0};
            text_copy(listed.name, sizeof(listed.name), channel);
            upcoming_add(req, &listed, &list);
        }
    }
    api_reply(req, 200, JSON_OBJECT(JSON_TAKE("events", list.events)));
}

static void get_schedule(struct api_request *req)
{
    const bool is_fresh = memo_get(&req->api->upcoming, FRESH_KEY, steady_ms(req), NULL) != NULL;
    const json_t *channels = is_fresh ? kept_channels(req) : scan_events(req);
    if (!req->answered) {
        reply_events(req, channels);
    }
}

const struct endpoint api_upcoming[] = {
    API_ROW("GET", "/api/schedule", API_ANYONE, AT_ANY, UNCACHED, get_schedule, TAKES(SHARED_FIELD),
            "UpcomingEvents", "the next six events of the public channels"),
    {0},
};
