/* The timers of a loop that has not run for a while. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <uv.h>

#include <cmocka.h>

#include "base/env_uv.h"

static uv_loop_t loop;
static struct env *env;

static int setup(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    return env_uv_new(&loop, &env, NULL);
}

static int teardown(void **state)
{
    (void)state;
    env_uv_free(env);
    return uv_loop_close(&loop);
}

/* A request with two timeouts, whose response arrives while the loop stalls. */
struct stalled_request {
    struct env_timer first, second;
    struct env_post stall, response;
    char order[4];
    unsigned n_events;
};

static void note_event(struct stalled_request *r, char letter)
{
    r->order[r->n_events++] = letter;
}

static void on_response(struct env_post *post)
{
    note_event(post->data, 'r');
}

static void on_timeout(struct env_timer *timer)
{
    struct stalled_request *r = timer->data;
    note_event(r, timer == &r->first ? '1' : '2');
}

/* It is called by the poll, so that the timers are next. */
static void on_stall(struct env_post *post)
{
    struct stalled_request *r = post->data;
    env_timer_start(&r->first, 1000, on_timeout);
    env_timer_start(&r->second, 190000, on_timeout);
    env_post(env, &r->response, on_response);
    uv_sleep(200);
}

static void timer__waits_for_the_input_that_arrived_during_a_stall(void **state)
{
    (void)state;
    struct stalled_request r = {.order = ""};
    r.stall.data = r.first.data = r.second.data = r.response.data = &r;
    assert_int_equal(env_timer_init(env, &r.first), 0);
    assert_int_equal(env_timer_init(env, &r.second), 0);
    env_post(env, &r.stall, on_stall);
    while (r.n_events < 3) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    env_timer_close(&r.first);
    env_timer_close(&r.second);
    assert_string_equal(r.order, "r12");
}

static void note_timer(struct env_timer *timer)
{
    *(bool *)timer->data = true;
}

static void timer__runs_although_each_turn_stalls(void **state)
{
    (void)state;
    bool has_run = false;
    struct env_timer timer = {.data = &has_run};
    assert_int_equal(env_timer_init(env, &timer), 0);
    env_timer_start(&timer, 1000, note_timer);
    for (unsigned turn = 0; turn < 2; turn++) {
        uv_sleep(100);
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    env_timer_close(&timer);
    assert_true(has_run);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(timer__waits_for_the_input_that_arrived_during_a_stall),
        TEST(timer__runs_although_each_turn_stalls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
