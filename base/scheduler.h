/* Long work on a loop, in slices. All work of a loop shares one budget: slices run in turns of
 * about a millisecond, and together use at most a third of the loop's time. So video and chat never
 * wait for more than one turn, however much work there is. Loop thread. */
#ifndef BASE_SCHEDULER_H
#define BASE_SCHEDULER_H

#include "base/env.h"

#define SCHEDULER_TURN_NS 1000000u
#define SCHEDULER_REST    2 /* pause after a turn, in its durations */

/* Used like a timer. A slice that leaves work starts it again. */
struct work;
typedef void (*work_cb)(struct work *work);
struct work {
    void *data; /* the caller's */
    work_cb cb;
    struct env_timer delay;
    struct list link; /* in the scheduler's queue */
};

/* WEIR_ENOMEM. */
int work_init(struct env *env, struct work *work);
/* Runs one slice after delay_us, once the budget allows it. Starting it again moves it. */
void work_start(struct work *work, uint64_t delay_us, work_cb cb);
void work_stop(struct work *work);
/* The memory may be freed at once, also inside a slice. Safe on zeroed work. */
void work_close(struct work *work);
/* For slices that loop: false once the turn is over. */
bool work_has_time(const struct work *work);

/* Part of each env; it starts zeroed. */
struct scheduler {
    unsigned n_users; /* the rest is valid while there are any */
    struct env_timer timer;
    struct list queue;
    uint64_t turn_end_ns, rest_end_ns;
    bool planned; /* a turn runs, or the timer waits for one */
};

#endif
