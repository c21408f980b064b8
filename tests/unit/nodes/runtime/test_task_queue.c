/* Two nodes run tasks of one kind. The test ends each run. */
#include "../two_nodes.h"

#include <string.h>

#include "base/fiber/signal.h"
#include "nodes/homes/priv.h"
#include "nodes/runtime/task_queue.h"
#include "proto/chat.pb-c.h"

#define KIND TASK_BRIDGE /* it has the shortest lease */
#define IDS  4

static struct task_queue *queues[2];
static struct {
    bool wanted;
    unsigned n_runs, n_checks;
    struct task *running;
    unsigned node;
    int64_t epoch;
    struct fiber_signal told;
    int status;
    void (*errand)(struct task *t); /* what it does when it is told; NULL: it returns */
} items[IDS];

static bool is_wanted(const struct task *t)
{
    items[t->id].n_checks++;
    return items[t->id].wanted;
}

static int run(struct task *t)
{
    assert_null(items[t->id].running);
    items[t->id].running = t;
    items[t->id].n_runs++;
    items[t->id].node = t->node == &nodes[1];
    items[t->id].epoch = t->epoch;
    int rc = 0;
    while ((rc = fiber_signal_await(&items[t->id].told, "test")) == 0 &&
           items[t->id].errand != NULL) {
        items[t->id].errand(t);
        items[t->id].errand = NULL;
    }
    items[t->id].running = NULL;
    return rc != 0 ? rc : items[t->id].status;
}

static void end_run(uint64_t id, int status)
{
    items[id].status = status;
    fiber_signal_raise(&items[id].told);
}

static const struct task_work work = {
    .kind = KIND, .running_max = 1, .unclaimed_ms = 50, .wanted = is_wanted, .run = run};

static void start_queue(unsigned node)
{
    assert_int_equal(task_queue_new(&nodes[node], &work, NULL, &queues[node], NULL), 0);
}

static void stop_queue(unsigned node)
{
    bool freed = false;
    task_queue_free(queues[node], set_flag, &freed);
    queues[node] = NULL;
    RUN_UNTIL(freed);
}

static int setup(void **state)
{
    (void)state;
    memset(items, 0, sizeof(items));
    two_nodes_open(VIEW_RULES_8);
    return 0;
}

static int setup_with_older_nodes(void **state)
{
    (void)state;
    memset(items, 0, sizeof(items));
    two_nodes_open(VIEW_RULES_7);
    return 0;
}

static int setup_with_yields(void **state)
{
    (void)state;
    memset(items, 0, sizeof(items));
    two_nodes_open(VIEW_RULES_14);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    stop_queue(0);
    stop_queue(1);
    two_nodes_close();
    return 0;
}

static void offer(unsigned node, uint64_t id)
{
    items[id].wanted = true;
    assert_int_equal(task_offer(queues[node], "demo", id), 0);
}

static void finish(uint64_t id)
{
    items[id].wanted = false;
    end_run(id, 0);
}

static int copy_failures(void *failures, const Weir__Task *task)
{
    *(int *)failures = (int)task->failures;
    return 0;
}

/* -1: the view does not have the task. */
static int failures_of(uint64_t id)
{
    int failures = -1;
    (void)task_find(nodes[0].views, KIND, "demo", id, copy_failures, &failures);
    return failures;
}

static void task__claimed_by_two_nodes_runs_on_one(void **state)
{
    (void)state;
    start_queue(0);
    start_queue(1);
    fake_log.hold_records = true;
    offer(0, 1);
    offer(1, 1);
    RUN_UNTIL(fake_log.n_produced == 2);
    fake_log_release();
    RUN_UNTIL(items[1].running != NULL);
    assert_true(task_holds_lease(items[1].running));
    finish(1);
    RUN_UNTIL(failures_of(1) == -1);
    assert_int_equal(items[1].n_runs, 1);
}

static void task__keeps_its_lease_by_renewals(void **state)
{
    (void)state;
    start_queue(0);
    start_queue(1);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    offer(1, 1);
    RUN_UNTIL(fake_log.n_produced > 7); /* more than one lease */
    assert_int_equal(items[1].n_runs, 1);
    assert_non_null(items[1].running);
}

static void task__that_fails_delays_no_other(void **state)
{
    (void)state;
    start_queue(0);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    offer(0, 2);
    offer(0, 3);
    items[1].running->wait_ms = 3600000;
    end_run(1, WEIR_EUNAVAILABLE);
    for (uint64_t id = 2; id <= 3; id++) {
        RUN_UNTIL(items[2].running != NULL || items[3].running != NULL);
        finish(items[2].running != NULL ? 2 : 3);
    }
    assert_int_equal(failures_of(1), 1);
    assert_int_equal(items[1].n_runs, 1);
}

static void task__that_fails_is_tried_again(void **state)
{
    (void)state;
    start_queue(0);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    end_run(1, WEIR_EUNAVAILABLE);
    RUN_UNTIL(items[1].running != NULL);
    assert_int_equal(items[1].running->stored.failures, 1);
}

static void task__of_a_stopped_node_is_taken_over(void **state)
{
    (void)state;
    start_queue(0);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    int64_t first_epoch = items[1].epoch;
    stop_queue(0);
    start_queue(1); /* it finds the task in the view */
    RUN_UNTIL(items[1].running != NULL);
    assert_int_equal(items[1].node, 1);
    assert_true(items[1].epoch > first_epoch);
}

static void task__that_is_handed_over_needs_no_end_of_its_lease(void **state)
{
    (void)state;
    start_queue(0);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    nodes[0].is_stopping = true;
    RUN_UNTIL(task_queue_hand_over(queues[0]));
    start_queue(1);
    RUN_UNTIL(items[1].running != NULL);
    nodes[0].is_stopping = false;
    assert_int_equal(items[1].node, 1);
    assert_false(items[1].running->takes_over);
    assert_int_equal(failures_of(1), 0);
}

static void task__that_cannot_renew_knows_that_its_lease_ends(void **state)
{
    (void)state;
    start_queue(0);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    fake_log.hold_records = true;
    RUN_UNTIL(!task_holds_lease(items[1].running));
    fake_log_release();
}

static void task__runs_without_a_claim_beside_older_nodes(void **state)
{
    (void)state;
    start_queue(0);
    RUN_UNTIL((offer(0, 1), items[1].running != NULL)); /* more offers don't postpone it */
    assert_int_equal(items[1].epoch, 0);
    finish(1);
    offer(0, 2);
    RUN_UNTIL(items[2].running != NULL);
    assert_int_equal(fake_log.n_produced, 0);
}

static void task__offered_before_the_node_knows_the_homes_runs(void **state)
{
    (void)state;
    nodes[0].homes->is_known = false;
    start_queue(0);
    offer(0, 1);
    nodes[0].homes->is_known = true;
    homes_changed(nodes[0].homes);
    RUN_UNTIL(items[1].running != NULL);
    finish(1);
    stop_queue(0);
}

/* --- Records. Without a claim, the task writes no others. --- */

static struct task_record records[3];
static bool is_written;

static int write_status;

static void write_all(struct task *t)
{
    write_status = task_write_all(t, VIEW_CHAT, records, 3);
    is_written = true;
}

static void write_records(void)
{
    start_queue(0);
    offer(0, 1);
    RUN_UNTIL(items[1].running != NULL);
    for (unsigned i = 0; i < 3; i++) {
        Weir__ChatCopy event = WEIR__CHAT_COPY__INIT;
        event.number = i;
        event.kind = (char[]){"title"};
        bytes_init(&records[i].value, RECORD_BYTES_MAX);
        record_pack(VIEW_CHAT, "demo", &event.base, &records[i].value, records[i].key);
    }
    is_written = false;
    fake_log.hold_acks = true;
    items[1].errand = write_all;
    fiber_signal_raise(&items[1].told);
    RUN_UNTIL(fake_log.n_produced > 0);
}

static void task_write_all__repeats_a_failed_batch(void **state)
{
    (void)state;
    write_records();
    assert_int_equal(fake_log.n_produced, 3);
    fake_log.produce_status = WEIR_EUNKNOWN;
    fake_log_release();
    RUN_UNTIL(fake_log.n_produced >= 6);
    assert_false(is_written);
    fake_log.produce_status = 0;
    RUN_UNTIL(is_written);
    assert_int_equal(records[2].verdict, VERDICT_DUPLICATE);
    finish(1);
}

static void task_write_all__begins_no_batch_before_the_last_is_stored(void **state)
{
    (void)state;
    fake_log.full_batches = true;
    write_records();
    assert_int_equal(fake_log.n_produced, 1);
    fake_log_release();
    RUN_UNTIL(is_written);
    assert_int_equal(fake_log.n_produced, 3);
    assert_int_equal(records[2].verdict, VERDICT_OK);
    finish(1);
}

static void task_write_all__ends_with_a_stopping_node(void **state)
{
    bool is_freed = false;
    (void)state;
    write_records();
    task_queue_free(queues[0], set_flag, &is_freed);
    queues[0] = NULL;
    assert_false(is_freed); /* the records are under way */
    fake_log.produce_status = WEIR_EUNKNOWN;
    fake_log_release();
    RUN_UNTIL(is_freed);
    assert_int_equal(write_status, WEIR_ECLOSED);
    assert_int_equal(fake_log.n_produced, 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(task__that_is_handed_over_needs_no_end_of_its_lease,
                                        setup_with_yields, teardown),
        TEST(task__claimed_by_two_nodes_runs_on_one),
        TEST(task__offered_before_the_node_knows_the_homes_runs),
        TEST(task__keeps_its_lease_by_renewals),
        TEST(task__that_fails_delays_no_other),
        TEST(task__that_fails_is_tried_again),
        TEST(task__of_a_stopped_node_is_taken_over),
        TEST(task__that_cannot_renew_knows_that_its_lease_ends),
        cmocka_unit_test_setup_teardown(task__runs_without_a_claim_beside_older_nodes,
                                        setup_with_older_nodes, teardown),
        cmocka_unit_test_setup_teardown(task_write_all__repeats_a_failed_batch,
                                        setup_with_older_nodes, teardown),
        cmocka_unit_test_setup_teardown(task_write_all__begins_no_batch_before_the_last_is_stored,
                                        setup_with_older_nodes, teardown),
        cmocka_unit_test_setup_teardown(task_write_all__ends_with_a_stopping_node,
                                        setup_with_older_nodes, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
