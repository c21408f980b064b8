/* Work that a node does in the background, as a function on a fiber. The fiber exists only during
 * a run. Work that only one node of the cluster may do is a task instead.
 *
 *     idle -> routine_start -> due -> running -> idle, or due if it was started meanwhile
 *
 * A run begins in a turn of the loop's budget (base/scheduler.h), and calls fiber_pace in its long
 * loops. Loop thread. */
#ifndef BASE_FIBER_ROUTINE_H
#define BASE_FIBER_ROUTINE_H

#include "base/fiber/fiber.h"
#include "base/scheduler.h"

struct routine {
    const char *name; /* for people; static */
    uint64_t started_ns;
    struct fiber *fiber; /* NULL: it does not run */

    /* Internals */
    struct env *env;
    void (*run)(void *data);
    void *data;
    struct work next_run;
    bool is_due_again, is_closed;
    struct list link; /* among the running ones */
    void (*closed)(void *data);
    void *closed_data;
};

/* WEIR_ENOMEM. */
int routine_init(struct env *env, struct routine *routine, const char *name,
                 void (*run)(void *data), void *data);
/* A run begins after this time, or after the present run if that ends later. Starting it again
 * moves that time. Does nothing after routine_close. */
void routine_start(struct routine *routine, uint64_t delay_us);
/* Takes back routine_start. The present run goes on. */
void routine_stop(struct routine *routine);
/* Cancels the run. `closed` runs when that has returned, now or later, and may free the routine.
 * It may be NULL if all waits of a run can be interrupted, and the caller is not that run. Safe on
 * a zeroed routine. */
void routine_close(struct routine *routine, void (*closed)(void *data), void *data);

/* Those that run now. A non-zero result of `cb` ends the walk, and is returned. */
int routines_each(const struct env *env, int (*cb)(void *data, const struct routine *routine),
                  void *data);

#endif
