/* Two nodes list their tasks, and the listings are joined. A run ends when it is cancelled. */
#include "../two_nodes.h"

#include <string.h>

#include "base/fiber/routine.h"
#include "base/fiber/signal.h"
#include "base/metrics.h"
#include "nodes/runtime/task_listing.h"
#include "nodes/runtime/task_metrics.h"
#include "nodes/runtime/task_overview.h"
#include "nodes/runtime/task_queue.h"

#define HOUR_MS 3600000
#define MANY    100000

static struct task_queue *queues[2];
static unsigned n_running, n_held;
static json_t *overview;

static bool is_in(const struct task *t, const char *channel)
{
    return strcmp(t->channel, channel) == 0;
}

static bool is_wanted(const struct task *t)
{
    return !is_in(t, "unwanted");
}

static bool must_wait(const struct task *t)
{
    n_held += is_in(t, "held");
    return is_in(t, "held");
}

static void await_cancellation(void *data)
{
    struct fiber_signal never = {0};
    (void)data;
    n_running++;
    (void)fiber_signal_await(&never, "test");
    n_running--;
}

static int run(struct task *t)
{
    if (is_in(t, "broken")) {
        t->wait_ms = HOUR_MS;
        (void)snprintf(t->error, sizeof(t->error), "no route");
        return WEIR_EUNAVAILABLE;
    }
    t->progress = t;
    await_cancellation(NULL);
    return WEIR_ECLOSED;
}

static unsigned percent(const struct task *t)
{
    (void)t;
    return 40;
}

static const struct task_work work = {.kind = TASK_MAIL,
                                      .running_max = 1,
                                      .wanted = is_wanted,
                                      .must_wait = must_wait,
                                      .run = run,
                                      .percent = percent};

static void start_queue(unsigned node)
{
    assert_int_equal(task_queue_new(&nodes[node], &work, NULL, &queues[node], NULL), 0);
}

static void stop_queue(unsigned node)
{
    bool is_freed = false;
    task_queue_free(queues[node], set_flag, &is_freed);
    queues[node] = NULL;
    RUN_UNTIL(is_freed);
}

static int setup(void **state)
{
    (void)state;
    n_held = 0;
    two_nodes_open(VIEW_RULES_14);
    start_queue(0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    json_decref(overview);
    overview = NULL;
    stop_queue(0);
    stop_queue(1);
    two_nodes_close();
    return 0;
}

static void offer(const char *channel, uint64_t id)
{
    assert_int_equal(task_offer(queues[0], channel, id), 0);
}

static void add_listing(struct task_overview *o, unsigned node, const Weir__TaskListRequest *filter)
{
    json_t *listing = task_listing_json(&nodes[node], filter);
    assert_non_null(listing);
    task_overview_add(o, node == 0 ? "n1" : "n2", listing);
    json_decref(listing);
}

/* Sets `overview`, and returns the number of its tasks. */
static size_t gather_from(unsigned first_node, const char *kind, const char *channel,
                          uint32_t limit)
{
    Weir__TaskListRequest filter = WEIR__TASK_LIST_REQUEST__INIT;
    filter.kind = message_text(kind);
    filter.channel = message_text(channel);
    filter.limit = limit;
    struct task_overview o = task_overview_begin(limit);
    add_listing(&o, first_node, &filter);
    add_listing(&o, 1 - first_node, &filter);
    json_decref(overview);
    overview = task_overview_finish(&o);
    assert_non_null(overview);
    return json_array_size(json_object_get(overview, "tasks"));
}

static size_t gather(void)
{
    return gather_from(0, "", "", 10);
}

static const json_t *field(const char *list, size_t index, const char *name)
{
    return json_object_get(json_array_get(json_object_get(overview, list), index), name);
}

static const char *task_text(size_t index, const char *name)
{
    const char *text = json_string_value(field("tasks", index, name));
    return text != NULL ? text : "";
}

static json_int_t total(const char *name)
{
    return json_integer_value(field("totals", 0, name));
}

static int64_t gauge(const char *name, const char *labels)
{
    task_metrics_update(&nodes[0]);
    return metric_value(metric_gauge(name, labels, ""));
}

static int64_t runs(const char *labels)
{
    return metric_value(metric_counter("weir_task_runs_total", labels, ""));
}

static void listing__says_what_each_task_waits_for(void **state)
{
    (void)state;
    offer("broken", 1);
    RUN_UNTIL(gather() == 1 && strcmp(task_text(0, "waits_for"), "retry") == 0);
    offer("first", 2);
    RUN_UNTIL(n_running == 1);
    offer("held", 3);
    offer("second", 4);
    offer("unwanted", 5);
    assert_int_equal(gather(), 2); /* an offer is no task yet */
    RUN_UNTIL(gather() == 4);

    static const char *const expected[][3] = {{"first", "running", "test"},
                                              {"broken", "waiting", "retry"},
                                              {"second", "ready", "place"},
                                              {"held", "waiting", "condition"}};
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(task_text(i, "channel"), expected[i][0]);
        assert_string_equal(task_text(i, "phase"), expected[i][1]);
        assert_string_equal(task_text(i, "waits_for"), expected[i][2]);
    }
    assert_string_equal(task_text(0, "id"), "0000000000000002");
    assert_int_equal(json_integer_value(field("tasks", 0, "percent")), 40);
    assert_string_equal(task_text(1, "error"), "no route");
    assert_int_equal(json_integer_value(field("tasks", 1, "failures")), 1);
    assert_true(json_integer_value(field("tasks", 1, "next_attempt_ms")) >
                env_wall_ms(nodes[0].env) + HOUR_MS / 2);
    assert_int_equal(total("running"), 1);
    assert_int_equal(total("queued"), 3);
    assert_int_equal(total("failing"), 1);
    assert_true(json_is_false(json_object_get(overview, "more")));

    assert_int_equal(gather_from(0, "mail", "second", 10), 1);
    assert_int_equal(total("queued"), 1);
    assert_int_equal(gather_from(0, "webhook", "", 10), 0);
}

static void overview__has_a_task_once_as_its_holder_sees_it(void **state)
{
    (void)state;
    offer("first", 1);
    RUN_UNTIL(n_running == 1);
    start_queue(1); /* it finds the task in the view */
    RUN_UNTIL(
        (task_metrics_update(&nodes[1]),
         metric_value(metric_gauge("weir_tasks", "kind=\"mail\",phase=\"waiting\"", "")) == 1));
    for (unsigned first_node = 0; first_node < 2; first_node++) {
        assert_int_equal(gather_from(first_node, "", "", 10), 1);
        assert_string_equal(task_text(0, "phase"), "running");
        assert_int_equal(total("running"), 1);
        assert_int_equal(total("queued"), 0);
        assert_string_equal(json_string_value(field("nodes", 0, "name")), "n1");
    }
    stop_queue(0);
    assert_int_equal(gather(), 1);
    assert_string_equal(task_text(0, "waits_for"), "lease");
}

static void overview__lists_few_of_many_tasks_and_counts_all(void **state)
{
    (void)state;
    for (uint64_t id = 1; id <= MANY; id++) {
        offer("held", id);
    }
    offer("newest", 1);
    RUN_UNTIL(n_running == 1 && n_held >= MANY && (gather(), total("queued") == MANY));
    assert_int_equal(gather(), 10);
    assert_string_equal(task_text(0, "channel"), "newest");
    assert_true(json_is_true(json_object_get(overview, "more")));
}

static void overview__names_nodes_without_a_listing(void **state)
{
    (void)state;
    struct task_overview o = task_overview_begin(10);
    task_overview_add(&o, "n10", NULL);
    task_overview_add_problem(&o, "n9", "it is down");
    overview = task_overview_finish(&o);
    assert_true(json_is_true(json_object_get(overview, "incomplete")));
    assert_string_equal(json_string_value(field("nodes", 0, "problem")), "it is down");
    assert_true(json_is_string(field("nodes", 1, "problem")));
}

static void listing__counts_equal_routines_in_one_row(void **state)
{
    (void)state;
    struct routine routines[2];
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(
            routine_init(nodes[0].env, &routines[i], "sweep", await_cancellation, NULL), 0);
        routine_start(&routines[i], 0);
    }
    RUN_UNTIL(n_running == 2);
    (void)gather();
    const json_t *rows = field("nodes", 0, "routines");
    assert_int_equal(json_array_size(rows), 1);
    const json_t *row = json_array_get(rows, 0);
    assert_string_equal(json_string_value(json_object_get(row, "waits_for")), "test");
    assert_int_equal(json_integer_value(json_object_get(row, "count")), 2);
    routine_close(&routines[0], NULL, NULL);
    routine_close(&routines[1], NULL, NULL);
}

static void metrics__count_phases_and_results(void **state)
{
    (void)state;
    const int64_t failed = runs("kind=\"mail\",result=\"failed\"");
    const int64_t cancelled = runs("kind=\"mail\",result=\"cancelled\"");
    offer("broken", 1);
    RUN_UNTIL(gauge("weir_tasks_failing", "kind=\"mail\"") == 1);
    offer("first", 2);
    offer("second", 3);
    RUN_UNTIL(n_running == 1 && gauge("weir_tasks_oldest_due_seconds", "kind=\"mail\"") > 0);
    assert_int_equal(gauge("weir_tasks", "kind=\"mail\",phase=\"running\""), 1);
    assert_int_equal(gauge("weir_tasks", "kind=\"mail\",phase=\"ready\""), 1);
    stop_queue(0);
    assert_int_equal(gauge("weir_tasks", "kind=\"mail\",phase=\"running\""), 0);
    assert_int_equal(runs("kind=\"mail\",result=\"failed\""), failed + 1);
    assert_int_equal(runs("kind=\"mail\",result=\"cancelled\""), cancelled + 1);
}

static void kinds__all_have_a_name(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < TASK_KINDS; kind++) {
        assert_non_null(task_kind_names[kind]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(listing__says_what_each_task_waits_for),
        TEST(listing__counts_equal_routines_in_one_row),
        TEST(overview__has_a_task_once_as_its_holder_sees_it),
        TEST(overview__lists_few_of_many_tasks_and_counts_all),
        TEST(overview__names_nodes_without_a_listing),
        TEST(metrics__count_phases_and_results),
        cmocka_unit_test(kinds__all_have_a_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
