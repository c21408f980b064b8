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

static int64_t now_ms(const struct reminders *r)
{
    return env_wall_ms(r->api->node->env);
}

static void plan_sweep(struct reminders *r)
{
    int64_t left_ms = MAX(r->due_ms, r->rested_ms) - now_ms(r);
    left_ms = MAX(left_ms, 0);
    left_ms = MIN(left_ms, PAUSE_MAX_MS);
    routine_start(&r->sweep, (uint64_t)left_ms * 1000);
}

void reminders_sweep_at(struct reminders *r, int64_t due_ms)
{
    if (due_ms >= r->due_ms || r->api->stopping) {
        return;
    }
    r->due_ms = due_ms;
    if (r->sweep.fiber == NULL) {
        plan_sweep(r);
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

static int visit_all(struct reminders *r, Weir__PrivateRecord__BodyCase kind)
{
    struct private_place place = {0};
    for (;;) {
        int rc = fiber_sleep(0);
        if (rc != 0) {
            return rc;
        }
        rc = private_slice(r->api->node->views, kind, &place, SLICE_RECORDS, visit, r);
        if (rc <= 0) {
            return rc;
        }
    }
}

/* The second kind finds what was sent for a reminder that is gone. */
static void sweep(void *reminders)
{
    struct reminders *r = reminders;
    const int64_t began_ms = now_ms(r);
    r->due_ms = EVENT_NEVER;
    if (visit_all(r, PRIVATE_BODY(REMINDER)) != 0 || visit_all(r, PRIVATE_BODY(REMINDED)) != 0) {
        r->due_ms = now_ms(r) + RETRY_MS;
    }
    const int64_t rest_ms = (now_ms(r) - began_ms) * REST_FACTOR;
    r->rested_ms = now_ms(r) + MIN(rest_ms, REST_MAX_MS);
    plan_sweep(r);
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
    if (r == NULL || routine_init(api->node->env, &r->sweep, "reminders", sweep, r) != 0) {
        free(r);
        return error_set(err, WEIR_ENOMEM, "reminders: out of memory");
    }
    *ret_reminders = r;
    r->api = api;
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
        routine_close(&r->sweep, NULL, NULL);
        api_stop_queue(r->api, r->queue);
    }
}
