#include "nodes/api/schedule/audience.h"

#include <string.h>

#include "nodes/api/field_error.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/services/admission/guard.h"

const char *const event_visibility_names[EVENT_VISIBILITIES] = {
    [EVENT_FOR_LIVE] = "live", [EVENT_FOR_CHANNEL] = "channel", [EVENT_FOR_EARLIER] = "earlier"};

struct event_periods schedule_periods_of(const struct api_request *req,
                                         const struct schedule_event *event)
{
    return event_periods_at(event, zones_find(req->api->zones, event->zone), api_now_ms(req));
}

/* --- Writing --- */

static bool has_same_text(const struct schedule_event *a, const struct schedule_event *b)
{
    return strcmp(a->title, b->title) == 0 && strcmp(a->description, b->description) == 0;
}

/* None: the event is not held. They include that of its start, which the request may change. */
static struct event_periods periods_if_held(const struct api_request *req,
                                            const struct schedule_event *stored)
{
    struct event_reader anybody = event_reader_of_anybody(req->node, req->name);
    const struct event_periods periods = schedule_periods_of(req, stored);
    const int64_t held_by_ms = event_held_by(&anybody, &periods);
    if (held_by_ms == 0) {
        return (struct event_periods){0};
    }
    /* Until the upgrade is finalized, only one is stored. */
    if (!views_support(req->views, VIEW_PRIVATE, "", VIEW_RULES_16)) {
        return (struct event_periods){1, {held_by_ms}};
    }
    return periods;
}

static void add_period(struct event_periods *periods, int64_t at_ms)
{
    for (unsigned i = 0; i < periods->n; i++) {
        if (periods->at_ms[i] == at_ms) {
            return;
        }
    }
    if (periods->n <= EVENT_PERIODS_MAX) {
        periods->at_ms[periods->n++] = at_ms;
    }
}

bool schedule_read_visibility(struct api_request *req, const struct schedule_event *stored,
                              struct schedule_event *event)
{
    const bool is_given = api_has(req, "visibility");
    const enum event_visibility given = (enum event_visibility)api_choice(req, "visibility");
    int64_t present_ms = 0;
    if (!api_check(req, event_present_period(req->views, req->name, &present_ms), "audience")) {
        return false;
    }
    if (is_given) {
        event->is_for_channel = given == EVENT_FOR_CHANNEL;
    }
    event->periods.n = 0;
    if (stored != NULL && (!is_given || given == EVENT_FOR_EARLIER)) {
        event->periods = periods_if_held(req, stored);
    }
    if (stored == NULL || event->periods.n == 0 || !has_same_text(stored, event)) {
        add_period(&event->periods, present_ms);
    }
    if (event->periods.n > EVENT_PERIODS_MAX) {
        api_field_error(req, "visibility", 409, "event_audiences",
                        "this event was changed under too many audiences; set its `visibility` to "
                        "\"live\" or \"channel\"");
    }
    return !req->answered;
}

/* --- Readers --- */

void schedule_reader_open_for_anybody(struct api_request *req, struct schedule_reader *ret_reader)
{
    const enum api_right right = req->endpoint->right;
    *ret_reader = (struct schedule_reader){.req = req,
                                           .reader = event_reader_of_anybody(req->node, req->name),
                                           .is_team = right != API_ANYONE && right != API_USER};
    ret_reader->reader.visitor.user = ret_reader->user;
}

void schedule_reader_open(struct api_request *req, struct schedule_reader *ret_reader)
{
    schedule_reader_open_for_anybody(req, ret_reader);
    if (req->ex == NULL || endpoint_is_shared(req->endpoint, req->ex)) {
        return;
    }
    watch_user_of(req->node, req->ex, ret_reader->user);
    ret_reader->reader.visitor.ticket = api_query(req, WATCH_TICKET_PARAMETER);
    if (ret_reader->user[0] != '\0' || ret_reader->reader.visitor.ticket != NULL) {
        http_keep_private(req->ex);
    }
}

void schedule_reader_open_for_user(struct api_request *req, uint64_t password_epoch,
                                   struct schedule_reader *ret_reader)
{
    schedule_reader_open_for_anybody(req, ret_reader);
    memcpy(ret_reader->user, req->user.name, sizeof(ret_reader->user));
    ret_reader->reader.visitor.password_epoch = password_epoch;
}

bool schedule_reader_reads(struct schedule_reader *reader, const struct schedule_event *event)
{
    const bool reads =
        reader->is_team || event_reader_reads(&reader->reader, reader->req->api->zones, event);
    reader->is_partial |= !reads;
    return reads;
}

enum event_visibility schedule_visibility_of(struct schedule_reader *reader,
                                             const struct schedule_event *event)
{
    const struct event_periods periods = schedule_periods_of(reader->req, event);
    if (event->is_for_channel) {
        return EVENT_FOR_CHANNEL;
    }
    return event_held_by(&reader->reader, &periods) != 0 ? EVENT_FOR_EARLIER : EVENT_FOR_LIVE;
}
