#include "nodes/api/schedule/widening.h"

#include "nodes/api/schedule/schedule.h"

bool schedule_is_announced(struct schedule_reader *reader, const struct schedule_event *event)
{
    const struct zone *zone = zones_find(reader->req->api->zones, event->zone);
    const int64_t now_ms = api_now_ms(reader->req);
    return zone != NULL && event_date_at(event, zone, now_ms).end_ms > now_ms &&
           schedule_visibility_of(reader, event) != EVENT_FOR_EARLIER;
}

struct search {
    struct schedule_reader reader;
    struct announced_events *found;
};

static int note_if_announced(void *data, const struct schedule_event *event)
{
    struct search *s = data;
    if (s->found->n < EVENTS_MAX && schedule_is_announced(&s->reader, event)) {
        s->found->ids[s->found->n++] = event->id;
    }
    return 0;
}

bool schedule_find_announced(struct api_request *req, struct announced_events *ret_events)
{
    struct search s = {.found = ret_events};
    schedule_reader_open_for_anybody(req, &s.reader);
    ret_events->n = 0;
    return api_check(req, events_each(req->views, req->name, note_if_announced, &s), "schedule");
}

static bool has_event(const struct announced_events *events, uint64_t id)
{
    for (size_t i = 0; i < events->n; i++) {
        if (events->ids[i] == id) {
            return true;
        }
    }
    return false;
}

struct holding {
    struct api_request *req;
    const struct announced_events *except;
};

static int hold_back(void *data, const struct schedule_event *stored)
{
    const struct holding *h = data;
    if (stored->is_for_channel && !has_event(h->except, stored->id)) {
        struct schedule_event event = *stored;
        event.is_for_channel = false;
        schedule_start_submit_event(h->req, &event);
    }
    return 0;
}

bool schedule_hold_back(struct api_request *req, const struct announced_events *except)
{
    struct holding h = {req, except};
    (void)api_check(req, events_each(req->views, req->name, hold_back, &h), "schedule");
    return api_await(req, "records");
}

bool schedule_announce(struct api_request *req, const struct announced_events *events)
{
    struct schedule_reader anybody;
    int64_t present_ms = 0;
    schedule_reader_open_for_anybody(req, &anybody);
    (void)api_check(req, event_present_period(req->views, req->name, &present_ms), "audience");
    for (size_t i = 0; i < events->n && !req->answered; i++) {
        struct schedule_event event;
        int rc = event_get(req->views, req->name, events->ids[i], &event);
        if (rc != WEIR_ENOTFOUND && api_check(req, rc, "schedule") &&
            schedule_visibility_of(&anybody, &event) == EVENT_FOR_EARLIER) {
            event.periods = (struct event_periods){1, {present_ms}};
            schedule_start_submit_event(req, &event);
        }
    }
    return api_await(req, "records");
}
