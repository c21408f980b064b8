/* The clients' turns, on a real loop. */
#include <pthread.h>
#include <string.h>

#include "../../run_until.h"
#include "base/env_uv.h"
#include "nodes/broker/turns.h"

struct job {
    struct turn turn;
    struct turn_share *share;
    char name;
    bool was_off_loop;
};

static uv_loop_t loop;
static struct env *env;
static pthread_t loop_thread;
static struct turns turns;
static struct turn_share greedy, modest;
static struct job jobs[4];
static char order[16];

static int setup(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    loop_thread = pthread_self();
    turns_init(&turns, env);
    turn_share_init(&greedy, &turns);
    turn_share_init(&modest, &turns);
    memset(order, 0, sizeof(order));
    for (unsigned i = 0; i < 4; i++) {
        jobs[i] = (struct job){.share = i < 3 ? &greedy : &modest, .name = "abcM"[i]};
        turn_init(&jobs[i].turn);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    turns_close(&turns);
    env_uv_free(env);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

static void use_slice(struct turn *turn)
{
    struct job *job = container_of(turn, struct job, turn);
    order[strlen(order)] = job->name;
    for (unsigned steps = 0; turn_has_time(job->share); steps++) {
        assert_true(steps < TURN_SLICE_STEPS);
    }
}

static void shares__take_turns_however_much_work_they_have(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        turn_run(jobs[i].share, &jobs[i].turn, use_slice);
    }
    assert_string_equal(order, "a");
    RUN_UNTIL(strlen(order) == 4);
    assert_string_equal(order, "abMc");
}

/* Posts arrive through the poll, as bytes of sockets do. */
static void on_second_poll(struct env_post *post)
{
    (void)post;
    order[strlen(order)] = '|';
}

static void on_first_poll(struct env_post *post)
{
    for (unsigned i = 0; i < 3; i++) {
        turn_run(&greedy, &jobs[i].turn, use_slice);
    }
    turn_cancel(&jobs[1].turn);
    env_post(env, post, on_second_poll);
}

static void loop__polls_between_two_slices(void **state)
{
    struct env_post post = {0};
    (void)state;
    env_post(env, &post, on_first_poll);
    RUN_UNTIL(strlen(order) == 3);
    assert_string_equal(order, "a|c");
}

static char computed[8];

static void compute(struct turn *turn)
{
    struct job *job = container_of(turn, struct job, turn);
    job->was_off_loop = !pthread_equal(pthread_self(), loop_thread);
    computed[strlen(computed)] = job->name;
}

static void offloaded_work__takes_turns_and_can_be_skipped(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        turn_offload(jobs[i].share, &jobs[i].turn, compute, use_slice);
    }
    turn_skip_offload(&jobs[0].turn); /* it has started */
    turn_skip_offload(&jobs[1].turn);
    RUN_UNTIL(strlen(order) == 4);
    assert_string_equal(computed, "aMc");
    assert_true(jobs[0].was_off_loop);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(shares__take_turns_however_much_work_they_have),
        TEST(loop__polls_between_two_slices),
        TEST(offloaded_work__takes_turns_and_can_be_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
