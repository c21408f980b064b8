/* Commits of clients before KIP-890 while their coordinator or their connection changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/broker/transactions/moves.h"
#include "producer.h"

static uint32_t next_node(void)
{
    return coordinator()->self->id % STAGE_NODES + 1;
}

static void start_move(uint32_t node_id)
{
    reconcile_hand_over(part_replica(stage_coordinator(me.id)), node_id);
}

static void move_to(uint32_t node_id)
{
    start_move(node_id);
    RUN_UNTIL(coordinator()->self->id == node_id);
    stage_run_ms(100);
}

static void begin(void)
{
    me.is_modern = false;
    OK(add(0));
}

static void on_answer(struct txn_request *request, int status)
{
    *(int *)request->data = status;
}

/* One attempt, as KafkaJS makes it. */
static int send_to(struct broker *b, enum txn_verb verb)
{
    int status = WAITING;
    const struct txn_partition group = txn_partition_of_group(b, me.group);
    const struct txn_command command = {.verb = verb,
                                        .producer = me.producer,
                                        .connected_ns = me.connected_ns,
                                        .partitions = &group,
                                        .n_partitions = 1};
    struct txn_submission s = {.request = {.data = &status, .command = command}};
    int rv = txn_submit_across_moves(b, me.id, &s, on_answer);
    RUN_UNTIL(rv != 0 || status != WAITING);
    return rv != 0 ? rv : status;
}

static void pool__may_end_on_any_of_its_connections(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 9; i++) {
        me.connected_ns = 3 - i / 3;
        begin();
        me.connected_ns = 1 + i % 3;
        OK(finish(TXN_COMMIT));
    }
}

static void old_connection__commits_after_each_planned_move(void **state)
{
    (void)state;
    me.connected_ns = 1;
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        begin();
        struct broker *former = coordinator();
        move_to(next_node());
        /* The first coordinator returns in the last round. It has seen its transaction's end. */
        OK(send_to(i == 0 ? former : coordinator(), TXN_COMMIT));
    }
}

static void command__succeeds_at_each_step_of_a_move(void **state)
{
    (void)state;
    for (uint64_t step = 0; step < 60; step++) {
        me.connected_ns = 1;
        begin();
        struct broker *former = coordinator();
        uint32_t target = next_node();
        uint64_t until_ns = sim.now_ns + step * 100 * SIM_US;
        start_move(target);
        RUN_UNTIL(sim.now_ns >= until_ns);
        struct broker *next = sim.machines[target].process->shards[former->shard];
        bool is_elected =
            group_is_taking_over(part_replica(part_of(next->coordinator, me.id))->group);
        if (step % 2 == 0) {
            OK(send_to(former, TXN_ADD));
        }
        if (is_elected) {
            me.connected_ns = env_now_ns(next->env);
        }
        OK(send_to(is_elected ? next : former, TXN_COMMIT));
        await_markers();
        assert_int_equal(stored()->phase, TXN_COMMITTED);
    }
}

static void forwarded_command__never_affects_a_later_transaction(void **state)
{
    (void)state;
    begin();
    struct broker *former = coordinator();
    move_to(next_node());
    OK(finish(TXN_ABORT));
    await_markers();
    assert_int_equal(send_to(former, TXN_ADD), WEIR_ENOTLEADER);
    assert_int_equal(stored()->phase, TXN_ABORTED);
    begin();
    assert_int_equal(send_to(former, TXN_ABORT), WEIR_ENOTLEADER);
    OK(finish(TXN_COMMIT));
}

static void delayed_end__is_refused_when_its_coordinator_returns(void **state)
{
    (void)state;
    for (int is_planned = 0; is_planned < 2; is_planned++) {
        me.connected_ns = 1;
        begin();
        uint32_t first = coordinator()->self->id;
        if (is_planned) {
            move_to(next_node());
        } else {
            stage_isolate(first);
        }
        reconnect();
        OK(finish(TXN_COMMIT));
        heal();
        begin();
        move_to(first);
        me.connected_ns = 1;
        assert_int_equal(finish(TXN_COMMIT), TXN_OLD_CONNECTION);
        OK(start(60000));
    }
}

static void on_drained(struct txn_drain *drain)
{
    drain->broker = NULL;
}

static void stopping_node__hands_over_and_still_commits(void **state)
{
    struct txn_drain drain;
    (void)state;
    begin();
    struct broker *b = coordinator();
    assert_false(txn_drain_start(b, &drain, on_drained));
    txn_note_request(b);
    assert_true(txn_drain_start(b, &drain, on_drained));
    RUN_UNTIL(coordinator() != b);
    OK(send_to(b, TXN_COMMIT));
    assert_non_null(drain.broker);
    RUN_UNTIL(drain.broker == NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(pool__may_end_on_any_of_its_connections, next_client),
        cmocka_unit_test_setup(old_connection__commits_after_each_planned_move, next_client),
        cmocka_unit_test_setup(command__succeeds_at_each_step_of_a_move, next_client),
        cmocka_unit_test_setup(forwarded_command__never_affects_a_later_transaction, next_client),
        cmocka_unit_test_setup(delayed_end__is_refused_when_its_coordinator_returns, next_client),
        cmocka_unit_test_setup(stopping_node__hands_over_and_still_commits, next_client),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
