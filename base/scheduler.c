#include "base/scheduler.h"

#include <assert.h>

#include "base/env_ops.h"

static void run_turn(struct env_timer *timer);

static struct scheduler *scheduler_of(const struct work *work)
{
    return &work->delay.env->scheduler;
}

static void plan_turn(struct scheduler *s)
{
    if (s->planned || list_empty(&s->queue)) {
        return;
    }
    uint64_t now_ns = env_now_ns(s->timer.env);
    uint64_t rest_ns = s->rest_end_ns > now_ns ? s->rest_end_ns - now_ns : 0;
    s->planned = true;
    env_timer_start(&s->timer, rest_ns / 1000, run_turn);
}

static void release(struct scheduler *s)
{
    assert(s->n_users > 0);
    if (--s->n_users == 0) {
        assert(list_empty(&s->queue));
        env_timer_close(&s->timer);
    }
}

static void run_turn(struct env_timer *timer)
{
    struct scheduler *s = timer->data;
    uint64_t begin_ns = env_now_ns(timer->env), now_ns = begin_ns;
    s->n_users++; /* a slice may close the last work */
    s->turn_end_ns = begin_ns + SCHEDULER_TURN_NS;
    while (now_ns < s->turn_end_ns && !list_empty(&s->queue)) {
        struct work *work = list_entry(list_pop(&s->queue), struct work, link);
        work->cb(work);
        now_ns = env_now_ns(timer->env);
    }
    s->rest_end_ns = now_ns + SCHEDULER_REST * (now_ns - begin_ns);
    s->planned = false;
    plan_turn(s);
    release(s);
}

static void enqueue(struct env_timer *delay)
{
    struct work *work = container_of(delay, struct work, delay);
    struct scheduler *s = scheduler_of(work);
    list_push_back(&s->queue, &work->link);
    plan_turn(s);
}

int work_init(struct env *env, struct work *work)
{
    struct scheduler *s = &env->scheduler;
    if (s->n_users == 0) {
        *s = (struct scheduler){.timer.data = s, .rest_end_ns = s->rest_end_ns};
        list_init(&s->queue);
        if (env_timer_init(env, &s->timer) != 0) {
            return WEIR_ENOMEM;
        }
    }
    s->n_users++;
    list_init(&work->link);
    int rc = env_timer_init(env, &work->delay);
    if (rc != 0) {
        release(s);
    }
    return rc;
}

void work_start(struct work *work, uint64_t delay_us, work_cb cb)
{
    work->cb = cb;
    if (delay_us == 0 && !list_empty(&work->link)) {
        return; /* it keeps its place, or frequent starts would starve it */
    }
    work_stop(work);
    if (delay_us == 0) {
        enqueue(&work->delay);
    } else {
        env_timer_start(&work->delay, delay_us, enqueue);
    }
}

void work_stop(struct work *work)
{
    env_timer_stop(&work->delay);
    list_remove(&work->link);
}

void work_close(struct work *work)
{
    if (work->delay.env == NULL) {
        return;
    }
    struct scheduler *s = scheduler_of(work);
    list_remove(&work->link);
    env_timer_close(&work->delay);
    release(s);
}

bool work_has_time(const struct work *work)
{
    return env_now_ns(work->delay.env) < scheduler_of(work)->turn_end_ns;
}
