/* Retention: deletes recordings that exceed a limit of their channel or of the cluster, oldest
 * first, and asks for moves to the bucket. It also continues long deletions, which take several
 * records. It erases recordings in the trash when their time ends, and before any other one when a
 * size is exceeded. It evicts cached renditions that exceed their share, or that a disk needs.
 *
 * A round is a task. It is due every ten minutes, and soon after a change. The fold checks a
 * recording's age and the channel's limits again, so a wrong clock or an old view deletes nothing
 * too early.
 *
 * Each partition of the homes has its own task. One more applies the site's size limit to
 * the recordings of all partitions. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/serving.h"
#include "nodes/site/site_limits.h"
#include "proto/messages.h"
#include "views/origin/origin.h"

#define CHANNEL  "retention" /* of the task */
#define ID       1
#define FIRST_US 1000000u
#define ROUND_US 600000000ull
#define RESTS    20 /* times as long as the last round */

struct round {
    struct survey survey;
    size_t at;
    uint64_t began_ns;
    uint32_t view; /* the next partition of `lifecycle` with deletions to continue */
    struct fanout *sizes;
    int sizes_error;
};

/* --- When --- */

/* Of a task's channel. */
static uint32_t partition_of(const struct node *node, const char *name)
{
    return strcmp(name, CHANNEL) == 0 ? SURVEY_ALL : homes_partition(node->homes, name);
}

static bool *wanted_of(struct retention *r, const char *name)
{
    uint32_t partition = partition_of(r->recordings->node, name);
    return partition == SURVEY_ALL ? &r->wanted : &r->wanted_in[partition];
}

static int offer(struct retention *r, const char *name)
{
    *wanted_of(r, name) = true;
    return task_offer(r->queue, name, ID);
}

static int offer_served(struct retention *r)
{
    const struct node *node = r->recordings->node;
    char name[NAME_LEN_MAX + 1];
    int rc = site_limits(node).retain_gib != 0 ? offer(r, CHANNEL) : 0;
    for (uint32_t p = 0; rc == 0 && p < homes_partitions(node->homes); p++) {
        if (homes_serves(node->homes, p)) {
            home_name_in(node, CHANNEL, p, name);
            rc = offer(r, name);
        }
    }
    return rc;
}

static void on_due(struct env_timer *timer)
{
    struct retention *r = timer->data;
    r->due_ns = UINT64_MAX;
    if (offer_served(r) != 0) {
        env_timer_start(timer, FIRST_US, on_due);
    }
}

void retention_plan(struct retention *r, uint64_t us)
{
    uint64_t now_ns = env_now_ns(r->recordings->node->env);
    r->due_ns = MIN(r->due_ns, now_ns + us * 1000);
    uint64_t at_ns = r->left ? r->due_ns : MAX(r->due_ns, r->allowed_ns);
    env_timer_start(&r->timer, at_ns > now_ns ? (at_ns - now_ns) / 1000 : 0, on_due);
}

static bool is_wanted(const struct task *t)
{
    return *wanted_of(t->owner, t->channel) || t->stored.exists;
}

void retention_event(struct recordings *recordings, const struct view_event *event)
{
    struct retention *r = &recordings->retention;
    const struct lifecycle_outcome *o = event->outcome;
    const Weir__LifecycleRecord *record = event->record;
    bool claimed = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP &&
                   record->task_step->kind == TASK_RETENTION &&
                   record->task_step->step == TASK_CLAIM;
    if (claimed && *wanted_of(r, record->channel) &&
        views_ready(recordings->node->views)) { /* that round is enough */
        *wanted_of(r, record->channel) = false;
        retention_plan(r, ROUND_US);
    }
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_TRASH &&
        !record->broadcast_trash->restore) {
        retention_plan(r, (uint64_t)record->broadcast_trash->keep_ms * 1000);
    }
    r->left = r->left || o->more;
    if (o->more || o->ended || o->divided != 0 || o->copies != NULL ||
        record->body_case == WEIR__LIFECYCLE_RECORD__BODY_CHANNEL_LIMITS ||
        (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_LADDER_END && o->changed_track)) {
        retention_plan(r, 0);
    }
}

static void on_accounts_event(void *data, const struct view_event *event)
{
    const Weir__AccountsRecord *record = event->record;
    if (event->verdict == VERDICT_OK &&
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_SITE_LIMITS) {
        retention_plan(data, 0);
    }
    if (event->verdict == VERDICT_OK &&
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_SET) {
        const struct retention *r = data;
        running_audience_changed(r->recordings, record->audience_set);
    }
}

/* A new home does not know when a partition's recordings expire. */
static void on_homes_changed(void *data)
{
    struct retention *r = data;
    const struct homes *homes = r->recordings->node->homes;
    for (uint32_t p = 0; p < homes_partitions(homes); p++) {
        if (homes_serves(homes, p) && !r->served[p]) {
            retention_plan(r, FIRST_US);
        }
        r->served[p] = homes_serves(homes, p);
    }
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
        m.has_expired = views_support(t->node->views, VIEW_LIFECYCLE, o->channel, ORIGIN_RULES);
        m.limits_version = has_tasks ? o->limits_version : 0;
        task_write(t, VIEW_LIFECYCLE, o->channel, &m.base, next);
        return true;
    }
    if (o->evicts) {
        Weir__LadderEvict m = WEIR__LADDER_EVICT__INIT;
        m.broadcast_id = o->broadcast;
        m.used_ms = o->used_ms;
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
    while (round->at < round->survey.n) {
        if (write_record(t, &round->survey.list[round->at++], on_applied)) {
            return;
        }
    }
    task_end(t, 0);
}

/* The recording's turn is repeated until nothing is left. A move of it follows then. */
static void on_evicted(struct task *t, struct old *o)
{
    struct round *round = t->state;
    if (t->write_verdict == VERDICT_DUPLICATE) {
        log_info("ladder_evicted", "channel=%s broadcast=%016" PRIx64 " bytes=%" PRId64, o->channel,
                 o->broadcast, MAX(o->cache_bytes, o->cache_disk_bytes));
    }
    o->evicts = t->write_verdict == VERDICT_OK;
    round->at--;
}

static void on_applied(struct task *t)
{
    const struct round *round = t->state;
    struct old *o = &round->survey.list[round->at - 1];
    if (o->evicts && !o->deletes) {
        on_evicted(t, o);
    } else if (t->write_verdict == VERDICT_OK && o->deletes) {
        log_info("recording_deleted",
                 "channel=%s broadcast=%016" PRIx64 " ended_ms=%" PRId64 " bytes=%" PRIu64,
                 o->channel, o->broadcast, o->ended_ms, o->bytes);
    } else if (o->deletes && o->trash_offset != 0) { /* it was restored, or this clock is ahead */
        retention_plan(t->owner, FIRST_US);
    }
    apply_choice(t);
}

static void list_page(struct task *t)
{
    struct round *round = t->state;
    struct retention *r = t->owner;
    int rc = survey_page(&round->survey);
    if (rc < 0) {
        log_warn("retention_failed", "error=\"%s\"", error_name(rc));
        task_end(t, rc);
    } else if (rc > 0) {
        task_slice_start(t, 0, list_page);
    } else {
        r->allowed_ns = round->began_ns + RESTS * (env_now_ns(t->node->env) - round->began_ns);
        survey_choose(&round->survey);
        survey_choose_for_disk(&round->survey, &r->recordings->space.shortage);
        apply_choice(t);
    }
}

static void on_sizes(void *data, uint32_t partition, int rc, const void *reply)
{
    const struct task *t = data;
    struct round *round = t->state;
    int error = rc != 0 ? rc : sizes_add(&round->survey, partition, reply);
    if (error != 0) {
        log_warn("retention_failed", "partition=%u error=\"%s\"", partition, error_name(error));
        round->sizes_error = error;
    }
}

/* Without one partition, it is not known which recordings are the oldest. */
static void on_all_sizes(void *data)
{
    struct task *t = data;
    struct round *round = t->state;
    if (round->sizes_error != 0) {
        task_end(t, round->sizes_error);
        return;
    }
    survey_choose_by_size(&round->survey);
    apply_choice(t);
}

static void request_sizes(struct task *t)
{
    struct round *round = t->state;
    const Weir__RecordingSizesRequest request = WEIR__RECORDING_SIZES_REQUEST__INIT;
    const struct fanout_events events = {.data = t, .each = on_sizes, .done = on_all_sizes};
    if (round->survey.site.retain_gib == 0) {
        task_end(t, 0);
    } else if (fanout_start(t->node, &request.base, &events, &round->sizes) != 0) {
        task_end(t, WEIR_ENOMEM);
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
    struct old left;
    if (copies_find_pending(t->node->views, round->view, left.channel) == 1) {
        const Weir__CopiesCut m = WEIR__COPIES_CUT__INIT;
        task_write(t, VIEW_LIFECYCLE, left.channel, &m.base, continue_deletions);
        return;
    }
    if (lifecycle_deleted(t->node->views, round->view, 0, take_left, &left) == 1 &&
        write_record(t, &left, continue_deletions)) {
        return;
    }
    round->view += homes_partitions(t->node->homes);
    if (round->view < views_partitions(t->node->views, VIEW_LIFECYCLE)) {
        task_slice_start(t, 0, continue_deletions);
        return;
    }
    r->left = false;
    round->began_ns = env_now_ns(t->node->env);
    round->survey.site = site_limits(t->node);
    task_slice_start(t, 0, list_page);
}

static void round_start(struct task *t)
{
    struct retention *r = t->owner;
    struct round *round = t->state;
    *wanted_of(r, t->channel) = false;
    retention_plan(r, ROUND_US);
    survey_init(&round->survey, r, partition_of(t->node, t->channel));
    if (round->survey.partition == SURVEY_ALL) {
        request_sizes(t);
    } else {
        round->view = round->survey.place.partition;
        continue_deletions(t);
    }
}

static void round_cleanup(struct task *t)
{
    struct round *round = t->state;
    fanout_cancel(&round->sizes);
    free(round->survey.list);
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
    r->homes = (struct homes_listener){.data = r, .changed = on_homes_changed};
    homes_listen(recordings->node->homes, &r->homes);
    retention_plan(r, FIRST_US);
    sizes_open(r);
    preview_open(r);
    return task_queue_new(recordings->node, &round_work, r, &r->queue, err);
}

void retention_close(struct recordings *recordings)
{
    if (recordings->retention.accounts.event != NULL) {
        views_unlisten(&recordings->retention.accounts);
        homes_unlisten(&recordings->retention.homes);
        preview_close(&recordings->retention);
        sizes_close(&recordings->retention);
    }
    env_timer_close(&recordings->retention.timer);
}
