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
#include "nodes/runtime/await.h"
#include "nodes/runtime/serving.h"
#include "nodes/site/site_limits.h"
#include "proto/messages.h"
#include "views/origin/origin.h"

#define CHANNEL  "retention" /* of the task */
#define ID       1
#define FIRST_US 1000000u
#define ROUND_US 600000000ull
#define RESTS    20 /* times as long as the last round */

#define WRITTEN 1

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

static int write_message(struct task *t, const struct old *o, const ProtobufCMessage *message)
{
    const int rc = task_write(t, VIEW_LIFECYCLE, o->channel, message);
    return rc != 0 ? rc : WRITTEN;
}

/* Returns WRITTEN, 0 if there is nothing to write for it, or an error. */
static int write_record(struct task *t, const struct old *o)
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
        return write_message(t, o, &m.base);
    }
    if (o->evicts) {
        Weir__LadderEvict m = WEIR__LADDER_EVICT__INIT;
        m.broadcast_id = o->broadcast;
        m.used_ms = o->used_ms;
        return write_message(t, o, &m.base);
    }
    if (o->moves && has_tasks) {
        Weir__TaskStep m = WEIR__TASK_STEP__INIT;
        m.broadcast_id = o->broadcast;
        m.kind = TASK_BUCKET;
        return write_message(t, o, &m.base);
    }
    return 0;
}

/* An eviction is repeated until nothing is left. A move of the recording follows then. */
static int apply(struct task *t, struct old *o)
{
    int rc = write_record(t, o);
    while (rc == WRITTEN && o->evicts && !o->deletes) {
        if (t->write_verdict == VERDICT_DUPLICATE) {
            log_info("ladder_evicted", "channel=%s broadcast=%016" PRIx64 " bytes=%" PRId64,
                     o->channel, o->broadcast, MAX(o->cache_bytes, o->cache_disk_bytes));
        }
        o->evicts = t->write_verdict == VERDICT_OK;
        rc = write_record(t, o);
    }
    if (rc != WRITTEN) {
        return rc;
    }
    if (o->deletes && t->write_verdict == VERDICT_OK) {
        log_info("recording_deleted",
                 "channel=%s broadcast=%016" PRIx64 " ended_ms=%" PRId64 " bytes=%" PRIu64,
                 o->channel, o->broadcast, o->ended_ms, o->bytes);
    } else if (o->deletes && o->trash_offset != 0) { /* it was restored, or this clock is ahead */
        retention_plan(t->owner, FIRST_US);
    }
    return 0;
}

struct sizes {
    struct survey *survey;
    int error;
};

static void on_sizes(void *data, uint32_t partition, int rc, const void *reply)
{
    struct sizes *sizes = data;
    int error = rc != 0 ? rc : sizes_add(sizes->survey, partition, reply);
    if (error != 0) {
        log_warn("retention_failed", "partition=%u error=\"%s\"", partition, error_name(error));
        sizes->error = error;
    }
}

static int choose_in_site(const struct task *t, struct survey *survey)
{
    const Weir__RecordingSizesRequest request = WEIR__RECORDING_SIZES_REQUEST__INIT;
    struct sizes sizes = {.survey = survey};
    if (survey->site.retain_gib == 0) {
        return 0;
    }
    const int rc = await_fanout(t->node, &request.base,
                                (struct fanout_events){.data = &sizes, .each = on_sizes});
    if (rc != 0) {
        return rc;
    }
    if (sizes.error != 0) { /* without one partition, it is not known which are the oldest */
        return sizes.error;
    }
    survey_choose_by_size(survey);
    return 0;
}

static int take_left(void *data, const char *channel, uint64_t broadcast, bool more)
{
    struct old *o = data;
    *o = (struct old){.broadcast = broadcast, .deletes = true};
    memcpy(o->channel, channel, strlen(channel) + 1);
    return more;
}

/* Writes the next record of a long deletion. Results as write_record. */
static int continue_deletion(struct task *t, uint32_t view)
{
    struct old left;
    if (copies_find_pending(t->node->views, view, left.channel) == 1) {
        const Weir__CopiesCut m = WEIR__COPIES_CUT__INIT;
        return write_message(t, &left, &m.base);
    }
    if (lifecycle_deleted(t->node->views, view, 0, take_left, &left) == 1) {
        return write_record(t, &left);
    }
    return 0;
}

/* In the partitions of `lifecycle` that belong to one of the homes, from `view` on. */
static int finish_deletions(struct task *t, uint32_t view)
{
    for (;;) {
        const int rc = continue_deletion(t, view);
        if (rc < 0) {
            return rc;
        }
        if (rc == WRITTEN) {
            continue;
        }
        view += homes_partitions(t->node->homes);
        if (view >= views_partitions(t->node->views, VIEW_LIFECYCLE)) {
            return 0;
        }
        const int slept = fiber_sleep(0);
        if (slept != 0) {
            return slept;
        }
    }
}

static int choose_in_partition(struct task *t, struct survey *survey)
{
    struct retention *r = t->owner;
    int rc = finish_deletions(t, survey->place.partition);
    if (rc != 0) {
        return rc;
    }
    r->left = false;
    const uint64_t began_ns = env_now_ns(t->node->env);
    survey->site = site_limits(t->node);
    do {
        rc = fiber_sleep(0);
        if (rc != 0) {
            return rc;
        }
        rc = survey_page(survey);
    } while (rc > 0);
    if (rc < 0) {
        log_warn("retention_failed", "error=\"%s\"", error_name(rc));
        return rc;
    }
    r->allowed_ns = began_ns + RESTS * (env_now_ns(t->node->env) - began_ns);
    survey_choose(survey);
    survey_choose_for_disk(survey, &r->recordings->space.shortage);
    return 0;
}

static int run_round(struct task *t)
{
    struct retention *r = t->owner;
    struct survey survey;
    *wanted_of(r, t->channel) = false;
    retention_plan(r, ROUND_US);
    survey_init(&survey, r, partition_of(t->node, t->channel));
    int rc = survey.partition == SURVEY_ALL ? choose_in_site(t, &survey)
                                            : choose_in_partition(t, &survey);
    for (size_t i = 0; rc == 0 && i < survey.n; i++) {
        rc = apply(t, &survey.list[i]);
    }
    free(survey.list);
    return rc;
}

static const struct task_work round_work = {.kind = TASK_RETENTION,
                                            .running_max = 1,
                                            .unclaimed_ms = 500,
                                            .wanted = is_wanted,
                                            .run = run_round};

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
