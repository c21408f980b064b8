/* The task that publishes a channel's programme. It has no progress to store: the next holder finds
 * the position by the clock. */
#include <stdlib.h>
#include <string.h>

#include "base/fiber/signal.h"
#include "base/logging.h"
#include "nodes/ingest/progress/on_air.h"
#include "nodes/ingest/rerun/cues.h"
#include "nodes/ingest/rerun/reruns_priv.h"
#include "nodes/runtime/log_allowance.h"
#include "nodes/services/encoders/refusal.h"
#include "nodes/site/budget/storage.h"
#include "views/accounts/accounts.h"

#define RUNNING_MAX     256
#define TICK_US         20000
#define PATIENT_TICK_US 100000
#define TAGS_PER_TICK   256
#define PAUSE_US        2000000 /* after a failure; a task's own pause would grow to minutes */
#define UNREADABLE                                                                                 \
    "A scheduled rerun has left out video that the server could not read in time. Tell its "       \
    "operator if that happens again."
#define ROOM_CHECK_NS UINT64_C(10000000000)
#define RESUME_BYTES  (INT64_C(1) << 30) /* so that recording does not flap */
#define NO_ROOM                                                                                    \
    "A scheduled rerun plays without being recorded, because the account or the disks are full. "  \
    "Delete recordings, and empty the trash."

/* The session owns it, and may outlive the task. */
struct outlet {
    struct publisher base;
    const struct node *node;
    struct rerun *rerun; /* NULL: they have parted */
    struct cues *cues;
    bool is_accepted;
};

struct rerun {
    struct map_link link;
    char channel[NAME_LEN_MAX + 1];
    struct task *task;
    struct env_timer timer;
    struct playout playout;
    struct outlet *outlet; /* NULL: it has no session any more */
    bool has_reported;
    /* A loop costs its owner no bandwidth, so it is recorded only within the budget. */
    struct storage_measurement *measurement;
    uint64_t room_checked_ns;
    bool lacks_room;
    struct fiber_signal measured; /* for the first time */
    struct fiber_signal ended;
    bool has_failed;
    int error; /* of that failure; 0: the session has ended it */
};

/* --- The publisher --- */

static struct outlet *outlet_of(struct publisher *base)
{
    return container_of(base, struct outlet, base);
}

static int on_accepted(struct publisher *base, struct error *err)
{
    (void)err;
    outlet_of(base)->is_accepted = true;
    return 0;
}

static void part(struct publisher *base)
{
    struct outlet *o = outlet_of(base);
    if (o->rerun != NULL) {
        o->rerun->outlet = NULL;
        o->rerun = NULL;
    }
}

static void on_dismissed(struct publisher *base, const char *text)
{
    (void)text; /* the session has logged it, and told the owner */
    part(base);
}

static const char *node_name(struct publisher *base)
{
    return outlet_of(base)->node->self->name;
}

static void outlet_free(struct publisher *base)
{
    part(base);
    cues_free(outlet_of(base)->cues);
    free(outlet_of(base));
}

static const struct publisher_ops outlet_ops = {
    .protocol = "rerun",
    .accept = on_accepted,
    .refuse = on_dismissed,
    .abort = on_dismissed,
    .encoder = node_name,
    .peer = node_name,
    .hang_up = part,
    .free = outlet_free,
};

static int publish(struct rerun *r)
{
    const struct reruns *all = r->task->owner;
    struct outlet *o = malloc(sizeof(*o));
    if (o == NULL) {
        return WEIR_ENOMEM;
    }
    *o = (struct outlet){.base.ops = &outlet_ops, .node = all->node, .rerun = r};
    o->cues = cues_new(all->node->views, r->channel, &o->base);
    if (o->cues == NULL) {
        free(o);
        return WEIR_ENOMEM;
    }
    o->base.origin =
        r->playout.is_recorded && !r->lacks_room ? ORIGIN_RECORDED_RERUN : ORIGIN_RERUN;
    o->base.configured_ms = r->playout.ahead.changed_ms;
    r->outlet = o;
    int rc = all->seat(all->seat_data, &o->base);
    if (rc == 0) {
        session_publish_trusted(o->base.session, r->channel, RANK_RERUN);
        session_handled(o->base.session, NULL);
    }
    return rc;
}

/* Without session_unpublish before it, the broadcast waits for the next holder. */
static void disconnect(struct rerun *r)
{
    storage_measure_cancel(&r->measurement);
    playout_close(&r->playout);
    if (r->outlet != NULL) {
        struct session *session = r->outlet->base.session;
        part(&r->outlet->base);
        session_line_down(session, "the rerun has stopped");
    }
}

/* --- Playing --- */

static int deliver(struct rerun *r)
{
    for (unsigned i = 0; i < TAGS_PER_TICK && r->outlet != NULL && r->outlet->is_accepted; i++) {
        struct session *session = r->outlet->base.session;
        struct input_message tag;
        int rc = playout_next(&r->playout, &tag);
        if (rc != 1) {
            return rc;
        }
        if (!cues_admit(r->outlet->cues, &tag, playout_origin_of(&r->playout, &tag))) {
            playout_put_back(&r->playout);
            (void)session_received(session, 0); /* the input has not stalled */
            return 0;
        }
        if (session_received(session, tag.len)) {
            session_media(session, tag.type == INPUT_WIRE_VIDEO ? RTMP_VIDEO : RTMP_AUDIO,
                          tag.number, tag.data, tag.len);
        }
    }
    return 0;
}

static void report_losses(struct rerun *r)
{
    if (r->playout.n_losses > 0 && !r->has_reported) {
        r->has_reported = true;
        log_warn("rerun_skipped", "channel=%s", r->channel);
        refusal_store(r->task->node, r->channel, UNREADABLE);
    }
}

static int check_room(struct rerun *r, void (*cb)(void *data, const struct storage_report *report))
{
    const struct storage_question question = {STORAGE_FOR_RERUN, r->channel, .cb = cb, .data = r};
    r->room_checked_ns = env_now_ns(r->task->node->env);
    return storage_measure(r->task->node, &question, &r->measurement);
}

/* The next holder's session has the other origin, which divides the stream. */
static void end_if_room_changed(void *data, const struct storage_report *report)
{
    struct rerun *r = data;
    const int64_t room = storage_room(report).bytes;
    if (r->lacks_room ? room > RESUME_BYTES && !report->is_incomplete : room <= 0) {
        fiber_signal_raise(&r->ended);
    }
}

static void watch_room(struct rerun *r)
{
    if (r->lacks_room && r->outlet->is_accepted && !r->has_reported) {
        r->has_reported = true;
        refusal_store(r->task->node, r->channel, NO_ROOM);
    }
    if (r->playout.is_recorded && r->measurement == NULL &&
        env_now_ns(r->task->node->env) - r->room_checked_ns > ROOM_CHECK_NS) {
        (void)check_room(r, end_if_room_changed);
    }
}

/* The rerun may be gone when this returns. */
static void on_tick(struct env_timer *timer)
{
    struct rerun *r = timer->data;
    int state = playout_advance(&r->playout);
    int rc = state < 0 ? state : deliver(r);
    if (rc != 0 || r->outlet == NULL) {
        r->has_failed = true;
        r->error = rc;
        fiber_signal_raise(&r->ended);
        return;
    }
    struct session *session = r->outlet->base.session;
    report_losses(r);
    if (state == PLAYOUT_RUNS) {
        watch_room(r);
        env_timer_start_aligned(timer, session_is_patient(session) ? PATIENT_TICK_US : TICK_US,
                                on_tick);
        return;
    }
    if (state == PLAYOUT_ENDED) {
        session_unpublish(session);
    }
    fiber_signal_raise(&r->ended);
}

void rerun_task_notify(struct reruns *r, const char *channel)
{
    struct rerun *running = MAP_GET(&r->running, channel, struct rerun, channel);
    if (running != NULL) {
        running->playout.is_outdated = true;
    }
}

/* --- The task --- */

static bool is_wanted(const struct task *t)
{
    const struct reruns *all = t->owner;
    struct account_channel account;
    struct programme p;
    if (t->stored.exists) {
        return true;
    }
    return views_support(t->node->views, VIEW_LIFECYCLE, t->channel, task_level(TASK_RERUN)) &&
           accounts_may_stream(t->node->views, t->channel, &account) == 0 &&
           playout_upcoming(t->node, all->zones, t->channel, &p) == 0 && p.n_items > 0;
}

/* On a full disk, the claims of refused tries would take the space of deletions. */
static bool must_wait(const struct task *t)
{
    return on_air_rerun(t) || log_allowance_is_spent();
}

static void take_first_report(void *data, const struct storage_report *report)
{
    struct rerun *r = data;
    r->lacks_room = storage_room(report).bytes <= 0;
    if (r->lacks_room) {
        log_warn("rerun_not_recorded", "channel=%s", r->channel);
    }
    fiber_signal_raise(&r->measured);
}

/* Sets `lacks_room`. A rerun whose room can't be measured is recorded. */
static int measure_room(struct rerun *r)
{
    struct programme p;
    if (playout_upcoming(r->task->node, r->playout.zones, r->channel, &p) != 0 || !p.is_recorded ||
        check_room(r, take_first_report) != 0) {
        return 0;
    }
    return fiber_signal_await(&r->measured, "storage");
}

static int pause_after_failure(struct rerun *r, int error)
{
    if (error != 0) {
        log_warn("rerun_failed", "channel=%s error=\"%s\"", r->channel, error_name(error));
    }
    disconnect(r);
    return fiber_sleep(PAUSE_US);
}

static int play(struct rerun *r)
{
    int rc = measure_room(r);
    if (rc != 0) {
        return rc;
    }
    rc = playout_open(&r->playout);
    if (rc == 0) {
        rc = publish(r);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : pause_after_failure(r, rc);
    }
    env_timer_start(&r->timer, 0, on_tick);
    rc = fiber_signal_await(&r->ended, "programme");
    if (rc != 0) {
        return rc;
    }
    return r->has_failed ? pause_after_failure(r, r->error) : 0;
}

static int run(struct task *t)
{
    struct reruns *all = t->owner;
    struct rerun r = {.task = t};
    if (env_timer_init(t->node->env, &r.timer) != 0) {
        return WEIR_ENOMEM;
    }
    r.timer.data = &r;
    memcpy(r.channel, t->channel, sizeof(r.channel));
    r.playout = (struct playout){.node = t->node, .zones = all->zones, .channel = r.channel};
    map_add(&all->running, &r.link, map_hash_text(r.channel));

    const int rc = play(&r);

    map_remove(&all->running, &r.link);
    env_timer_close(&r.timer);
    disconnect(&r);
    return rc;
}

const struct task_work rerun_work = {.kind = TASK_RERUN,
                                     .order = TASK_BY_SLOTS,
                                     .running_max = RUNNING_MAX,
                                     .writes_outside = true,
                                     .load = rerun_agendas_load,
                                     .wanted = is_wanted,
                                     .must_wait = must_wait,
                                     .run = run};
