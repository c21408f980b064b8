/* Retention: deletes recordings that exceed a limit of their channel or of the cluster, oldest first,
 * and asks for moves to the bucket.
 *
 * Every node checks, every ten minutes and soon after a change. Nodes may differ while the
 * configuration is being changed; then the strictest one decides. The fold checks a recording's age
 * and the channel's limits again, so a wrong clock or an old view deletes nothing too early.
 *
 * Also carries on with long broadcasts, whose deletion takes more than one record. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "base/logging.h"
#include "nodes/recordings/recordings_priv.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"

#define FIRST_US 1000000u
#define ROUND_US 600000000ull
#define RANK_US  1000000ull
#define RESTS    20 /* times as long as the last round */
#define PAGE_US  2000u
#define PAGE     16
#define DAY_MS   86400000

static void on_timer(struct env_timer *timer);

/* --- Which --- */

static int by_age(const void *a, const void *b)
{
    int64_t x = ((const struct old *)a)->ended_ms, y = ((const struct old *)b)->ended_ms;
    return x < y ? -1 : x > y;
}

size_t retention_choose(struct old *list, size_t n, int64_t now_ms, int64_t keep_ms,
                        uint64_t bytes_max)
{
    uint64_t bytes = 0;
    size_t chosen = 0;
    if (n > 0) {
        qsort(list, n, sizeof(*list), by_age);
    }
    for (size_t i = 0; i < n; i++) {
        bytes += list[i].deletes ? 0 : list[i].bytes;
    }
    while (chosen < n && ((keep_ms != 0 && now_ms - list[chosen].ended_ms >= keep_ms) ||
                          (bytes_max != 0 && bytes > bytes_max))) {
        bytes -= list[chosen].deletes ? 0 : list[chosen].bytes;
        chosen++;
    }
    return chosen;
}

static int64_t keep_ms_of(const struct retention *t)
{
    return (int64_t)t->recordings->node->config->media_retain_days * DAY_MS;
}

static uint64_t bytes_max_of(const struct retention *t)
{
    return (uint64_t)t->recordings->node->config->media_retain_gib << 30;
}

static void plan(struct retention *t, uint64_t us)
{
    uint64_t now_ns = env_now_ns(t->recordings->node->env);
    uint64_t at_ns = now_ns + 1000 * (us + recordings_rank(t->recordings) * RANK_US);
    t->due_ns = at_ns < t->due_ns ? at_ns : t->due_ns;
    at_ns = t->due_ns > t->allowed_ns || t->left ? t->due_ns : t->allowed_ns;
    if (t->phase == RETENTION_RESTS && !t->submitting) {
        env_timer_start(&t->timer, at_ns > now_ns ? (at_ns - now_ns) / 1000 : 0, on_timer);
    }
}

/* The lower one of the owner's limit and the quota; 0: none. */
static uint64_t channel_bytes_max(const struct node *node, const Weir__ChannelLimits *l)
{
    uint64_t mib = l->quota_mib != 0 ? l->quota_mib : node->config->media_quota_mib;
    return (l->retain_mib != 0 && (mib == 0 || l->retain_mib < mib) ? l->retain_mib : mib) << 20;
}

static int list_one(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    struct retention *t = data;
    const struct node *node = t->recordings->node;
    struct recording r = {0};
    Weir__ChannelLimits limits;
    int64_t bytes = 0, move_ms = b->ended_ms + node->config->s3_after_ms - env_wall_ms(node->env);
    if (b->ended_ms == 0) {
        return 0;
    }
    struct old *list = grow(t->list, t->n, &t->cap, sizeof(*list));
    if (list == NULL) {
        return WEIR_ENOMEM;
    }
    t->list = list;
    int rc = recording_limits(node->views, channel, &limits);
    rc = rc == 0 ? recording_open(node->views, channel, b->id, &r) : rc;
    if (rc == 0 && (bytes_max_of(t) != 0 || channel_bytes_max(node, &limits) != 0)) {
        rc = recording_bytes(&r, &bytes);
    }
    recording_close(&r);
    bool moves = node->bucket != NULL && !r.in_bucket;
    list[t->n] = (struct old){.broadcast = b->id,
                              .bytes = (uint64_t)bytes,
                              .ended_ms = b->ended_ms,
                              .moves = moves && move_ms <= 0};
    memcpy(list[t->n++].channel, channel, strlen(channel) + 1);
    if (moves && move_ms > 0) {
        plan(t, (uint64_t)move_ms * 1000);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static void mark(struct old *list, size_t n, int64_t now_ms, int64_t keep_ms, uint64_t bytes_max,
                 int64_t limits_version)
{
    size_t chosen = retention_choose(list, n, now_ms, keep_ms, bytes_max);
    for (size_t i = 0; i < chosen; i++) {
        struct old *o = &list[i];
        o->deletes = true;
        o->min_age_ms = keep_ms != 0 && now_ms - o->ended_ms >= keep_ms ? keep_ms : 0;
        o->limits_version = limits_version;
    }
}

/* The recordings of a channel are neighbours in the list. */
static void choose(struct retention *t)
{
    const struct node *node = t->recordings->node;
    int64_t now_ms = env_wall_ms(node->env);
    Weir__ChannelLimits l;
    for (size_t from = 0, to = 0; from < t->n; from = to) {
        while (to < t->n && strcmp(t->list[to].channel, t->list[from].channel) == 0) {
            to++;
        }
        if (recording_limits(node->views, t->list[from].channel, &l) == 0) {
            mark(t->list + from, to - from, now_ms, (int64_t)l.retain_days * DAY_MS,
                 channel_bytes_max(node, &l), l.version + 1);
        }
    }
    mark(t->list, t->n, now_ms, keep_ms_of(t), bytes_max_of(t), 0);
}

/* --- Records --- */

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct retention *t = submit->data;
    const struct old *o = t->phase != RETENTION_RESTS ? &t->list[t->at - 1] : NULL;
    if (status == 0 && verdict == VERDICT_OK && o != NULL && o->deletes) {
        log_info("recording_deleted",
                 "channel=%s broadcast=%016" PRIx64 " ended_ms=%" PRId64 " bytes=%" PRIu64,
                 o->channel, o->broadcast, o->ended_ms, o->bytes);
    }
    if (status != 0) {
        plan(t, FIRST_US);
        t->at = t->n; /* the choice may be outdated by now */
    }
    t->submitting = false;
    if (t->recordings->stopping) {
        recordings_maybe_stopped(t->recordings);
    } else {
        env_timer_start(&t->timer, 0, on_timer);
    }
}

/* True: a record is on its way. */
static bool submit(struct retention *t, const struct old *o)
{
    struct views *views = t->recordings->node->views;
    uint32_t rules =
        views_rules(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, o->channel));
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    Weir__TaskStep move = WEIR__TASK_STEP__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    r.channel = message_text(o->channel);
    if (o->deletes && rules >= VIEW_RULES_2) {
        m.broadcast_id = o->broadcast;
        m.by = message_text("retention");
        m.min_age_ms = o->min_age_ms;
        m.limits_version = rules >= VIEW_RULES_7 ? o->limits_version : 0;
        r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DELETE;
        r.broadcast_delete = &m;
    } else if (o->moves && rules >= VIEW_RULES_7) {
        move.broadcast_id = o->broadcast;
        move.kind = TASK_BUCKET;
        r.body_case = WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP;
        r.task_step = &move;
    } else {
        return false;
    }
    t->submit.data = t;
    t->submitting = recordings_submit(t->recordings, &r, &t->submit, on_folded) == 0;
    return t->submitting;
}

/* --- A round --- */

static void rest(struct retention *t)
{
    free(t->list);
    t->list = NULL;
    t->n = t->cap = t->at = 0;
    t->place = (struct lifecycle_place){0};
    t->phase = RETENTION_RESTS;
    plan(t, ROUND_US);
}

static int take_left(void *data, const char *channel, uint64_t broadcast, bool more)
{
    struct old *o = data;
    *o = (struct old){.broadcast = broadcast, .deletes = true};
    memcpy(o->channel, channel, strlen(channel) + 1);
    return more;
}

/* True: a record is on its way. */
static bool delete_left(struct retention *t)
{
    struct views *views = t->recordings->node->views;
    struct old left;
    for (uint32_t i = 0; i < views_partitions(views, VIEW_LIFECYCLE) && t->left; i++) {
        if (lifecycle_deleted(views, i, 0, take_left, &left) == 1) {
            return submit(t, &left);
        }
    }
    t->left = false;
    return false;
}

void retention_soon(struct recordings *r)
{
    plan(&r->retention, 0);
}

void retention_left(struct recordings *r)
{
    r->retention.left = true;
    retention_soon(r);
}

static void page(struct retention *t)
{
    const struct node *node = t->recordings->node;
    int rc = lifecycle_listed(node->views, &t->place, PAGE, list_one, t);
    if (rc < 0) {
        log_warn("retention_failed", "error=\"%s\"", error_name(rc));
        rest(t);
        return;
    }
    if (rc == 0) {
        choose(t);
        t->phase = RETENTION_DELETES;
        t->allowed_ns = t->began_ns + RESTS * (env_now_ns(node->env) - t->began_ns);
    }
    env_timer_start(&t->timer, PAGE_US, on_timer);
}

static void on_timer(struct env_timer *timer)
{
    struct retention *t = timer->data;
    if (!views_current(t->recordings->node->views)) {
        env_timer_start(timer, FIRST_US, on_timer);
    } else if (t->phase == RETENTION_LISTS) {
        page(t);
    } else if (t->phase == RETENTION_DELETES) {
        while (t->at < t->n) {
            if (submit(t, &t->list[t->at++])) {
                return;
            }
        }
        rest(t);
    } else if (!delete_left(t)) {
        t->phase = RETENTION_LISTS;
        t->began_ns = env_now_ns(t->recordings->node->env);
        t->due_ns = UINT64_MAX;
        page(t);
    }
}

int retention_open(struct recordings *r, struct error *err)
{
    struct retention *t = &r->retention;
    t->recordings = r;
    if (env_timer_init(r->node->env, &t->timer) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    t->timer.data = t;
    t->left = true;
    t->due_ns = UINT64_MAX;
    plan(t, FIRST_US);
    return 0;
}

void retention_close(struct recordings *r)
{
    env_timer_close(&r->retention.timer);
}
