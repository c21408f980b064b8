/* Shared by task_queue.c, which runs tasks, and task_order.c, which chooses the next one. */
#ifndef NODES_RUNTIME_TASK_PRIV_H
#define NODES_RUNTIME_TASK_PRIV_H

#include "base/limits/worker_time.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/task_queue.h"

struct task_queue {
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

#endif
