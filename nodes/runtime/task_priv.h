/* What these files share.
 *
 *   task_queue.c    runs tasks
 *   task_order.c    chooses the next one
 *   task_listing.c  describes them for operators
 *   task_metrics.c  counts them */
#ifndef NODES_RUNTIME_TASK_PRIV_H
#define NODES_RUNTIME_TASK_PRIV_H

#include "base/limits/worker_time.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/task_queue.h"

#define TASK_PHASES (TASK_REPORTING + 1)

struct task_queue {
    struct list link; /* in task_queues */
    const struct node *node;
    const struct task_work *work;
    void *owner;
    struct map tasks;
    struct list ready;
    struct list running; /* from the claim to the report of the end */
    unsigned n_running;
    struct worker_time times; /* of TASK_BY_TIME */
    struct shares slots;      /* of TASK_BY_SLOTS */
    struct view_listener listener, accounts_listener;
    struct homes_listener homes_listener;
    bool served[CONFIG_PARTITIONS_MAX]; /* partitions of the homes, at their last change */
    uint32_t n_partitions;
    struct env_timer timer;
    bool loaded;
    void (*freed)(void *data); /* not NULL: it closes */
    void *freed_data;
};

/* Of all nodes on this thread. */
struct list *task_queues(void);
const char *task_phase_name(enum task_phase phase);
/* It was only offered so far, and there may be nothing to do. */
static inline bool task_is_unchecked(const struct task *t)
{
    return t->phase == TASK_WAITING && t->reason == NULL;
}
/* Since it was last done. */
uint32_t task_failures(const struct task *t);
/* Negative: it is overdue. */
int64_t task_ms_until_due(const struct task *t);
/* Reads a ready task again. False: another node has claimed it, or it must not run. */
bool task_is_still_due(struct task *t);

/* The ready task that gets a free place; NULL: none. */
struct task *task_order_next(struct task_queue *q);
/* False: it must not have a free place now. */
bool task_order_admits(const struct task *t);
/* At the start of a run. False: it gets no slot. */
bool task_order_enter(struct task *t);
void task_order_leave(struct task *t);
/* True: the running task must give up the last place. */
bool task_order_ends_turn(const struct task *t);

enum task_result { RUN_DONE, RUN_FAILED, RUN_REFUSED, RUN_YIELDED, RUN_CANCELLED, RUN_RESULTS };
/* Registers the series of this kind. */
void task_metrics_add_kind(enum task_kind kind);
void task_metrics_count_run(enum task_kind kind, enum task_result result);

#endif
