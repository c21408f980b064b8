/* Retention: deletes recordings that exceed a limit of their channel or of the cluster, oldest
 * first, and asks for moves to the bucket. It also continues long deletions, which take several
 * records. It erases recordings in the trash when their time ends, and before any other one when a
 * size is exceeded.
 *
 * A round is a task. It is due every ten minutes, and soon after a change. The fold checks a
 * recording's age and the channel's limits again, so a wrong clock or an old view deletes nothing
 * too early. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "base/logging.h"
#include "nodes/common/site_limits.h"
#include "nodes/recordings/recordings_priv.h"
#include "proto/messages.h"

#define CHANNEL  "retention" /* of the task */
#define ID       1
#define FIRST_US 1000000u
#define ROUND_US 600000000ull
#define RESTS    20 /* times as long as the last round */
#define PAGE     16
#define DAY_MS   86400000

struct round {
    struct work work;
    struct lifecycle_place place;
    struct old *list;
    size_t n, cap, at;
    uint64_t began_ns;
    Weir__SiteLimits site;
};

/* --- When --- */

static void on_due(struct env_timer *timer)
{
    struct retention *r = timer->data;
    r->due_ns = UINT64_MAX;
    r->wanted = true;
    if (task_offer(r->queue, CHANNEL, ID) != 0) {
        env_timer_start(timer, FIRST_US, on_due);
    }
}

/* The next round is due in `us` at the latest. */
static void plan(struct retention *r, uint64_t us)
{
    uint64_t now_ns = env_now_ns(r->recordings->node->env);
    r->due_ns = MIN(r->due_ns, now_ns + us * 1000);
    uint64_t at_ns = r->left ? r->due_ns : MAX(r->due_ns, r->allowed_ns);
    env_timer_start(&r->timer, at_ns > now_ns ? (at_ns - now_ns) / 1000 : 0, on_due);
}

static bool is_wanted(const struct task *t)
{
    const struct retention *r = t->owner;
    return r->wanted || t->stored.exists;
}

void retention_event(struct recordings *recordings, const struct view_event *event)
{
    struct retention *r = &recordings->retention;
    const struct lifecycle_outcome *o = event->outcome;
    const Weir__LifecycleRecord *record = event->record;
    bool claimed = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP &&
                   record->task_step->kind == TASK_RETENTION &&
                   record->task_step->step == TASK_CLAIM;
    if (claimed && r->wanted && views_ready(recordings->node->views)) { /* that round is enough */
        r->wanted = false;
        plan(r, ROUND_US);
    }
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_TRASH &&
        !record->broadcast_trash->restore) {
        plan(r, (uint64_t)record->broadcast_trash->keep_ms * 1000);
    }
    r->left = r->left || o->more;
    if (o->more || o->ended || record->body_case == WEIR__LIFECYCLE_RECORD__BODY_CHANNEL_LIMITS) {
        plan(r, 0);
    }
}

static void on_accounts_event(void *data, const struct view_event *event)
{
    const Weir__AccountsRecord *record = event->record;
    if (event->verdict == VERDICT_OK &&
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_SITE_LIMITS) {
        plan(data, 0);
    }
}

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

static uint64_t cluster_bytes_max(const Weir__SiteLimits *site)
{
    return (uint64_t)site->retain_gib << 30;
}

/* The lower one of the owner's limit and the quota; 0: none. */
static uint64_t channel_bytes_max(const Weir__SiteLimits *site, const Weir__ChannelLimits *l)
{
    uint64_t mib = l->quota_mib != 0 ? l->quota_mib : site->quota_mib;
    return (l->retain_mib != 0 && (mib == 0 || l->retain_mib < mib) ? l->retain_mib : mib) << 20;
}

static int recording_size(const struct node *node, const Weir__SiteLimits *site,
                          struct recording *r, uint64_t *ret_bytes)
{
    Weir__ChannelLimits limits;
    int64_t bytes = 0;
    int rc = recording_limits(node->views, r->channel, &limits);
    if (rc == 0 && (cluster_bytes_max(site) != 0 || channel_bytes_max(site, &limits) != 0)) {
        rc = recording_bytes(r, &bytes);
    }
    *ret_bytes = (uint64_t)bytes;
    return rc;
}

/* The fold checks the time again, as an age. */
static void check_expiry(struct task *t, const struct lifecycle_trash *trash, struct old *o)
{
    int64_t left_ms = trash->until_ms - env_wall_ms(t->node->env);
    o->trash_offset = trash->offset;
    o->deletes = left_ms <= 0;
    if (o->deletes) {
        o->min_age_ms = MAX(trash->until_ms - o->ended_ms, 0);
    } else {
        plan(t->owner, (uint64_t)left_ms * 1000);
    }
}

static int list_one(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    struct task *t = data;
    struct round *round = t->state;
    const struct node *node = t->node;
    struct recording r;
    if (b->ended_ms == 0) {
        return 0;
    }
    struct old *list = grow(round->list, round->n, &round->cap, sizeof(*list));
    if (list == NULL) {
        return WEIR_ENOMEM;
    }
    round->list = list;
    struct old *o = &list[round->n++];
    *o = (struct old){.broadcast = b->id, .ended_ms = b->ended_ms};
    memcpy(o->channel, channel, strlen(channel) + 1);
    int rc = recording_open(node->views, channel, b->id, &r);
    rc = rc == 0 ? recording_size(node, &round->site, &r, &o->bytes) : rc;
    recording_close(&r);
    if (b->trash.offset != 0) {
        check_expiry(t, &b->trash, o);
    } else if (rc == 0 && node->bucket != NULL && round->site.bucket != 0 && !r.in_bucket) {
        int64_t move_ms = b->ended_ms + node->config->s3_after_ms - env_wall_ms(node->env);
        o->moves = move_ms <= 0;
        if (!o->moves) {
            plan(t->owner, (uint64_t)move_ms * 1000);
        }
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static void mark_oldest(struct old *list, size_t n, int64_t now_ms, int64_t keep_ms,
                        uint64_t bytes_max, int64_t limits_version)
{
    size_t chosen = retention_choose(list, n, now_ms, keep_ms, bytes_max);
    for (size_t i = 0; i < chosen; i++) {
        struct old *o = &list[i];
        o->deletes = true;
        o->min_age_ms = keep_ms != 0 && now_ms - o->ended_ms >= keep_ms ? keep_ms : 0;
        o->limits_version = limits_version;
    }
}

/* The list is sorted by age. */
static void mark_trash(struct old *list, size_t n, uint64_t bytes_max, int64_t limits_version)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        bytes += list[i].deletes ? 0 : list[i].bytes;
    }
    for (size_t i = 0; i < n && bytes > bytes_max; i++) {
        struct old *o = &list[i];
        if (o->trash_offset != 0 && !o->deletes) {
            bytes -= o->bytes;
            o->deletes = true;
            o->limits_version = limits_version;
        }
    }
}

static void mark(struct old *list, size_t n, int64_t now_ms, int64_t keep_ms, uint64_t bytes_max,
                 int64_t limits_version)
{
    mark_oldest(list, n, now_ms, keep_ms, 0, limits_version);
    if (bytes_max != 0) {
        mark_trash(list, n, bytes_max, limits_version);
        mark_oldest(list, n, now_ms, keep_ms, bytes_max, limits_version);
    }
}

/* The recordings of a channel are neighbours in the list. */
static void choose(const struct node *node, const Weir__SiteLimits *site, struct old *list,
                   size_t n)
{
    int64_t now_ms = env_wall_ms(node->env);
    Weir__ChannelLimits l;
    for (size_t from = 0, to = 0; from < n; from = to) {
        while (to < n && strcmp(list[to].channel, list[from].channel) == 0) {
            to++;
        }
        if (recording_limits(node->views, list[from].channel, &l) == 0) {
            mark(list + from, to - from, now_ms, (int64_t)l.retain_days * DAY_MS,
                 channel_bytes_max(site, &l), l.version + 1);
        }
    }
    mark(list, n, now_ms, (int64_t)site->retain_days * DAY_MS, cluster_bytes_max(site), 0);
}

/* --- A round --- */

/* False: there is nothing to write for it. */
static bool write_record(struct task *t, const struct old *o, task_step_cb next)
{
    bool has_tasks = recording_supported(t->node->views, o->channel);
    if (o->deletes && views_support(t->node->views, VIEW_LIFECYCLE, o->channel, VIEW_RULES_2)) {
        Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
        m.broadcast_id = o->broadcast;
        m.by = message_text("retention");
        m.min_age_ms = o->min_age_ms;
        m.trash_offset = o->trash_offset;
        m.limits_version = has_tasks ? o->limits_version : 0;
        task_write(t, VIEW_LIFECYCLE, o->channel, &m.base, next);
        return true;
    }
    if (o->moves && has_tasks) {
        Weir__TaskStep m = WEIR__TASK_STEP__INIT;
        m.broadcast_id = o->broadcast;
        m.kind = TASK_BUCKET;
        task_write(t, VIEW_LIFECYCLE, o->channel, &m.base, next);
        return true;
    }
    return false;
}

static void on_applied(struct task *t);

static void apply_choice(struct task *t)
{
    struct round *round = t->state;
    while (round->at < round->n) {
        if (write_record(t, &round->list[round->at++], on_applied)) {
            return;
        }
    }
    task_end(t, 0);
}

static void on_applied(struct task *t)
{
    const struct round *round = t->state;
    const struct old *o = &round->list[round->at - 1];
    if (t->write_verdict == VERDICT_OK && o->deletes) {
        log_info("recording_deleted",
                 "channel=%s broadcast=%016" PRIx64 " ended_ms=%" PRId64 " bytes=%" PRIu64,
                 o->channel, o->broadcast, o->ended_ms, o->bytes);
    } else if (o->deletes && o->trash_offset != 0) { /* it was restored, or this clock is ahead */
        plan(t->owner, FIRST_US);
    }
    apply_choice(t);
}

static void list_page(struct work *work)
{
    struct task *t = work->data;
    struct round *round = t->state;
    struct retention *r = t->owner;
    int rc = lifecycle_listed(t->node->views, &round->place, PAGE, list_one, t);
    if (rc < 0) {
        log_warn("retention_failed", "error=\"%s\"", error_name(rc));
        task_end(t, rc);
    } else if (rc > 0) {
        work_start(work, 0, list_page);
    } else {
        r->allowed_ns = round->began_ns + RESTS * (env_now_ns(t->node->env) - round->began_ns);
        choose(t->node, &round->site, round->list, round->n);
        apply_choice(t);
    }
}

static int take_left(void *data, const char *channel, uint64_t broadcast, bool more)
{
    struct old *o = data;
    *o = (struct old){.broadcast = broadcast, .deletes = true};
    memcpy(o->channel, channel, strlen(channel) + 1);
    return more;
}

static void continue_deletions(struct task *t)
{
    struct retention *r = t->owner;
    struct round *round = t->state;
    struct views *views = t->node->views;
    struct old left;
    for (uint32_t i = 0; r->left && i < views_partitions(views, VIEW_LIFECYCLE); i++) {
        if (lifecycle_deleted(views, i, 0, take_left, &left) == 1 &&
            write_record(t, &left, continue_deletions)) {
            return;
        }
    }
    r->left = false;
    round->began_ns = env_now_ns(t->node->env);
    round->site = site_limits(t->node);
    work_start(&round->work, 0, list_page);
}

static void round_start(struct task *t)
{
    struct retention *r = t->owner;
    struct round *round = t->state;
    r->wanted = false;
    plan(r, ROUND_US);
    round->work.data = t;
    if (work_init(t->node->env, &round->work) != 0) {
        task_end(t, WEIR_ENOMEM);
    } else {
        continue_deletions(t);
    }
}

static void round_cleanup(struct task *t)
{
    struct round *round = t->state;
    work_close(&round->work);
    free(round->list);
}

static const struct task_work round_work = {.kind = TASK_RETENTION,
                                            .running_max = 1,
                                            .unclaimed_ms = 500,
                                            .state_size = sizeof(struct round),
                                            .wanted = is_wanted,
                                            .start = round_start,
                                            .cleanup = round_cleanup};

int retention_open(struct recordings *recordings, struct error *err)
{
    struct retention *r = &recordings->retention;
    *r = (struct retention){
        .recordings = recordings, .timer.data = r, .due_ns = UINT64_MAX, .left = true};
    if (env_timer_init(recordings->node->env, &r->timer) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    r->accounts = (struct view_listener){.data = r, .event = on_accounts_event};
    views_listen(recordings->node->views, VIEW_ACCOUNTS, &r->accounts);
    plan(r, FIRST_US);
    return task_queue_new(recordings->node, &round_work, r, &r->queue, err);
}

void retention_close(struct recordings *recordings)
{
    if (recordings->retention.accounts.event != NULL) {
        views_unlisten(&recordings->retention.accounts);
    }
    env_timer_close(&recordings->retention.timer);
}
