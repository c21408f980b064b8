/* What a channel stores and may store, and what caches must drop. */
#include <inttypes.h>

#include "nodes/api/budget/budget.h"
#include "nodes/api/captions/usage.h"
#include "nodes/api/homes.h"
#include "nodes/api/recordings/editing.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/site_limits.h"
#include "proto/calls/media.pb-c.h"
#include "views/upload/upload.h"

#define DAYS_MAX   36500
#define PURGES_MAX 200 /* of a partition in one answer */

struct usage {
    struct views *views;
    const char *channel;
    json_int_t bytes, moved, trashed, counted, cached, originals;
    json_t *exports;
};

static int add_usage(void *data, const struct lifecycle_broadcast *b)
{
    struct usage *u = data;
    struct recording r;
    Weir__Task *task = NULL;
    struct recording_sizes sizes = {0};
    int64_t original = 0;
    int rc = recording_open(u->views, u->channel, b->id, &r);
    rc = rc == 0 ? recording_sizes(&r, &sizes) : rc;
    if (rc == 0) {
        rc = upload_original_bytes(&r, &original);
    }
    const int64_t video = sizes.own + sizes.cached;
    u->cached += sizes.cached;
    u->originals += original;
    if (b->trash.offset != 0) {
        recording_close(&r);
        u->trashed += video + original;
        return rc;
    }
    if (rc == 0 && (r.index_bytes > 0 || recording_task(&r, TASK_EXPORT, &task) == 0) &&
        json_array_append_new(u->exports, json_sprintf("%016" PRIx64, b->id)) != 0) {
        rc = WEIR_ENOMEM;
    }
    recording_close(&r);
    u->bytes += video + original;
    u->counted += sizes.own;
    u->moved += r.moved ? video : 0;
    return rc;
}

static void get_storage(struct api_request *req)
{
    const Weir__SiteLimits site = site_limits(req->node);
    Weir__ChannelLimits l;
    if (!api_find_channel(req, NULL) ||
        !api_check(req, recording_limits(req->views, req->name, &l), "storage")) {
        return;
    }
    struct usage u = {.views = req->views, .channel = req->name, .exports = json_array()};
    int rc = lifecycle_broadcasts_with_trash(req->views, req->name, add_usage, &u);
    api_reply_query(
        req, rc, "storage",
        JSON_OBJECT(JSON_INT("bytes", u.bytes), JSON_INT("trash_bytes", u.trashed),
                    JSON_INT("trash_keep_ms", site_trash_ms(req->node)),
                    JSON_INT("bucket_bytes", u.moved), JSON_INT("clip_bytes", l.clip_bytes),
                    JSON_INT("retain_days", l.retain_days), JSON_INT("retain_mib", l.retain_mib),
                    JSON_INT("quota_mib", l.quota_mib != 0 ? l.quota_mib : site.quota_mib),
                    JSON_INT("cluster_retain_days", site.retain_days),
                    JSON_INT("cluster_retain_gib", site.retain_gib),
                    JSON_FLAG("clips", !l.no_clips), JSON_TAKE("exports", u.exports),
                    JSON_INT("cache_bytes", u.cached), JSON_INT("original_bytes", u.originals),
                    JSON_INT("counted_bytes", u.counted)));
}

static void put_limits(struct api_request *req)
{
    static const char *const in_bit_order[] = {"retain_days", "retain_mib", "quota_mib", "clips"};
    Weir__ChannelLimits m = WEIR__CHANNEL_LIMITS__INIT;
    (void)api_find_channel(req, NULL);
    m.retain_days = api_number(req, "retain_days", 0);
    m.retain_mib = api_number(req, "retain_mib", 0);
    m.quota_mib = api_number(req, "quota_mib", 0);
    m.no_clips = !api_flag(req, "clips", false);
    for (unsigned i = 0; i < sizeof(in_bit_order) / sizeof(in_bit_order[0]); i++) {
        m.which |= api_has(req, in_bit_order[i]) ? (uint32_t)LIMIT_DAYS << i : 0;
    }
    api_refuse_unknown(req);
    if (api_has(req, "quota_mib") && req->endpoint->right != API_OPERATOR) {
        api_error(req, 403, "forbidden", "quota_mib: an operator sets it, below /api/admin/");
    } else if (m.which == 0) {
        api_error(req, 400, "malformed", "expected retain_days, retain_mib, quota_mib or clips");
    }
    (void)api_check_limits(req, "retain_days");
    if (editing_submit(req, "limits", &m.base, 0)) {
        get_storage(req);
    }
}

/* --- What other limits would erase --- */

static void reply_preview(struct api_request *req, const struct api_called *called)
{
    const Weir__ErasurePreviewReply *reply = called->reply;
    if (called->rc != 0) {
        api_error(req, 503, "unavailable",
                  "the recordings can't be counted: a home is down, or runs an older version");
    } else {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_INT("recordings", reply->recordings),
                              JSON_INT("bytes", reply->bytes)));
    }
}

/* -1: it is absent. */
static int64_t proposed_limit(struct api_request *req, const char *name)
{
    return (int64_t)api_query_number(req, name, UINT64_MAX);
}

static void get_preview(struct api_request *req)
{
    Weir__ErasurePreviewRequest request = WEIR__ERASURE_PREVIEW_REQUEST__INIT;
    Weir__ProposedLimits limits = WEIR__PROPOSED_LIMITS__INIT;
    request.proposed = &limits;
    limits.channel = req->name;
    limits.retain_days = proposed_limit(req, "retain_days");
    limits.quota_mib = proposed_limit(req, "quota_mib");
    if (req->name[0] == '\0') {
        limits.retain_gib = proposed_limit(req, "retain_gib");
    } else if (api_find_channel(req, NULL)) {
        limits.retain_mib = proposed_limit(req, "retain_mib");
    }
    struct api_called called;
    if (api_call(req, req->node->self, &request.base, &called)) {
        reply_preview(req, &called);
    }
}

#define PREVIEW_FIELDS(size)                                                                       \
    TAKES(OPTIONAL("retain_days", INTEGER, .max = DAYS_MAX),                                       \
          OPTIONAL(size, INTEGER, .max = UINT32_MAX),                                              \
          OPTIONAL("quota_mib", INTEGER, .max = UINT32_MAX))

/* --- Accounts --- */

static void reply_use(struct api_request *req)
{
    int64_t recognised_ms = 0;
    if (captions_sum_recognised(req, &recognised_ms)) {
        budget_reply_use(req, recognised_ms);
    }
}

static void get_own_use(struct api_request *req)
{
    if (api_find_self(req)) {
        reply_use(req);
    }
}

static void get_use(struct api_request *req)
{
    if (api_find_user(req, req->name)) {
        reply_use(req);
    }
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
    json_t *one = JSON_OBJECT(JSON_INT("time_ms", ms),
                              JSON_TAKE("purge", recording_purge_json(channel, broadcast)));
    return json_array_append_new(p->list, one) == 0 ? 0 : WEIR_ENOMEM;
}

static void reply_purges(struct api_request *req, int rc, json_t *removals, int64_t next_ms)
{
    api_reply_query(
        req, rc, "purges",
        JSON_OBJECT(
            JSON_TAKE("removals", removals),
            JSON_TAKE("next_ms", next_ms == INT64_MAX ? json_null() : json_integer(next_ms))));
}

/* No partition may be left out: the next request would begin behind its purges. */
static void get_purges(struct api_request *req)
{
    const json_t *answers = api_ask_partitions(req, &home_purges);
    if (answers == NULL) {
        return;
    }
    int64_t next_ms = INT64_MAX;
    for (size_t i = 0; i < json_array_size(answers); i++) {
        const json_t *next = json_object_get(json_array_get(answers, i), "next_ms");
        if (json_is_integer(next) && json_integer_value(next) < next_ms) {
            next_ms = json_integer_value(next);
        }
    }
    reply_purges(req, 0, api_joined(answers, "removals"), next_ms);
}

static void list_purges_at_home(struct api_request *req)
{
    struct purges p = {.list = json_array(),
                       .from_ms = (int64_t)api_query_number(req, "since_ms", 0),
                       .next_ms = INT64_MAX};
    int rc = views_current(req->views) ? 0 : WEIR_EUNAVAILABLE;
    for (uint32_t i = 0; rc >= 0 && i < views_partitions(req->views, VIEW_LIFECYCLE); i++) {
        if (i % req->n_partitions == req->partition) {
            p.n = 0;
            rc = recording_removals(req->views, i, p.from_ms, add_purge, &p);
        }
    }
    reply_purges(req, rc, p.list, p.next_ms);
}

static const struct field purge_fields[] = {OPTIONAL("since_ms", INTEGER, .max = INT64_MAX), {0}};

const struct api_home_step home_purges = {.name = "purges",
                                          .run = list_purges_at_home,
                                          .takes = purge_fields,
                                          .freshness = FRESH_PARTITION};

const struct endpoint api_storage[] = {
    API_ROW("GET", "/api/channels/NAME/storage", API_EDITOR, AT_HOME, UNCACHED, get_storage, NULL,
            "StorageUse", "sizes and limits of recordings and clips", .scopes = "read videos"),
    API_ROW("PUT", "/api/channels/NAME/storage", API_OWNER, AT_HOME, NO_PURGE, put_limits,
            TAKES(OPTIONAL("retain_days", INTEGER, .max = DAYS_MAX, DEFERRED),
                  OPTIONAL("retain_mib", INTEGER), OPTIONAL("clips", FLAG),
                  HIDDEN("quota_mib", INTEGER)),
            "StorageUse", "sets what the channel keeps; 0: no limit"),
    API_ROW("GET", "/api/admin/channels/NAME/storage", API_OPERATOR, AT_HOME, UNCACHED, get_storage,
            NULL, "StorageUse", "sizes and limits of any channel"),
    API_ROW("PUT", "/api/admin/channels/NAME/storage", API_OPERATOR, AT_HOME, NO_PURGE, put_limits,
            TAKES(OPTIONAL("quota_mib", INTEGER),
                  OPTIONAL("retain_days", INTEGER, .max = DAYS_MAX, DEFERRED),
                  OPTIONAL("retain_mib", INTEGER), OPTIONAL("clips", FLAG)),
            "StorageUse", "sets the storage limits of any channel; quota 0: the cluster's"),
    API_ROW("GET", "/api/channels/NAME/storage/preview", API_OWNER, AT_HOME, UNCACHED, get_preview,
            PREVIEW_FIELDS("retain_mib"), "ErasurePreview", "what these limits would erase",
            .catch_up = WITH_LIFECYCLE),
    API_ROW("GET", "/api/admin/channels/NAME/storage/preview", API_OPERATOR, AT_HOME, UNCACHED,
            get_preview, PREVIEW_FIELDS("retain_mib"), "ErasurePreview",
            "what these limits would erase in any channel", .catch_up = WITH_LIFECYCLE),
    API_ROW("GET", "/api/admin/storage/preview", API_OPERATOR, AT_ANY, UNCACHED, get_preview,
            PREVIEW_FIELDS("retain_gib"), "ErasurePreview",
            "what these limits of the site would erase"),
    API_ROW("GET", "/api/me/storage", API_USER, AT_ANY, UNCACHED, get_own_use, NULL,
            "AccountStorage", "the account's budget, and what all its channels use"),
    API_ROW("GET", "/api/admin/users/NAME/storage", API_OPERATOR, AT_ANY, UNCACHED, get_use, NULL,
            "AccountStorage", "the budget and the use of any account"),
    API_ROW("GET", "/api/admin/purges", API_OPERATOR, AT_ANY, UNCACHED, get_purges, purge_fields,
            "Removals", "paths that caches must drop after cuts and deletions"),
    {0},
};
