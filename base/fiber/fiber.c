#include "base/fiber/fiber.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_ops.h"
#include "base/error.h"
#include "base/fiber/context.h"
#include "base/fiber/sanitizers.h"
#include "base/scheduler.h"

enum fiber_state { FIBER_RUNNING, FIBER_WAITING, FIBER_RETURNED };

/* A copy that fiber_lend has made. */
struct loan {
    struct loan *next;
    max_align_t memory[];
};

struct fiber {
    struct env *env;
    void (*run)(void *data);
    void *data;
    enum fiber_state state; /* a fiber also runs while it resumes another one */
    unsigned n_operations, n_bans;
    bool is_cancelled, is_sleeping;
    const char *waits_for;
    void (*interrupt)(void *data); /* of this wait; may be NULL */
    void *interrupt_data;
    struct work sleep;
    struct loan *loans;
    struct context context;
};

static _Thread_local struct fiber *current;
static _Thread_local unsigned n_fibers;

struct fiber *fiber_current(void)
{
    return current;
}

/* --- Guards --- */

void fiber_forbid_waits(void)
{
    if (current != NULL) {
        current->n_bans++;
    }
}

void fiber_allow_waits(void)
{
    if (current != NULL) {
        assert(current->n_bans > 0);
        current->n_bans--;
    }
}

const void *fiber_lend(const void *thing, size_t size)
{
    if (!FIBER_HAS_ASAN || current == NULL || thing == NULL) {
        return thing;
    }
    struct loan *loan = malloc(sizeof(*loan) + size);
    if (loan == NULL) {
        return thing;
    }
    loan->next = current->loans;
    current->loans = loan;
    return memcpy(loan->memory, thing, size);
}

static void end_loans(struct fiber *f)
{
    while (f->loans != NULL) {
        struct loan *loan = f->loans;
        f->loans = loan->next;
        free(loan);
    }
}

/* --- Running --- */

static void run_on_own_stack(struct context *context)
{
    struct fiber *f = container_of(context, struct fiber, context);
    f->run(f->data);
    assert(f->n_operations == 0);
    f->state = FIBER_RETURNED;
}

static void resume(struct fiber *f)
{
    struct fiber *resumer = current;
    f->state = FIBER_RUNNING;
    current = f;
    context_enter(&f->context);
    current = resumer;
    if (f->state == FIBER_RETURNED) {
        end_loans(f);
        work_close(&f->sleep);
        context_close(&f->context);
        free(f);
        n_fibers--;
    }
}

int fiber_start(struct env *env, void (*run)(void *data), void *data)
{
    if (n_fibers == FIBERS_MAX) {
        return WEIR_EBUSY;
    }
    struct fiber *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    const int rc = context_open(&f->context, run_on_own_stack);
    if (rc != 0) {
        free(f);
        return rc;
    }
    f->env = env;
    f->run = run;
    f->data = data;
    f->sleep.data = f;
    n_fibers++;
    resume(f);
    return 0;
}

/* --- Waiting --- */

int fiber_begin_operation(struct fiber *f)
{
    if (f->is_cancelled) {
        return WEIR_ECLOSED;
    }
    f->n_operations++;
    return 0;
}

void fiber_end_operation(struct fiber *f)
{
    assert(f->n_operations > 0);
    if (--f->n_operations == 0 && f->state == FIBER_WAITING) {
        resume(f);
    }
}

/* The guards also act if nothing is left to wait for, so that tests find a misplaced wait. */
bool fiber_await_interruptibly(const char *what, void (*interrupt)(void *data), void *data)
{
    struct fiber *f = current;
    assert(f != NULL && "a callback or a fold can't wait");
    assert(f->n_bans == 0 && "a read transaction must end before a wait");
    end_loans(f);
    if (f->n_operations == 0) {
        return false;
    }
    f->state = FIBER_WAITING;
    f->waits_for = what;
    f->interrupt = interrupt;
    f->interrupt_data = data;
    context_leave(&f->context);
    f->waits_for = NULL;
    f->interrupt = NULL;
    return true;
}

void fiber_await(const char *what)
{
    fiber_await_interruptibly(what, NULL, NULL);
}

const char *fiber_waits_for(const struct fiber *f)
{
    return f->waits_for;
}

static void end_sleep(struct work *work)
{
    struct fiber *f = work->data;
    f->is_sleeping = false;
    fiber_end_operation(f);
}

int fiber_begin_sleep(struct fiber *f, uint64_t us)
{
    assert(!f->is_sleeping);
    const bool has_slept = f->sleep.cb != NULL;
    if (f->is_cancelled) {
        return WEIR_ECLOSED;
    }
    if (!has_slept && work_init(f->env, &f->sleep) != 0) {
        return WEIR_ENOMEM;
    }
    f->n_operations++;
    f->is_sleeping = true;
    work_start(&f->sleep, us, end_sleep);
    return 0;
}

int fiber_sleep(uint64_t us)
{
    struct fiber *f = current;
    assert(f != NULL && "a callback or a fold can't wait");
    const int rc = fiber_begin_sleep(f, us);
    fiber_await(us == 0 ? "turn" : "time");
    return f->is_cancelled ? WEIR_ECLOSED : rc;
}

void fiber_wake(struct fiber *f)
{
    if (f->is_sleeping) {
        work_start(&f->sleep, 0, end_sleep);
    }
}

bool fiber_has_time(void)
{
    assert(current != NULL);
    return env_now_ns(current->env) < current->env->scheduler.turn_end_ns;
}

int fiber_pace(void)
{
    if (!fiber_has_time()) {
        return fiber_sleep(0);
    }
    fiber_await("turn"); /* for its guards */
    return current->is_cancelled ? WEIR_ECLOSED : 0;
}

void fiber_cancel(struct fiber *f)
{
    void (*interrupt)(void *data) = f->interrupt;
    const bool is_sleeping = f->is_sleeping; /* then the fiber outlives the interruption */
    f->is_cancelled = true;
    f->interrupt = NULL;
    if (interrupt != NULL) {
        interrupt(f->interrupt_data);
    }
    if (is_sleeping) {
        work_stop(&f->sleep);
        end_sleep(&f->sleep);
    }
}

bool fiber_is_cancelled(void)
{
    assert(current != NULL);
    return current->is_cancelled;
}

bool fiber_was_cancelled(const struct fiber *f)
{
    return f->is_cancelled;
}
