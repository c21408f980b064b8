/* Cuts and exports of recordings. */
#include "nodes/api/recordings/editing.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/video/ladder_plan.h"
#include "proto/calls/media.pb-c.h"
#include "views/lifecycle/journal.h"

#include <inttypes.h>
#include <sys/param.h>

#include "nodes/runtime/json/build.h"

#define SEEMS_LIVE_MS 15000
#define ROUNDING_MS   1000 /* clients may count in whole seconds */
#define POLL_US       100000
#define POLLS_MAX     80

bool editing_keeps_reruns(struct api_request *req)
{
    return api_flag(req, "keep_reruns", false) &&
           api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_16);
}

bool editing_submit(struct api_request *req, const char *what, const ProtobufCMessage *message,
                    uint64_t accepted)
{
    (void)api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_7);
    return api_submit(req, what, VIEW_LIFECYCLE, req->name, message, accepted);
}

bool editing_poll(struct api_request *req, unsigned *n_polls, const char *obstacle)
{
    if (++*n_polls > POLLS_MAX || !api_is_awaited(req)) {
        api_error(req, 503, "unavailable", "%s yet; try again", obstacle);
        return false;
    }
    return api_sleep(req, POLL_US);
}

/* --- Ranges --- */

/* Sets the range's broadcast, and returns its length as viewers have seen it. */
static int64_t find_broadcast(struct api_request *req, struct api_range *range)
{
    const char *id = api_text(req, "broadcast");
    const struct lifecycle_channel *live = published_live(req->node, req->name);
    struct recording r = {0};
    struct recording_span whole = {0};
    range->broadcast = id[0] == '\0' && live != NULL ? live->broadcast.id : node_id_parse(id);
    int rc = views_caught_up(req->views, VIEW_LIFECYCLE, req->name)
                 ? recording_open_listed(req->views, req->name, range->broadcast, &r)
                 : WEIR_EUNAVAILABLE;
    if (rc == WEIR_ENOTFOUND && id[0] == '\0') {
        api_error(req, 404, "not_found",
                  "no channel %s is live; check its name, or name a broadcast", req->name);
    }
    if (api_check(req, rc, "broadcast")) {
        (void)recording_whole(&r, &whole);
    }
    recording_close(&r);
    if (live != NULL && live->journal.is_open && live->broadcast.id == range->broadcast) {
        return lifecycle_live_size(live).us / 1000;
    }
    return whole.to.position_us / 1000;
}

/* A mistyped or empty "broadcast" must not select the live one. */
static void check_members(struct api_request *req)
{
    const json_t *id = json_object_get(req->body, "broadcast");
    api_refuse_unknown(req);
    if (id != NULL && json_string_length(id) == 0) {
        API_MALFORMED(req, "broadcast", "expected an id; leave it out for the live one");
    }
}

/* Returns the length of the broadcast. */
static int64_t read_range(struct api_request *req, uint32_t seconds, struct api_range *ret)
{
    const json_t *from = json_object_get(req->body, "from_ms"),
                 *to = json_object_get(req->body, "to_ms");
    *ret = (struct api_range){.from_ms = api_number64(req, "from_ms", -1),
                              .to_ms = api_number64(req, "to_ms", 0),
                              .last = from == NULL && to == NULL};
    check_members(req);
    seconds = api_number(req, "seconds", ret->last ? seconds : 0);
    bool has_bounds = ret->from_ms >= 0 && ret->to_ms > ret->from_ms;
    if (ret->last ? seconds == 0 : seconds != 0 || !has_bounds) {
        api_error(req, 400, "malformed",
                  "expected a start and a later end (from_ms and to_ms), or else seconds");
        return 0;
    }
    int64_t length_ms = find_broadcast(req, ret);
    if (ret->last) {
        ret->asked_ms = seconds * 1000ll;
        ret->to_ms = length_ms;
        ret->from_ms = MAX(length_ms - ret->asked_ms, 0);
    } else {
        ret->asked_ms = ret->to_ms - ret->from_ms;
        ret->to_ms = MIN(ret->to_ms, RECORDING_MS_MAX);
    }
    return length_ms;
}

static bool check_start(struct api_request *req, const struct api_range *range, int64_t length_ms)
{
    if (!req->answered && range->from_ms >= length_ms) {
        api_error(req, 409, "range", "the broadcast ends at %" PRId64 ":%02d", length_ms / 60000,
                  (int)(length_ms / 1000 % 60));
    }
    return !req->answered;
}

bool editing_range(struct api_request *req, uint32_t seconds, struct api_range *ret)
{
    int64_t length_ms = read_range(req, seconds, ret);
    return check_start(req, ret, length_ms);
}

/* --- Cut --- */

/* The last seconds of a live stream may lie in several broadcasts. Each one gets a record. */
struct cut_broadcasts {
    uint64_t newest, oldest; /* of those so far */
};

static json_t *purge_json(const struct api_request *req, const struct cut_broadcasts *c)
{
    json_t *all = json_array();
    for (uint64_t id = c->newest; id != 0;) {
        all = json_with_elements(all, recording_purge_json(req->name, id));
        id = id != c->oldest ? lifecycle_neighbour(req->views, req->name, id, LIFECYCLE_BEFORE) : 0;
    }
    return all;
}

static void reply_cuts(struct api_request *req, const struct cut_broadcasts *c)
{
    struct recording r;
    (void)recording_open(req->views, req->name, c->newest, &r);
    json_t *cuts = recording_cuts_json(&r);
    recording_close(&r);
    json_t *response = JSON_OBJECT(JSON_TEXT("channel", req->name),
                                   JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, c->newest)),
                                   JSON_TAKE("cuts", cuts), JSON_TAKE("purge", purge_json(req, c)));
    api_reply(req, 200, recording_add_copies(response, req->views, req->name, &r.broadcast));
}

static bool submit_cut(struct api_request *req, uint64_t broadcast, int64_t from_ms, int64_t to_ms)
{
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    m.broadcast_id = broadcast;
    m.from_ms = from_ms;
    m.to_ms = to_ms;
    m.by = req->who.user;
    Weir__PublishedEnd end;
    m.published = lifecycle_published_end(published_live(req->node, req->name),
                                          env_wall_ms(req->node->env), &end);
    bool is_whole = from_ms == 0 && to_ms == 0; /* then ORDER says that it has no video */
    if (!editing_submit(req, "cut", &m.base, ACCEPT(LIMIT) | (is_whole ? ACCEPT(ORDER) : 0))) {
        return false;
    }
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a broadcast has at most %d separate cuts; extend one of them",
                  RECORDING_CUTS_MAX);
    }
    return !req->answered;
}

/* A division may have overtaken the request. */
static bool cut_later(struct api_request *req, struct cut_broadcasts *c)
{
    uint64_t id = lifecycle_neighbour(req->views, req->name, c->newest, LIFECYCLE_AFTER);
    if (id == 0) {
        return true;
    }
    c->newest = id;
    return submit_cut(req, id, 0, 0);
}

static bool read_length(struct api_request *req, uint64_t id, int64_t *ret_ms)
{
    struct recording r;
    struct recording_span whole = {0};
    int rc = recording_open(req->views, req->name, id, &r);
    if (rc == 0) {
        rc = recording_whole(&r, &whole);
    }
    recording_close(&r);
    *ret_ms = whole.to.position_us / 1000;
    return api_check(req, rc, "broadcast");
}

/* Cuts `left_ms` before the oldest broadcast, as far as the stream reaches back. */
static bool cut_earlier(struct api_request *req, struct cut_broadcasts *c, int64_t left_ms)
{
    while (left_ms > 0) {
        uint64_t id = lifecycle_neighbour(req->views, req->name, c->oldest, LIFECYCLE_BEFORE);
        int64_t length_ms = 0;
        if (id == 0) {
            break;
        }
        if (!read_length(req, id, &length_ms) ||
            !submit_cut(req, id, MAX(length_ms - left_ms, 0), 0)) {
            return false;
        }
        c->oldest = id;
        left_ms -= length_ms;
    }
    return true;
}

/* A client learns of a division or an end a few seconds later. */
static bool seems_live(const struct api_request *req, uint64_t id)
{
    struct lifecycle_broadcast b;
    return lifecycle_broadcast(req->views, req->name, id, &b) == 0 &&
           (b.ended_ms == 0 || env_wall_ms(req->node->env) - b.ended_ms < SEEMS_LIVE_MS);
}

static bool continues_stream(const struct api_request *req, uint64_t id)
{
    struct lifecycle_broadcast b;
    return lifecycle_broadcast(req->views, req->name, id, &b) == 0 && b.since_ms != b.started_ms;
}

/* The last seconds count from the request, but live video has continued while that waited. */
static void include_wait(const struct api_request *req, uint64_t began_ns, struct api_range *range)
{
    struct env *env = req->node->env;
    Weir__PublishedEnd end;
    if (lifecycle_published_end(published_live(req->node, req->name), env_wall_ms(env), &end) ==
        NULL) {
        return;
    }
    const int64_t waited_ms = (int64_t)((env_now_ns(env) - began_ns) / 1000000);
    range->asked_ms += MAX(waited_ms - end.idle_ms, 0);
    range->from_ms = MAX(range->to_ms - range->asked_ms, 0);
}

/* `reaches_present`: the range continues to the end of the published video. */
static void cut_range(struct api_request *req, uint64_t began_ns, bool reaches_present)
{
    struct api_range range;
    int64_t length_ms = read_range(req, 0, &range);
    if (req->answered) {
        return;
    }
    bool is_of_stream = range.last && seems_live(req, range.broadcast);
    bool may_be_empty = is_of_stream && continues_stream(req, range.broadcast);
    if (!may_be_empty && !check_start(req, &range, length_ms)) {
        return;
    }
    if (is_of_stream) {
        include_wait(req, began_ns, &range);
    }
    const int64_t earlier_ms = range.asked_ms - range.to_ms;
    if (reaches_present) {
        range.to_ms = MAX(range.to_ms, length_ms + 1); /* the length is rounded down */
    }
    if (!submit_cut(req, range.broadcast, range.from_ms, range.last ? 0 : range.to_ms)) {
        return;
    }
    struct cut_broadcasts c = {.newest = range.broadcast, .oldest = range.broadcast};
    if (is_of_stream && (!cut_later(req, &c) || !cut_earlier(req, &c, earlier_ms))) {
        return;
    }
    reply_cuts(req, &c);
}

/* NULL: the request is not about video that a journal may have. */
static const struct lifecycle_channel *journaled_stream(struct api_request *req)
{
    const struct lifecycle_channel *live = published_live(req->node, req->name);
    const uint64_t id = node_id_parse(api_text(req, "broadcast"));
    return live != NULL && live->journal.is_open && (id == 0 || seems_live(req, id)) ? live : NULL;
}

/* What a worker had made at the request. All zeros: it was not asked. */
struct worker_progress {
    int64_t epoch;
    uint64_t entries;
};

/* Other homes may be ahead of this one. After a lost quorum, instant mode is ahead by minutes. */
static bool ask_worker(struct api_request *req, bool reaches_present,
                       struct worker_progress *ret_progress)
{
    const struct lifecycle_channel *live = journaled_stream(req);
    const struct config_node *worker =
        live != NULL ? node_named(req->node, live->worker_node) : NULL;
    const json_t *to = json_object_get(req->body, "to_ms");
    *ret_progress = (struct worker_progress){0};
    if (worker == NULL || (to != NULL && !reaches_present &&
                           json_integer_value(to) <= lifecycle_live_size(live).us / 1000)) {
        return !req->answered;
    }
    Weir__JournalLengthRequest m = WEIR__JOURNAL_LENGTH_REQUEST__INIT;
    struct api_called called;
    m.channel = req->name;
    m.worker_epoch = ret_progress->epoch = live->worker_epoch;
    if (!api_call(req, worker, &m.base, &called)) {
        return false;
    }
    /* A worker that does not respond must not prevent a cut. */
    const Weir__JournalLengthReply *reply = called.reply;
    ret_progress->entries = called.rc == 0 ? reply->entries : 0;
    return true;
}

static bool lacks_published(struct api_request *req, const struct worker_progress *worker)
{
    const struct lifecycle_channel *live = journaled_stream(req);
    if (live == NULL) {
        return false;
    }
    const bool is_behind =
        live->worker_epoch == worker->epoch && lifecycle_journal_entries(live) < worker->entries;
    return is_behind || !published_is_known(req->node, req->name);
}

/* A node that has restarted, or is behind the worker, would cut less than viewers have seen. */
static bool await_published(struct api_request *req, const struct worker_progress *worker)
{
    unsigned n_polls = 0;
    while (lacks_published(req, worker)) {
        if (!editing_poll(req, &n_polls, "this node has not caught up with the live video")) {
            return false;
        }
    }
    return !req->answered;
}

/* Viewers are ahead of a live broadcast's `duration_ms`, so a range up to there means "until now".
 * One more segment may have been recorded since the client has read that field. */
static bool ends_at_recorded_length(struct api_request *req)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    const json_int_t to_ms = json_integer_value(json_object_get(req->body, "to_ms"));
    const uint64_t id = node_id_parse(api_text(req, "broadcast"));
    if (live == NULL || to_ms <= 0 || (id != 0 && id != live->broadcast.id)) {
        return false;
    }
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(live, 0);
    const bool has_segment = source != NULL && source->n_segments > 0;
    const int64_t beyond_ms = to_ms - (lifecycle_live_size(live).us / 1000);
    const bool is_rounded_down = to_ms % ROUNDING_MS == 0 && beyond_ms > -ROUNDING_MS;
    return ((beyond_ms >= 0 || is_rounded_down) && beyond_ms <= ROUNDING_MS) ||
           (has_segment && to_ms == source->segments[source->n_segments - 1]->us_before / 1000);
}

static void post_cut(struct api_request *req)
{
    const uint64_t began_ns = env_now_ns(req->node->env);
    const bool reaches_present = !api_flag(req, "exact", false) && ends_at_recorded_length(req);
    struct worker_progress worker;
    if (ask_worker(req, reaches_present, &worker) && await_published(req, &worker)) {
        cut_range(req, began_ns, reaches_present);
    }
}

/* --- Export --- */

static void get_export(struct api_request *req)
{
    struct recording r;
    int rc = recording_open_listed(req->views, req->name, node_id_parse(req->id), &r);
    json_t *answer = rc == 0 ? recording_export_json(&r) : NULL;
    recording_close(&r);
    api_reply_query(req, rc, "broadcast", answer);
}

static void post_export(struct api_request *req)
{
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    m.broadcast_id = node_id_parse(req->id);
    m.kind = TASK_EXPORT;
    m.step = TASK_REQUEST;
    if (!editing_submit(req, "export", &m.base, ACCEPT_ANY)) {
        return;
    }
    if (req->verdict == VERDICT_ORDER) {
        api_error(req, 409, "live", "the broadcast is still running; export it after its end");
        return;
    }
    get_export(req);
}

/* --- Added renditions --- */

static void get_ladder(struct api_request *req)
{
    struct recording r;
    json_t *answer = NULL;
    int rc = recording_open_listed(req->views, req->name, node_id_parse(req->id), &r);
    if (rc == 0) {
        rc = ladder_json(req->node, &r, &answer);
    }
    recording_close(&r);
    api_reply_query(req, rc, "broadcast", answer);
}

static const struct field cut_fields[] = {
    RANGE_FIELDS(), OPTIONAL("exact", FLAG), HIDDEN("title", STRING), {0}};

const struct endpoint api_editing[] = {
    API_ROW("POST", "/api/channels/NAME/cut", API_EDITOR, AT_HOME, PURGES, post_cut, cut_fields,
            "NewCut", "erases the last seconds, or a range, everywhere", .pass = true,
            .scopes = "videos"),
    API_ROW("POST", "/api/channels/NAME/broadcasts/ID/export", API_EDITOR, AT_HOME, PURGES,
            post_export, NULL, "ExportJob", "makes an MP4 file of a recording", .pass = true,
            .scopes = "videos"),
    API_ROW("GET", "/api/channels/NAME/broadcasts/ID/export", API_EDITOR, AT_HOME, UNCACHED,
            get_export, NULL, "ExportJob", "the progress and the URL of a recording's MP4 file",
            .scopes = "videos"),
    API_ROW("GET", "/api/channels/NAME/broadcasts/ID/ladder", API_EDITOR, AT_HOME, UNCACHED,
            get_ladder, NULL, "RecordingLadder", "the qualities that a recording still lacks",
            .scopes = "videos"),
    API_ROW("POST", "/api/admin/channels/NAME/cut", API_OPERATOR, AT_HOME, PURGES, post_cut,
            cut_fields, "NewCut", "cuts a broadcast of any channel"),
    {0},
};
