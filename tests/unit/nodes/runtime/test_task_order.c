/* Accounts share the two places of a queue. The test ends each run. */
#include "../two_nodes.h"

#include <string.h>

#include "base/env_ops.h"
#include "base/fiber/signal.h"
#include "nodes/runtime/task_priv.h"
#include "proto/messages.h"
#include "views/accounts/standing.h"

#define KIND    TASK_BRIDGE
#define HOUR_NS (UINT64_C(3600) * 1000000000)

enum id { ANN = 1, ANN_AGAIN, ANN_OTHER, BOB, EVE, IDS };
static const char *const channels[IDS] = {"", "ann1", "ann1", "ann2", "bob1", "eve1"};
static const char *const owners[IDS] = {"", "ann", "ann", "ann", "bob", "eve"};

static struct task_work work;
static struct task_queue *queue;
static struct task *running[IDS];
static struct fiber_signal told[IDS];
static bool wanted[IDS], checked[IDS];
static struct env_ops ops;
static uint64_t (*real_now_ns)(struct env *env);
static uint64_t skipped_ns;

static uint64_t now_ns(struct env *env)
{
    return real_now_ns(env) + skipped_ns;
}

static bool is_wanted(const struct task *t)
{
    checked[t->id] = true;
    return wanted[t->id];
}

/* A run that is told to end yields if its task is still wanted. */
static int run_until_told(struct task *t)
{
    assert_int_equal(t->stored.failures, 0);
    running[t->id] = t->progress = t;
    const int rc = fiber_signal_await(&told[t->id], "test");
    running[t->id] = NULL;
    return rc == 0 && wanted[t->id] ? task_yield(t) : rc;
}

static void open_queue(enum task_order order)
{
    two_nodes_open(VIEW_RULES_14);
    ops = *nodes[0].env->ops;
    real_now_ns = ops.now_ns;
    ops.now_ns = now_ns;
    nodes[0].env->ops = &ops;
    for (enum id id = ANN; id < IDS; id++) {
        Weir__UserCreate user = WEIR__USER_CREATE__INIT;
        Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
        user.name = user.display_name = channel.owner = message_text(owners[id]);
        channel.name = message_text(channels[id]);
        (void)two_nodes_submit(VIEW_ACCOUNTS, user.name, &user.base);
        (void)two_nodes_submit(VIEW_ACCOUNTS, channel.name, &channel.base);
    }
    work = (struct task_work){KIND, order, .running_max = 2, .wanted = is_wanted,
                              .run = run_until_told};
    assert_int_equal(task_queue_new(&nodes[0], &work, NULL, &queue, NULL), 0);
}

static int teardown(void **state)
{
    bool is_freed = false;
    (void)state;
    task_queue_free(queue, set_flag, &is_freed);
    RUN_UNTIL(is_freed);
    two_nodes_close();
    return 0;
}

static void offer(enum id id)
{
    wanted[id] = true;
    checked[id] = false;
    assert_int_equal(task_offer(queue, channels[id], id), 0);
    RUN_UNTIL(checked[id]);
}

static void run(enum id id)
{
    offer(id);
    RUN_UNTIL(running[id] != NULL);
}

static void finish(enum id id)
{
    RUN_UNTIL(running[id] != NULL);
    wanted[id] = false;
    fiber_signal_raise(&told[id]);
}

static void one_account__leaves_a_place_to_others(void **state)
{
    (void)state;
    open_queue(TASK_BY_TIME);
    run(ANN);
    offer(ANN_OTHER);
    run(BOB);
    assert_null(running[ANN_OTHER]);
    finish(ANN);
    finish(ANN_OTHER);
}

static void account_with_the_least_time__is_next_and_the_others_finish(void **state)
{
    (void)state;
    open_queue(TASK_BY_TIME);
    run(ANN);
    run(BOB);
    offer(ANN_OTHER);
    assert_false(task_delays_others(running[BOB]));
    offer(EVE);
    RUN_UNTIL(task_delays_others(running[ANN]));
    fiber_signal_raise(&told[ANN]);
    assert_false(task_delays_others(running[BOB]));
    finish(EVE);
    finish(ANN_OTHER);
    finish(ANN);
}

static void task__yields_to_another_channel_without_a_failure(void **state)
{
    (void)state;
    open_queue(TASK_BY_TIME);
    run(ANN);
    skipped_ns += HOUR_NS;
    offer(ANN_AGAIN);
    assert_false(task_delays_others(running[ANN]));
    offer(ANN_OTHER);
    assert_true(task_delays_others(running[ANN]));
    fiber_signal_raise(&told[ANN]);
    finish(ANN_OTHER);
    finish(ANN_AGAIN);
    finish(ANN);
}

static void last_place__goes_round_while_older_tasks_run_on(void **state)
{
    (void)state;
    open_queue(TASK_BY_TIME);
    work.last_place_turn_ms = HOUR_NS / 1000000;
    run(ANN);
    run(BOB);
    const int64_t epoch = running[ANN]->epoch;
    offer(EVE);
    assert_false(task_order_ends_turn(running[BOB]));
    skipped_ns += HOUR_NS;
    assert_false(task_order_ends_turn(running[ANN]));
    finish(EVE);
    finish(BOB);
    assert_int_equal(running[ANN]->epoch, epoch);
}

static void suspend(bool of_channel, bool on)
{
    Weir__Suspension m = WEIR__SUSPENSION__INIT;
    m.name = message_text(of_channel ? channels[ANN] : owners[ANN]);
    m.of_channel = of_channel;
    m.on = on;
    assert_int_equal(two_nodes_submit(VIEW_ACCOUNTS, m.name, &m.base), VERDICT_OK);
}

static void suspension__pauses_running_and_waiting_tasks(void **state)
{
    (void)state;
    open_queue(TASK_BY_TIME);
    for (int of_channel = 0; of_channel <= 1; of_channel++) {
        run(ANN);
        offer(ANN_AGAIN);
        suspend(of_channel, true);
        RUN_UNTIL(queue->n_running == 0 && list_empty(&queue->ready));
        offer(ANN);
        assert_int_equal(queue->n_running, 0);
        suspend(of_channel, false);
        RUN_UNTIL(running[ANN] != NULL || running[ANN_AGAIN] != NULL);
        bool is_first = running[ANN] != NULL;
        finish(is_first ? ANN : ANN_AGAIN);
        finish(is_first ? ANN_AGAIN : ANN);
    }
}

static void slot__goes_to_another_account_and_comes_back(void **state)
{
    (void)state;
    open_queue(TASK_BY_SLOTS);
    run(ANN);
    run(ANN_OTHER);
    run(BOB);
    assert_non_null(running[ANN]);
    assert_null(running[ANN_OTHER]);
    RUN_UNTIL(!list_empty(&queue->ready));
    offer(EVE);
    finish(BOB);
    finish(EVE);
    finish(ANN_OTHER);
}

static bool is_oldest(const struct task *t)
{
    return t->id == ANN;
}

static void idle_task__loses_its_slot_before_a_newer_one(void **state)
{
    (void)state;
    open_queue(TASK_BY_SLOTS);
    work.is_idle = is_oldest;
    run(ANN);
    run(ANN_OTHER);
    run(BOB);
    assert_null(running[ANN]);
    assert_non_null(running[ANN_OTHER]);
}

static bool is_of_bob(const struct task *t)
{
    return t->id == BOB;
}

static void new_task__displaces_nothing_while_it_is_idle(void **state)
{
    (void)state;
    open_queue(TASK_BY_SLOTS);
    work.is_idle = is_of_bob;
    run(ANN);
    run(ANN_OTHER);
    run(BOB);
    assert_non_null(running[ANN_OTHER]);
    work.is_idle = NULL;
    RUN_UNTIL(running[ANN_OTHER] == NULL);
}

#define TEST(name) cmocka_unit_test_teardown(name, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_account__leaves_a_place_to_others),
        TEST(account_with_the_least_time__is_next_and_the_others_finish),
        TEST(task__yields_to_another_channel_without_a_failure),
        TEST(last_place__goes_round_while_older_tasks_run_on),
        TEST(suspension__pauses_running_and_waiting_tasks),
        TEST(slot__goes_to_another_account_and_comes_back),
        TEST(idle_task__loses_its_slot_before_a_newer_one),
        TEST(new_task__displaces_nothing_while_it_is_idle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
