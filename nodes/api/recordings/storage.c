/* What a channel stores and may store, and what caches must drop. */
#include <inttypes.h>

#include "nodes/api/channels/settings.h"
#include "nodes/api/recordings/editing.h"

#define DAYS_MAX   36500
#define PURGES_MAX 200 /* of a partition in one answer */

struct usage {
    struct views *views;
    const char *channel;
    json_int_t bytes, moved;
    json_t *exports;
};

static int add_usage(void *data, const struct lifecycle_broadcast *b)
{
    struct usage *u = data;
    struct recording r;
    Weir__Task *task = NULL;
    int64_t bytes = 0;
    int rc = recording_open(u->views, u->channel, b->id, &r);
    rc = rc == 0 ? recording_bytes(&r, &bytes) : rc;
    if (rc == 0 && (r.index_bytes > 0 || recording_task(&r, TASK_EXPORT, &task) == 0) &&
        json_array_append_new(u->exports, json_sprintf("%016" PRIx64, b->id)) != 0) {
        rc = WEIR_ENOMEM;
    }
    recording_close(&r);
    u->bytes += bytes;
    u->moved += r.moved ? bytes : 0;
    return rc;
}

static void answer_storage(const struct node *node, struct http_exchange *ex, const char *channel)
{
    struct usage u = {.views = node->views, .channel = channel, .exports = json_array()};
    Weir__ChannelLimits l;
    int rc = recording_limits(node->views, channel, &l);
    rc = rc == 0 ? lifecycle_broadcasts(node->views, channel, add_usage, &u) : rc;
    if (rc != 0) {
        json_decref(u.exports);
        api_failed(ex, rc, "storage");
        return;
    }
    api_reply(
        ex, 200,
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:o}", "bytes", u.bytes, "bucket_bytes",
                  u.moved, "clip_bytes", (json_int_t)l.clip_bytes, "retain_days",
                  (json_int_t)l.retain_days, "retain_mib", (json_int_t)l.retain_mib, "quota_mib",
                  (json_int_t)(l.quota_mib != 0 ? l.quota_mib : node->config->media_quota_mib),
                  "cluster_retain_days", (json_int_t)node->config->media_retain_days, "clips",
                  !l.no_clips, "exports", u.exports));
}

static void get_storage(const struct api_call *call)
{
    if (settings_channel_exists(call)) {
        answer_storage(call->api->node, call->ex, call->name);
    }
}

static void on_set(struct api_request *req, enum verdict verdict)
{
    if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "limits");
    } else {
        answer_storage(req->api->node, req->ex, req->channel);
    }
}

/* False: it was answered. */
static bool read_limits(struct http_exchange *ex, Weir__ChannelLimits *m)
{
    static const char *const names[] = {"retain_days", "retain_mib", "quota_mib", "clips"};
    uint32_t *const numbers[] = {&m->retain_days, &m->retain_mib, &m->quota_mib};
    json_t *body = api_body(ex);
    bool good = body != NULL, clips = true;
    size_t known = 0;
    for (unsigned i = 0; good && i < 4; i++) {
        const json_t *given = json_object_get(body, names[i]);
        known += given != NULL;
        m->which |= given != NULL && !json_is_null(given) ? (uint32_t)LIMIT_DAYS << i : 0;
        good = i < 3 ? api_uint(ex, body, names[i], 0, numbers[i])
                     : api_bool(ex, body, names[i], &clips);
    }
    if (good && known < json_object_size(body)) {
        api_error(ex, 400, "malformed",
                  "unknown member; expected retain_days, retain_mib, quota_mib or clips");
        good = false;
    }
    m->no_clips = !clips;
    json_decref(body);
    return good;
}

static void put_limits(const struct api_call *call, uint32_t allowed)
{
    Weir__ChannelLimits m = WEIR__CHANNEL_LIMITS__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_CHANNEL_LIMITS;
    r.channel_limits = &m;
    if (!settings_channel_exists(call) || !read_limits(call->ex, &m)) {
        return;
    }
    if ((m.which & ~allowed) != 0) {
        api_error(call->ex, 403, "forbidden", "quota_mib: an operator sets it, below /api/admin/");
    } else if (m.which == 0 || m.retain_days > DAYS_MAX) {
        api_error(call->ex, 400, "malformed",
                  "expected retain_days up to %d, retain_mib, quota_mib or clips", DAYS_MAX);
    } else {
        editing_submit(call, &r, 0, on_set);
    }
}

static void put_own(const struct api_call *call)
{
    put_limits(call, LIMIT_DAYS | LIMIT_MIB | LIMIT_CLIPS);
}

static void put_any(const struct api_call *call)
{
    put_limits(call, UINT32_MAX);
}

/* --- Purges --- */

struct purges {
    json_t *list;
    unsigned n;
    int64_t from_ms, next_ms;
};

static int add_purge(void *data, int64_t ms, const char *channel, uint64_t broadcast)
{
    struct purges *p = data;
    if (ms >= p->next_ms || (p->n++ >= PURGES_MAX && ms > p->from_ms)) {
        p->next_ms = ms < p->next_ms ? ms : p->next_ms;
        return 1;
    }
    json_t *one = json_pack("{s:I, s:o}", "time_ms", (json_int_t)ms, "purge",
                            recording_purge_json(channel, broadcast));
    return json_array_append_new(p->list, one) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_purges(const struct api_call *call)
{
    struct views *views = call->api->node->views;
    uint64_t from = 0;
    if (http_query_number(call->ex, "since_ms", 10, INT64_MAX, &from) == WEIR_EINVAL) {
        api_error(call->ex, 400, "malformed", "since_ms: a Unix time in ms was expected");
        return;
    }
    struct purges p = {.list = json_array(), .from_ms = (int64_t)from, .next_ms = INT64_MAX};
    int rc = views_current(views) ? 0 : WEIR_EUNAVAILABLE;
    for (uint32_t i = 0; rc >= 0 && i < views_partitions(views, VIEW_LIFECYCLE); i++) {
        p.n = 0;
        rc = recording_removals(views, i, p.from_ms, add_purge, &p);
    }
    if (rc < 0) {
        json_decref(p.list);
        api_failed(call->ex, rc, "purges");
        return;
    }
    api_reply(call->ex, 200,
              json_pack("{s:o, s:o}", "removals", p.list, "next_ms",
                        p.next_ms == INT64_MAX ? json_null() : json_integer(p.next_ms)));
}

const struct api_endpoint api_storage[] = {
    {"GET", "/api/channels/NAME/storage", API_EDITOR, get_storage, "",
     "sizes and limits of recordings and clips"},
    {"PUT", "/api/channels/NAME/storage", API_OWNER, put_own, "retain_days?, retain_mib?, clips?",
     "sets what the channel keeps; 0: no limit"},
    {"GET", "/api/admin/channels/NAME/storage", API_OPERATOR, get_storage, "",
     "sizes and limits of any channel"},
    {"PUT", "/api/admin/channels/NAME/storage", API_OPERATOR, put_any,
     "quota_mib?, retain_days?, retain_mib?, clips?", "sets its limits; quota 0: the cluster's"},
    {"GET", "/api/admin/purges", API_OPERATOR, get_purges, "since_ms?",
     "paths that caches must drop after cuts and deletions"},
    {0},
};
