/* The sweep over all reminders. */
#include "nodes/api/schedule/reminders.h"

#include <stdlib.h>
#include <sys/param.h>

#define SLICE_RECORDS 16
#define PAUSE_MAX_MS  600000 /* the wall clock may jump */
#define RETRY_MS      1000
/* After a sweep, in its durations. A site with many events would otherwise sweep all the time. */
#define REST_FACTOR 10
#define REST_MAX_MS 60000

static void run_slice(struct work *work);

static int64_t now_ms(const struct reminders *r)
{
    return env_wall_ms(r->api->node->env);
}

static void await_sweep(struct reminders *r)
{
    int64_t left_ms = MAX(r->due_ms, r->rested_ms) - now_ms(r);
    left_ms = MAX(left_ms, 0);
    left_ms = MIN(left_ms, PAUSE_MAX_MS);
    work_start(&r->sweep, (uint64_t)left_ms * 1000, run_slice);
}

void reminders_sweep_at(struct reminders *r, int64_t due_ms)
{
    if (due_ms >= r->due_ms || r->api->stopping) {
        return;
    }
    r->due_ms = due_ms;
    if (!r->is_sweeping) {
        await_sweep(r);
    }
}

static int visit(void *data, const Weir__PrivateRecord *record)
{
    struct reminders *r = data;
    struct reminder_plan plan;
    char user[NAME_LEN_MAX + 1];
    uint64_t id = event_record_split(record->name, user);
    if (id == 0) {
        return 0;
    }
    reminder_plan(r->api, user, id, &plan);
    if (plan.action != REMINDER_WAIT) {
        return task_offer(r->queue, user, id);
    }
    reminders_sweep_at(r, plan.due_ms);
    return 0;
}

static void visit_next(struct reminders *r, Weir__PrivateRecord__BodyCase kind)
{
    r->kind = kind;
    r->place = (struct private_place){0};
}

static void end_sweep(struct reminders *r)
{
    int64_t rest_ms = (now_ms(r) - r->began_ms) * REST_FACTOR;
    r->is_sweeping = false;
    r->rested_ms = now_ms(r) + MIN(rest_ms, REST_MAX_MS);
    await_sweep(r);
}

/* The second kind finds what was sent for a reminder that is gone. */
static void run_slice(struct work *work)
{
    struct reminders *r = work->data;
    if (!r->is_sweeping) {
        r->is_sweeping = true;
        r->began_ms = now_ms(r);
        r->due_ms = EVENT_NEVER;
        visit_next(r, PRIVATE_BODY(REMINDER));
    }
    int rc = private_slice(r->api->node->views, r->kind, &r->place, SLICE_RECORDS, visit, r);
    if (rc < 0) {
        r->due_ms = now_ms(r) + RETRY_MS;
    }
    if (rc < 0 || (rc == 0 && r->kind == PRIVATE_BODY(REMINDED))) {
        end_sweep(r);
        return;
    }
    if (rc == 0) {
        visit_next(r, PRIVATE_BODY(REMINDED));
    }
    work_start(work, 0, run_slice);
}

static void on_record(void *data, const struct view_event *event)
{
    struct reminders *r = data;
    const Weir__PrivateRecord *record = event->record;
    char user[NAME_LEN_MAX + 1];
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (record->body_case == PRIVATE_BODY(EVENT) || record->body_case == PRIVATE_BODY(HOLIDAYS)) {
        reminders_sweep_at(r, 0);
    } else if (record->body_case == PRIVATE_BODY(REMINDER)) {
        uint64_t id = event_record_split(record->name, user);
        if (id != 0) {
            (void)task_offer(r->queue, user, id);
        }
    }
}

static void on_skipped(void *reminders, enum view_topic topic, uint32_t partition)
{
    (void)topic;
    (void)partition;
    reminders_sweep_at(reminders, 0);
}

int reminders_new(struct api *api, struct reminders **ret_reminders, struct error *err)
{
    struct reminders *r = calloc(1, sizeof(*r));
    if (r == NULL || work_init(api->node->env, &r->sweep) != 0) {
        free(r);
        return error_set(err, WEIR_ENOMEM, "reminders: out of memory");
    }
    *ret_reminders = r;
    r->api = api;
    r->sweep.data = r;
    r->due_ms = EVENT_NEVER;
    r->listener = (struct view_listener){.data = r, .event = on_record, .skipped = on_skipped};
    views_listen(api->node->views, VIEW_PRIVATE, &r->listener);
    reminder_right_serve(api->node);
    return task_queue_new(api->node, &reminder_work, r, &r->queue, err);
}

void reminders_stop(struct reminders *r)
{
    if (r != NULL) {
        views_unlisten(&r->listener);
        work_close(&r->sweep);
        api_stop_queue(r->api, r->queue);
    }
}
