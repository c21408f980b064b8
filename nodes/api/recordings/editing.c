/* Cuts and exports of recordings. */
#include "nodes/api/recordings/editing.h"

#include <inttypes.h>
#include <string.h>

void editing_submit(const struct api_call *call, Weir__LifecycleRecord *record, uint64_t id,
                    void (*done)(struct api_request *req, enum verdict verdict))
{
    struct api_request *req = NULL;
    if (!recording_supported(call->api->node->views, call->name)) {
        api_error(call->ex, 503, "unavailable", "this works once all nodes run this version");
    } else if ((req = api_request_new(call->api, call->ex)) != NULL) {
        req->id = id;
        memcpy(req->channel, call->name, sizeof(req->channel));
        record->channel = req->channel;
        api_submit(req, VIEW_LIFECYCLE, call->name, &record->base, done);
    }
}

/* False: it was answered. */
static bool find_length(const struct api_call *call, const char *id, struct api_range *range,
                        int64_t *ret_ms)
{
    struct views *views = call->api->node->views;
    const struct lifecycle_channel *live = lifecycle_live(views, call->name);
    struct recording r = {0};
    struct recording_span whole = {0};
    range->broadcast = id[0] == '\0' && live != NULL ? live->broadcast.id : node_id_parse(id);
    int rc = views_caught_up(views, VIEW_LIFECYCLE, call->name)
                 ? recording_open_listed(views, call->name, range->broadcast, &r)
                 : WEIR_EUNAVAILABLE;
    if (rc == 0) {
        (void)recording_whole(&r, &whole);
    } else if (rc == WEIR_ENOTFOUND && id[0] == '\0') {
        api_error(call->ex, 404, "not_found",
                  "no channel %s is live; check its name, or name a broadcast", call->name);
    } else {
        api_failed(call->ex, rc, "broadcast");
    }
    recording_close(&r);
    *ret_ms = whole.to.position_us / 1000;
    return rc == 0;
}

/* A mistyped or empty "broadcast" must not select the live one. False: it was answered. */
static bool members_known(struct http_exchange *ex, json_t *body)
{
    static const char *const known[] = {"broadcast", "seconds", "from_ms", "to_ms", "title"};
    const json_t *id = json_object_get(body, "broadcast");
    size_t n = 0;
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        n += json_object_get(body, known[i]) != NULL;
    }
    if (n < json_object_size(body)) {
        api_error(ex, 400, "malformed",
                  "unknown member; a range has broadcast, seconds, from_ms and to_ms");
    } else if (id != NULL && json_string_length(id) == 0) {
        api_error(ex, 400, "malformed", "broadcast: expected an id; leave it out for the live one");
    } else {
        return true;
    }
    return false;
}

bool editing_range(const struct api_call *call, json_t *body, uint32_t seconds,
                   struct api_range *ret)
{
    struct http_exchange *ex = call->ex;
    const json_t *from = json_object_get(body, "from_ms"), *to = json_object_get(body, "to_ms");
    const char *id = NULL;
    int64_t length_ms = 0;
    *ret = (struct api_range){.from_ms = json_integer_value(from),
                              .to_ms = json_integer_value(to),
                              .last = from == NULL && to == NULL};
    if (!members_known(ex, body) || !api_string(ex, body, "broadcast", "", &id) ||
        !api_uint(ex, body, "seconds", ret->last ? seconds : 0, &seconds)) {
        return false;
    }
    if (ret->last ? seconds == 0
                  : seconds != 0 || !json_is_integer(from) || ret->from_ms < 0 ||
                        ret->to_ms <= ret->from_ms) {
        api_error(ex, 400, "malformed",
                  "expected a start and a later end (from_ms and to_ms), or else seconds");
        return false;
    }
    if (!find_length(call, id, ret, &length_ms)) {
        return false;
    }
    ret->asked_ms = ret->last ? seconds * 1000ll : ret->to_ms - ret->from_ms;
    ret->to_ms = ret->last                       ? length_ms
                 : ret->to_ms < RECORDING_MS_MAX ? ret->to_ms
                                                 : RECORDING_MS_MAX;
    ret->from_ms =
        ret->last && length_ms > ret->asked_ms ? length_ms - ret->asked_ms : ret->from_ms;
    if (ret->from_ms >= length_ms) {
        api_error(ex, 409, "range", "the broadcast ends at %" PRId64 ":%02d", length_ms / 60000,
                  (int)(length_ms / 1000 % 60));
    }
    return ret->from_ms < length_ms;
}

/* --- Cut --- */

static void on_cut(struct api_request *req, enum verdict verdict)
{
    struct recording r;
    if (verdict == VERDICT_LIMIT) {
        api_error(req->ex, 409, "limit",
                  "a broadcast has at most %d separate cuts; extend one of them",
                  RECORDING_CUTS_MAX);
    } else if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "cut");
    } else {
        (void)recording_open(req->api->node->views, req->channel, req->id, &r);
        json_t *cuts = recording_cuts_json(&r);
        recording_close(&r);
        api_reply(req->ex, 200,
                  json_pack("{s:s, s:o, s:o, s:o}", "channel", req->channel, "broadcast",
                            json_sprintf("%016" PRIx64, req->id), "cuts", cuts, "purge",
                            recording_purge_json(req->channel, req->id)));
    }
}

static void post_cut(const struct api_call *call)
{
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    struct api_range range;
    json_t *body = api_body(call->ex);
    if (body != NULL && editing_range(call, body, 0, &range)) {
        m.broadcast_id = range.broadcast;
        m.from_ms = range.from_ms;
        m.to_ms = range.last ? 0 : range.to_ms;
        m.by = message_text(call->who.user);
        r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_CUT;
        r.broadcast_cut = &m;
        editing_submit(call, &r, range.broadcast, on_cut);
    }
    json_decref(body);
}

/* --- Export --- */

static void answer_export(struct api *api, struct http_exchange *ex, const char *channel,
                          uint64_t id)
{
    struct recording r;
    int rc = recording_open_listed(api->node->views, channel, id, &r);
    if (rc != 0) {
        api_failed(ex, rc, "broadcast");
    } else {
        api_reply(ex, 200, recording_export_json(&r));
    }
    recording_close(&r);
}

static void get_export(const struct api_call *call)
{
    answer_export(call->api, call->ex, call->name, node_id_parse(call->id));
}

static void on_requested(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_ORDER) {
        api_error(req->ex, 409, "live", "the broadcast is still running; export it after its end");
    } else {
        answer_export(req->api, req->ex, req->channel, req->id);
    }
}

static void post_export(const struct api_call *call)
{
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.broadcast_id = node_id_parse(call->id);
    m.kind = TASK_EXPORT;
    m.step = TASK_REQUEST;
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP;
    r.task_step = &m;
    editing_submit(call, &r, m.broadcast_id, on_requested);
}

#define RANGE "broadcast?, seconds?, from_ms?, to_ms?"
const struct api_endpoint api_editing[] = {
    {"POST", "/api/channels/NAME/cut", API_EDITOR, post_cut, RANGE,
     "erases the last seconds, or a range, everywhere"},
    {"POST", "/api/channels/NAME/broadcasts/ID/export", API_EDITOR, post_export, "",
     "makes an MP4 file of a recording"},
    {"GET", "/api/channels/NAME/broadcasts/ID/export", API_EDITOR, get_export, "",
     "its progress and address"},
    {"POST", "/api/admin/channels/NAME/cut", API_OPERATOR, post_cut, RANGE,
     "cuts a broadcast of any channel"},
    {0},
};
