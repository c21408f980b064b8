/* How accounts share the places of a queue (enum task_order). */
#include <assert.h>
#include <string.h>

#include "nodes/runtime/task_priv.h"

#define LONG_TURN_NS (UINT64_C(5) * 60 * 1000000000)

static struct task *task_of(struct list *link)
{
    return list_entry(link, struct task, link);
}

static bool have_one_account(const struct task *a, const struct task *b)
{
    return strcmp(a->account.name, b->account.name) == 0;
}

/* Nanoseconds of ended runs, or slots. */
static uint64_t usage_of(const struct task *t, uint64_t now_ns)
{
    struct task_queue *q = t->queue;
    if (q->work->order == TASK_BY_TIME) {
        return worker_time_used_ns(&q->times, t->account.name, now_ns);
    }
    return shares_count(&q->slots, t->account.name);
}

bool task_order_admits(const struct task *t)
{
    if (t->queue->work->order != TASK_BY_TIME) {
        return true;
    }
    LIST_FOREACH(it, &t->queue->running)
    {
        if (have_one_account(task_of(it), t)) {
            return false;
        }
    }
    return true;
}

struct task *task_order_next(struct task_queue *q)
{
    const uint64_t now_ns = env_now_ns(q->node->env);
    struct task *next = NULL;
    uint64_t least = UINT64_MAX;
    LIST_FOREACH(it, &q->ready)
    {
        struct task *t = task_of(it);
        uint64_t usage = task_order_admits(t) ? usage_of(t, now_ns) : UINT64_MAX;
        if (usage == 0) {
            return t;
        }
        if (usage < least) {
            least = usage;
            next = t;
        }
    }
    return next;
}

/* --- Runs --- */

bool task_order_enter(struct task *t)
{
    struct task_queue *q = t->queue;
    t->started_ns = env_now_ns(t->node->env);
    return q->work->order != TASK_BY_SLOTS || shares_take(&q->slots, &t->slot, t->account.name);
}

/* The channels of one account take turns too. */
static void move_channel_back(struct task_queue *q, const char *channel)
{
    struct list own;
    list_init(&own);
    LIST_FOREACH_SAFE(it, next, &q->ready)
    {
        if (strcmp(task_of(it)->channel, channel) == 0) {
            list_remove(it);
            list_push_back(&own, it);
        }
    }
    list_move_all(&q->ready, &own);
}

void task_order_leave(struct task *t)
{
    struct task_queue *q = t->queue;
    share_release(&t->slot);
    if (q->work->order == TASK_BY_TIME) {
        worker_time_charge(&q->times, t->account.name, t->started_ns, env_now_ns(t->node->env));
        move_channel_back(q, t->channel);
    }
}

/* --- Yielding --- */

static bool has_place_soon(struct task_queue *q)
{
    LIST_FOREACH(it, &q->running)
    {
        if (task_of(it)->phase == TASK_REPORTING) {
            return true;
        }
    }
    return q->n_running < q->work->running_max;
}

/* Each switch costs a restart, so accounts with similar times switch only after a long turn. */
static bool precedes(const struct task *waiting, const struct task *t, uint64_t now_ns)
{
    const uint64_t run_ns = now_ns - t->started_ns;
    const bool is_long = run_ns >= LONG_TURN_NS;
    if (have_one_account(waiting, t)) {
        return is_long && strcmp(waiting->channel, t->channel) != 0;
    }
    return task_order_admits(waiting) && !has_place_soon(t->queue) &&
           usage_of(waiting, now_ns) * (is_long ? 1 : 2) < usage_of(t, now_ns) + run_ns;
}

bool task_delays_others(const struct task *t)
{
    const uint64_t now_ns = env_now_ns(t->node->env);
    assert(t->phase == TASK_RUNNING && t->queue->work->order == TASK_BY_TIME);
    LIST_FOREACH(it, &t->queue->ready)
    {
        if (precedes(task_of(it), t, now_ns) && task_is_still_due(task_of(it))) {
            return true;
        }
    }
    return false;
}

bool task_order_ends_turn(const struct task *t)
{
    struct task_queue *q = t->queue;
    const uint64_t turn_ns = q->work->last_place_turn_ms * UINT64_C(1000000);
    return turn_ns > 0 && q->running.prev == &t->link && !has_place_soon(q) &&
           env_now_ns(t->node->env) - t->started_ns >= turn_ns && task_delays_others(t);
}
