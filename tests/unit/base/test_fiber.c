#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "base/env_uv.h"
#include "base/fiber/context.h"
#include "base/fiber/fiber.h"
#include "base/fiber/routine.h"
#include "base/fiber/sanitizers.h"
#include "base/fiber/signal.h"
#include "base/state/transitions.h"

#define HOUR_US 3600000000

static uv_loop_t loop;
static struct env *env;
static char trace[16];

static void note(char letter)
{
    trace[strlen(trace)] = letter;
}

static int open_loop(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    return env_uv_new(&loop, &env, NULL);
}

static int close_loop(void **state)
{
    (void)state;
    env_uv_free(env);
    return uv_loop_close(&loop);
}

static int setup(void **state)
{
    (void)state;
    memset(trace, 0, sizeof(trace));
    return 0;
}

/* --- Waiting --- */

static void await_two(void *ret_fiber)
{
    struct fiber *self = fiber_current();
    *(struct fiber **)ret_fiber = self;
    assert_int_equal(fiber_begin_operation(self), 0);
    assert_int_equal(fiber_begin_operation(self), 0);
    note('a');
    fiber_await("two");
    note('b');
}

static void await__ends_with_the_last_operation(void **state)
{
    struct fiber *fiber = NULL;
    (void)state;
    assert_int_equal(fiber_start(env, await_two, &fiber), 0);
    assert_null(fiber_current());
    assert_string_equal(fiber_waits_for(fiber), "two");
    fiber_end_operation(fiber);
    assert_string_equal(trace, "a");
    fiber_end_operation(fiber);
    assert_string_equal(trace, "ab");
}

static void resume_other(void *other)
{
    struct fiber *self = fiber_current();
    assert_int_equal(fiber_begin_operation(self), 0);
    fiber_forbid_waits();
    fiber_end_operation(other);
    fiber_end_operation(other);
    fiber_allow_waits();
    assert_ptr_equal(fiber_current(), self);
    fiber_end_operation(self); /* a callback that comes at once */
    fiber_await("nothing");
    note('c');
}

static void fiber__resumes_another_one_and_continues(void **state)
{
    struct fiber *other = NULL;
    (void)state;
    assert_int_equal(fiber_start(env, await_two, &other), 0);
    assert_int_equal(fiber_start(env, resume_other, other), 0);
    assert_string_equal(trace, "abc");
}

struct sleeper {
    struct fiber *fiber;
    int rc;
    bool has_returned;
};

static void sleep_long(void *data)
{
    struct sleeper *s = data;
    s->fiber = fiber_current();
    s->rc = fiber_sleep(HOUR_US);
    s->has_returned = true;
}

static void sleep__ends_in_a_later_turn_when_woken(void **state)
{
    struct sleeper s = {0};
    (void)state;
    assert_int_equal(fiber_start(env, sleep_long, &s), 0);
    fiber_wake(s.fiber);
    assert_false(s.has_returned);
    while (!s.has_returned) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(s.rc, 0);
}

static void sleep__ends_at_once_when_cancelled(void **state)
{
    struct sleeper s = {0};
    (void)state;
    assert_int_equal(fiber_start(env, sleep_long, &s), 0);
    fiber_cancel(s.fiber);
    assert_true(s.has_returned);
    assert_int_equal(s.rc, WEIR_ECLOSED);
}

static void give_up(void *fiber)
{
    note('i');
    fiber_end_operation(fiber);
}

static void await_interruptibly(void *ret_fiber)
{
    struct fiber *self = fiber_current();
    *(struct fiber **)ret_fiber = self;
    assert_int_equal(fiber_begin_operation(self), 0);
    fiber_await_interruptibly("call", give_up, self);
    assert_int_equal(fiber_begin_operation(self), WEIR_ECLOSED);
    assert_int_equal(fiber_sleep(HOUR_US), WEIR_ECLOSED);
    note('r');
}

static void cancel__interrupts_the_wait_and_refuses_further_ones(void **state)
{
    struct fiber *fiber = NULL;
    (void)state;
    assert_int_equal(fiber_start(env, await_interruptibly, &fiber), 0);
    fiber_cancel(fiber);
    assert_string_equal(trace, "ir");
}

static void await_one(void *ret_fiber)
{
    *(struct fiber **)ret_fiber = fiber_current();
    assert_int_equal(fiber_begin_operation(fiber_current()), 0);
    fiber_await("one");
}

static void start__is_refused_at_the_limit(void **state)
{
    static struct fiber *fibers[FIBERS_MAX];
    (void)state;
    for (unsigned i = 0; i < FIBERS_MAX; i++) {
        assert_int_equal(fiber_start(env, await_one, &fibers[i]), 0);
    }
    assert_int_equal(fiber_start(env, await_one, NULL), WEIR_EBUSY);
    fiber_end_operation(fibers[0]);
    assert_int_equal(fiber_start(env, await_one, &fibers[0]), 0);
    for (unsigned i = 0; i < FIBERS_MAX; i++) {
        fiber_end_operation(fibers[i]);
    }
}

/* --- Signals and routines --- */

static void note_signals(void *signal)
{
    while (fiber_signal_await(signal, "signal") == 0) {
        note('s');
    }
    note('r');
}

static void signal__is_kept_until_it_is_awaited(void **state)
{
    struct fiber_signal signal = {0};
    (void)state;
    fiber_signal_raise(&signal);
    fiber_signal_raise(&signal);
    assert_int_equal(fiber_start(env, note_signals, &signal), 0);
    assert_string_equal(trace, "s");
    fiber_signal_raise(&signal);
    fiber_cancel(signal.waiter);
    fiber_signal_raise(&signal);
    assert_string_equal(trace, "ssr");
}

static void run_one_operation(void *data)
{
    struct fiber *self = NULL;
    (void)data;
    note('a');
    await_one(&self);
    note('b');
}

static void note_closed(void *data)
{
    (void)data;
    note('c');
}

static int count_routine(void *n, const struct routine *routine)
{
    assert_string_equal(routine->name, "test");
    ++*(unsigned *)n;
    return 0;
}

static unsigned count_routines(void)
{
    unsigned n = 0;
    assert_int_equal(routines_each(env, count_routine, &n), 0);
    return n;
}

static void begin_run(struct routine *routine)
{
    assert_int_equal(routine_init(env, routine, "test", run_one_operation, NULL), 0);
    routine_start(routine, 0);
    while (routine->fiber == NULL) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(count_routines(), 1);
}

static void routine__started_during_a_run_runs_once_more(void **state)
{
    struct routine routine;
    (void)state;
    begin_run(&routine);
    for (unsigned i = 0; i < 2; i++) {
        routine_start(&routine, 0);
        while (!routine.is_due_again) {
            (void)uv_run(&loop, UV_RUN_NOWAIT);
        }
    }
    fiber_end_operation(routine.fiber);
    while (routine.fiber == NULL) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    fiber_end_operation(routine.fiber);
    assert_false(routine.is_due_again);
    assert_int_equal(count_routines(), 0);
    routine_close(&routine, note_closed, NULL);
    assert_string_equal(trace, "ababc");
}

static void routine__is_closed_when_its_operation_has_ended(void **state)
{
    struct routine routine;
    (void)state;
    begin_run(&routine);
    routine_close(&routine, note_closed, NULL);
    assert_string_equal(trace, "a");
    fiber_end_operation(routine.fiber);
    assert_string_equal(trace, "abc");
}

static void routine__that_is_closed_before_its_time_does_not_run(void **state)
{
    struct routine routine;
    (void)state;
    assert_int_equal(routine_init(env, &routine, "test", run_one_operation, NULL), 0);
    routine_start(&routine, 0);
    routine_close(&routine, NULL, NULL);
    routine_start(&routine, 0);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    assert_string_equal(trace, "");
}

/* --- Guards --- */

/* True if the function ends its process. */
static bool dies(void (*run)(void *data))
{
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        (void)signal(SIGSEGV, SIG_DFL); /* cmocka would catch it */
        (void)close(STDERR_FILENO);
        _exit(fiber_start(env, run, NULL));
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    return status != 0;
}

static void read_lowest_byte(void *data)
{
    (void)data;
    const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    const uintptr_t top = ((uintptr_t)__builtin_frame_address(0) + page - 1) / page * page;
    (void)*(volatile const char *)(top - CONTEXT_STACK_BYTES);
}

static void read_below_the_stack(void *data)
{
    (void)data;
    (void)*(volatile const char *)((uintptr_t)__builtin_frame_address(0) - CONTEXT_STACK_BYTES);
}

static void stack__ends_in_a_guard(void **state)
{
    (void)state;
    assert_false(dies(read_lowest_byte));
    assert_true(dies(read_below_the_stack));
}

static void wait_while_forbidden(void *data)
{
    (void)data;
    fiber_forbid_waits();
    fiber_await("nothing");
}

static void forbidden_wait__fails_an_assertion(void **state)
{
    (void)state;
    assert_true(dies(wait_while_forbidden));
}

static void use_loan_after_wait(void *data)
{
    static const char thing = 'x';
    (void)data;
    volatile const char *lent = fiber_lend(&thing, sizeof(thing));
    fiber_await("nothing");
    (void)*lent;
}

static void loan__is_poisoned_by_a_wait_with_asan(void **state)
{
    (void)state;
    assert_int_equal(dies(use_loan_after_wait), FIBER_HAS_ASAN);
}

enum door { SHUT, OPEN };
static const struct state_row doors[] = {[SHUT] = {"shut", STATE(OPEN)}, [OPEN] = {"open", 0}};

static void open_door(void *data)
{
    enum door door = SHUT;
    (void)data;
    STATE_CHANGE(doors, door, OPEN);
    assert_int_equal(door, OPEN);
}

static void shut_door(void *data)
{
    enum door door = OPEN;
    (void)data;
    STATE_CHANGE(doors, door, SHUT);
}

static void undeclared_transition__fails_an_assertion(void **state)
{
    (void)state;
    assert_false(dies(open_door));
    assert_true(dies(shut_door));
}

int main(void)
{
#define T(test) cmocka_unit_test_setup(test, setup)
    const struct CMUnitTest tests[] = {
        T(await__ends_with_the_last_operation),
        T(fiber__resumes_another_one_and_continues),
        T(sleep__ends_in_a_later_turn_when_woken),
        T(sleep__ends_at_once_when_cancelled),
        T(signal__is_kept_until_it_is_awaited),
        T(routine__started_during_a_run_runs_once_more),
        T(routine__is_closed_when_its_operation_has_ended),
        T(routine__that_is_closed_before_its_time_does_not_run),
        T(undeclared_transition__fails_an_assertion),
        T(cancel__interrupts_the_wait_and_refuses_further_ones),
        T(start__is_refused_at_the_limit),
        T(stack__ends_in_a_guard),
        T(forbidden_wait__fails_an_assertion),
        T(loan__is_poisoned_by_a_wait_with_asan),
    };
    return cmocka_run_group_tests(tests, open_loop, close_loop);
}
