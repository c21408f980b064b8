/* Claims tasks of the view (views/recording/task.c), renews their leases and reports their ends. */
#include <inttypes.h>
#include <stdio.h>

#include "base/logging.h"
#include "nodes/common/movie.h"
#include "nodes/recordings/recordings_priv.h"
#include "proto/messages.h"

#define LOOK_US     1000000u
#define RANK_US     50000u
#define PROGRESS_NS 900000000ull
#define RENEW_NS    (TASK_LEASE_MS * 1000000ull / 4)

static void on_timer(struct env_timer *timer);

int task_submit(const struct task *t, Weir__TaskStep *step, struct view_submit *submit,
                view_submit_cb cb)
{
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    step->broadcast_id = t->broadcast;
    step->kind = t->work->kind;
    step->epoch = t->epoch;
    step->percent = t->state != NULL && t->work->percent != NULL ? t->work->percent(t) : 0;
    r.channel = message_text(t->channel);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP;
    r.task_step = step;
    return recordings_submit(t->recordings, &r, submit, cb);
}

void task_end(struct task *t, int status)
{
    t->state = NULL;
    t->status = status;
    if (status != WEIR_ECLOSED) {
        log_event(status == 0 ? LOG_INFO : LOG_WARN,
                  t->work->kind == TASK_EXPORT ? "recording_export" : "recording_bucket",
                  "channel=%s broadcast=%016" PRIx64 " error=\"%s\"", t->channel, t->broadcast,
                  status == 0 ? "" : error_name(status));
    }
    if (t->recordings->stopping) {
        recordings_maybe_stopped(t->recordings);
    } else {
        env_timer_start(&t->timer, 0, on_timer);
    }
}

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct task *t = submit->data;
    t->submitting = false;
    if (t->recordings->stopping) {
        recordings_maybe_stopped(t->recordings);
    } else if (status == 0 && t->step == TASK_CLAIM && verdict == VERDICT_OK) {
        t->epoch = submit->offset;
        int rc = t->work->start(t);
        if (rc != 0) {
            task_end(t, rc);
        }
    } else if (status == 0 && t->step != TASK_CLAIM && t->step != TASK_PROGRESS) {
        /* Uploads after the end of a lease may have overtaken an erasure: ask for another one. */
        t->lost = verdict != VERDICT_OK && t->step != TASK_REQUEST && t->work->kind == TASK_BUCKET;
        t->epoch = t->lost ? t->epoch : 0;
        env_timer_start(&t->timer, 0, on_timer);
    }
}

static void report(struct task *t, enum task_step what, const char *error)
{
    Weir__TaskStep step = WEIR__TASK_STEP__INIT;
    step.step = t->step = what;
    step.error = message_text(error);
    t->reported_ns = env_now_ns(t->recordings->node->env);
    t->submitting = task_submit(t, &step, &t->submit, on_folded) == 0;
}

static void report_end(struct task *t)
{
    const char *refusal = t->work->kind == TASK_EXPORT ? movie_refusal(t->status) : NULL;
    if (t->lost || t->status == 0) {
        report(t, t->lost ? TASK_REQUEST : TASK_DONE, "");
    } else {
        report(t, refusal != NULL ? TASK_REFUSED : TASK_FAILED,
               refusal != NULL ? refusal : error_name(t->status));
    }
}

static int choose(void *data, const Weir__Task *task)
{
    struct task *t = data;
    if (task->erases != t->erases || task->due_ms > env_wall_ms(t->recordings->node->env)) {
        return 0;
    }
    (void)snprintf(t->channel, sizeof(t->channel), "%s", task->channel);
    t->broadcast = task->broadcast_id;
    return 1;
}

static bool is_current(const struct task *t)
{
    struct recording r;
    Weir__Task *task = NULL;
    bool current = recording_open(t->recordings->node->views, t->channel, t->broadcast, &r) == 0 &&
                   recording_task(&r, t->work->kind, &task) == 0 && task->epoch == t->epoch &&
                   !task->again;
    recording_close(&r);
    return current;
}

static void on_timer(struct env_timer *timer)
{
    struct task *t = timer->data;
    const struct node *node = t->recordings->node;
    env_timer_start_aligned(timer, LOOK_US, on_timer);
    if (t->state != NULL && !is_current(t)) {
        t->work->abort(t);
    }
    if (t->submitting) {
        return;
    }
    if (t->epoch == 0) {
        if ((t->work->kind == TASK_EXPORT || node->bucket != NULL) && views_current(node->views) &&
            recording_tasks(node->views, t->work->kind, choose, t) == 1) {
            report(t, TASK_CLAIM, "");
        }
    } else if (t->state == NULL) {
        report_end(t);
    } else if (env_now_ns(node->env) - t->reported_ns >=
               (t->work->percent != NULL ? PROGRESS_NS : RENEW_NS)) {
        report(t, TASK_PROGRESS, "");
    }
}

void tasks_wake(struct recordings *r)
{
    for (unsigned i = 0; i < TASK_SLOTS; i++) {
        env_timer_start(&r->tasks[i].timer,
                        r->tasks[i].epoch != 0 ? 0 : recordings_rank(r) * RANK_US, on_timer);
    }
}

int tasks_open(struct recordings *r, struct error *err)
{
    for (unsigned i = 0; i < TASK_SLOTS; i++) {
        struct task *t = &r->tasks[i];
        *t = (struct task){
            .recordings = r, .work = i == 0 ? &export_work : &move_work, .erases = i == 2};
        if (env_timer_init(r->node->env, &t->timer) != 0) {
            return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
        }
        t->timer.data = t->submit.data = t;
    }
    tasks_wake(r);
    return 0;
}

void tasks_close(struct recordings *r)
{
    for (struct task *t = r->tasks; t < r->tasks + TASK_SLOTS; t++) {
        env_timer_close(&t->timer);
        if (t->state != NULL) {
            t->work->abort(t);
        }
    }
}

bool tasks_busy(const struct recordings *r)
{
    bool busy = false;
    for (unsigned i = 0; i < TASK_SLOTS; i++) {
        busy = busy || r->tasks[i].submitting || r->tasks[i].state != NULL;
    }
    return busy;
}
