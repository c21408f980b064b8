/* A function that runs on its own stack, so that it can wait in the middle of its code.
 *
 *     fiber_start -> running -> it returns
 *                     |   ^
 *         fiber_await v   | the last fiber_end_operation
 *                    waiting
 *
 * A fiber begins operations, and awaits them. The callback of each operation ends it, and the last
 * one runs the fiber at once, up to its next wait:
 *
 *     if (fiber_begin_operation(fiber) != 0) { ... }
 *     store_get(store, name, on_got, &got);      on_got calls fiber_end_operation
 *     fiber_await("store");
 *
 * No other code of the loop runs between two waits. At a wait, anything may change.
 *
 * A cancelled fiber is never left behind: its sleep ends, its operations are interrupted if they
 * can be, and new ones are refused with WEIR_ECLOSED. So its function returns and frees what it
 * has. An operation that completes all the same keeps its result. Loop thread. */
#ifndef BASE_FIBER_FIBER_H
#define BASE_FIBER_FIBER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FIBERS_MAX 4096 /* of one thread */

struct env;
struct fiber;

/* Runs `run` up to its first wait. If it has none, the fiber is gone when this returns, and so is
 * whatever `run` has freed. WEIR_EBUSY beyond FIBERS_MAX, or WEIR_ENOMEM: it has not run. */
int fiber_start(struct env *env, void (*run)(void *data), void *data);
/* NULL: the caller runs on its thread's own stack. The pointer is valid until `run` returns. */
struct fiber *fiber_current(void);

/* --- Waiting --- */

/* WEIR_ECLOSED: the fiber is cancelled, and the operation must not start. */
int fiber_begin_operation(struct fiber *fiber);
/* The fiber may have returned when this does. */
void fiber_end_operation(struct fiber *fiber);
/* Returns when all operations of the current fiber have ended. `what` is for people, and static. */
void fiber_await(const char *what);
/* The same, for an operation that can be given up: fiber_cancel calls `interrupt`, which must end
 * it. False: nothing was left to wait for. */
bool fiber_await_interruptibly(const char *what, void (*interrupt)(void *data), void *data);

/* Waits for this time, for the loop's budget (base/scheduler.h), and for all operations.
 * WEIR_ECLOSED: it was cancelled before or meanwhile. WEIR_ENOMEM. */
int fiber_sleep(uint64_t us);
/* The same as an operation, which runs beside others. */
int fiber_begin_sleep(struct fiber *fiber, uint64_t us);
/* Ends a sleep early, in a later turn of the loop. It does nothing to a fiber that is awake. */
void fiber_wake(struct fiber *fiber);

/* For long loops: false outside a turn of the loop's budget, which a sleep begins. */
bool fiber_has_time(void);
/* Waits for the next turn unless the fiber has time. Errors as fiber_sleep. */
int fiber_pace(void);

/* The fiber may have returned when this does. It has, if it only slept or was interrupted, and
 * then waits for nothing else. */
void fiber_cancel(struct fiber *fiber);
/* Of the current fiber. */
bool fiber_is_cancelled(void);
/* Of another one, which may still wait for an operation. */
bool fiber_was_cancelled(const struct fiber *fiber);
/* The `what` of its wait. NULL: it runs. */
const char *fiber_waits_for(const struct fiber *fiber);

/* --- Guards. They do nothing outside a fiber --- */

/* A wait between these two fails an assertion. They nest. */
void fiber_forbid_waits(void);
void fiber_allow_waits(void);
/* Returns `thing`, which must not be used after the current fiber's next wait. With ASan, it
 * returns a copy instead and frees it at that wait, so that a later use is reported. */
const void *fiber_lend(const void *thing, size_t size);

#endif
