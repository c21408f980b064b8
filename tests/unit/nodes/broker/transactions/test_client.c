/* The transactions of Weir's client, in a simulated cluster. A record's value is one letter. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "clients/log/group_priv.h"
#include "stage.h"

#define MACHINE    (STAGE_NODES + 1)
#define WAITING    1000 /* no status yet */
#define TIMEOUT_MS 8000

#define AWAIT(condition)                                                                           \
    do {                                                                                           \
        wake();                                                                                    \
        RUN_UNTIL(condition);                                                                      \
    } while (0)

static char name[16]; /* of the test's topic, producer and group */
static struct weir_client *me;
static int result;
static char reason[ERROR_TEXT_MAX], letters[128];
static unsigned n_waiting; /* records */

static void on_woken(struct event *event)
{
    (void)event;
}

static void wake(void)
{
    static struct event event;
    event_at(&event, sim.machines[MACHINE].process, sim.now_ns, on_woken, NULL);
}

static void lose_answers(bool are_lost)
{
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.cut[id][MACHINE] = are_lost;
    }
}

/* --- Clients --- */

static struct weir_client *client_new(const char *producer)
{
    static const char *const seeds[] = {"10.0.0.1:7201"};
    const struct weir_client_options options = {.seeds = seeds,
                                                .n_seeds = 1,
                                                .secret = sim.config[1].secret,
                                                .producer_name = producer,
                                                .timeout_ms = TIMEOUT_MS};
    struct weir_client *c = NULL;
    assert_int_equal(weir_client_new(&sim.machines[MACHINE].process->env, &options, &c, NULL), 0);
    return c;
}

static void set_flag(void *flag)
{
    *(bool *)flag = true;
}

static void client_free(struct weir_client *c)
{
    bool is_freed = false;
    weir_client_free(c, set_flag, &is_freed);
    AWAIT(is_freed);
}

static void on_result(void *data, int status, const char *text)
{
    (void)data;
    assert_int_equal(result, WAITING);
    result = status;
    (void)snprintf(reason, sizeof(reason), "%s", text);
}

static int await(int rv)
{
    result = rv != 0 ? rv : WAITING;
    AWAIT(result != WAITING);
    return result;
}

static int begin(struct weir_client *c, uint32_t timeout_ms)
{
    return await(weir_transaction_begin(c, timeout_ms, on_result, NULL));
}

static int commit(struct weir_client *c)
{
    return await(weir_transaction_commit(c, on_result, NULL));
}

static void on_produced(struct weir_produce *req, int status)
{
    (void)status;
    n_waiting--;
    free(req);
}

static int produce_to(struct weir_client *c, const char *topic, uint32_t partition, char letter)
{
    struct weir_produce *req = malloc(sizeof(*req));
    int rv = weir_produce(c, topic, partition, NULL, 0, &letter, 1, req, on_produced);
    if (rv != 0) {
        free(req);
    }
    n_waiting += rv == 0;
    return rv;
}

static void store(struct weir_client *c, char letter)
{
    assert_int_equal(produce_to(c, name, 0, letter), 0);
    AWAIT(n_waiting == 0);
}

static void begin_with(char letter)
{
    assert_int_equal(begin(me, 0), 0);
    store(me, letter);
}

/* Returns when the coordinator has committed. The client does not learn of it. */
static void commit_without_answer(void)
{
    struct groups_part *part = stage_coordinator(name);
    result = WAITING;
    assert_int_equal(weir_transaction_commit(me, on_result, NULL), 0);
    AWAIT(me->transaction.end.active);
    lose_answers(true);
    AWAIT(txn_find(part, name)->phase == TXN_COMMITTED);
}

/* --- Readers --- */

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    (void)data;
    (void)c;
    (void)high_watermark;
    for (unsigned i = 0; i < n; i++) {
        letters[strlen(letters)] = (char)records[i].value[0];
    }
}

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    (void)high_watermark;
    weir_consumer_close(c);
    set_flag(data);
}

static const char *committed(uint32_t partition)
{
    bool is_done = false;
    struct weir_consumer *c = NULL;
    const struct weir_consumer_events events = {
        .data = &is_done, .records = on_records, .caught_up = on_caught_up};
    stage_run_ms(200); /* for the markers */
    memset(letters, 0, sizeof(letters));
    assert_int_equal(weir_consume(me, name, partition, 0, &events, &c, NULL), 0);
    AWAIT(is_done);
    return letters;
}

static void on_group_records(void *data, struct weir_group *g, const char *topic,
                             uint32_t partition, const struct batch_record *records, unsigned n,
                             int64_t high_watermark)
{
    (void)g;
    (void)topic;
    (void)partition;
    on_records(data, NULL, records, n, high_watermark);
}

static struct weir_group *join(struct weir_client *c)
{
    const char *const topics[] = {name};
    const struct weir_group_options options = {.group = name, .topics = topics, .n_topics = 1};
    const struct weir_group_events events = {.records = on_group_records};
    struct weir_group *g = NULL;
    assert_int_equal(weir_group_join_transactional(c, &options, &events, &g, NULL), 0);
    return g;
}

static void begin_and_read(struct weir_client *c, const char *expected)
{
    memset(letters, 0, sizeof(letters));
    assert_int_equal(begin(c, 0), 0);
    AWAIT(strlen(letters) >= strlen(expected));
    assert_string_equal(letters, expected);
}

static int64_t group_offset(void)
{
    stage_run_ms(1200); /* longer than the interval of ordinary commits */
    return group_view_offset(&stage_coordinator(name)->view, name, name, 0);
}

/* --- Records --- */

static void commit__waits_for_its_records_and_abort_hides_them(void **state)
{
    (void)state;
    store(me, 'a');
    begin_with('x');
    assert_string_equal(committed(0), "a");
    assert_int_equal(produce_to(me, name, 1, 'y'), 0);
    assert_int_equal(await(weir_transaction_abort(me, on_result, NULL)), 0);
    assert_int_equal(n_waiting, 0);
    assert_int_equal(begin(me, 0), 0);
    assert_int_equal(produce_to(me, name, 0, 'b'), 0);
    assert_int_equal(produce_to(me, name, 1, 'c'), 0);
    assert_int_equal(commit(me), 0);
    assert_string_equal(committed(0), "ab");
    assert_string_equal(committed(1), "c");
}

static void calls__are_refused_in_the_wrong_state(void **state)
{
    struct weir_client *anonymous = client_new(NULL), *misnamed = client_new("a name");
    (void)state;
    assert_int_equal(begin(anonymous, 0), WEIR_EINVAL);
    assert_int_equal(begin(misnamed, 0), WEIR_EINVAL);
    assert_non_null(strstr(reason, "letters"));
    client_free(anonymous);
    client_free(misnamed);
    assert_int_equal(commit(me), WEIR_EINVAL);
    assert_int_equal(begin(me, UINT32_MAX), WEIR_EINVAL);
    assert_non_null(strstr(reason, "15 minutes"));
    assert_int_equal(produce_to(me, name, 0, 'a'), 0);
    assert_int_equal(begin(me, 0), WEIR_EBUSY);
    AWAIT(n_waiting == 0);
    assert_int_equal(begin(me, 0), 0);
    assert_int_equal(begin(me, 0), WEIR_EINVAL);
    assert_int_equal(commit(me), 0);
    assert_int_equal(produce_to(me, name, 0, 'x'), WEIR_EINVAL);
    assert_string_equal(committed(0), "a");
}

static void commit__aborts_after_a_failed_or_unknown_record(void **state)
{
    (void)state;
    begin_with('x');
    assert_int_equal(produce_to(me, "missing", 0, 'x'), 0);
    assert_int_equal(commit(me), WEIR_ENOTFOUND);
    assert_non_null(strstr(reason, "missing"));
    begin_with('y');
    assert_int_equal(produce_to(me, name, 99, 'y'), WEIR_EINVAL);
    assert_int_equal(commit(me), WEIR_EINVAL);
    begin_with('z');
    lose_answers(true);
    store(me, 'z');
    lose_answers(false);
    assert_int_equal(commit(me), WEIR_ETIMEOUT);
    begin_with('a');
    assert_int_equal(commit(me), 0);
    assert_string_equal(committed(0), "a");
}

static void commit__without_an_answer_is_repeated_or_unknown(void **state)
{
    (void)state;
    begin_with('a');
    commit_without_answer();
    AWAIT(!me->transaction.end.active);
    lose_answers(false);
    assert_int_equal(await(0), 0);
    begin_with('b');
    commit_without_answer();
    assert_int_equal(await(0), WEIR_EUNKNOWN);
    lose_answers(false);
    begin_with('c');
    commit_without_answer();
    client_free(me);
    assert_int_equal(result, WEIR_EUNKNOWN);
    lose_answers(false);
    me = client_new(name);
    assert_string_equal(committed(0), "abc");
}

static void on_taken(struct txn_request *request, int status)
{
    (void)request;
    assert_int_equal(status, 0);
}

static void commit__that_is_fenced_when_repeated_is_unknown(void **state)
{
    struct txn_request take = {.command = {.verb = TXN_NAME, .owner = 1}};
    (void)state;
    begin_with('a');
    commit_without_answer();
    assert_int_equal(
        txn_submit(stage_coordinator(name)->coordinator->broker, name, &take, on_taken), 0);
    AWAIT(!me->transaction.end.active);
    lose_answers(false);
    assert_int_equal(await(0), WEIR_EUNKNOWN);
    assert_int_equal(begin(me, 0), WEIR_EFENCED);
    assert_string_equal(committed(0), "a");
}

static void timeout__aborts_but_only_another_client_fences(void **state)
{
    (void)state;
    for (int writes_again = 0; writes_again < 2; writes_again++) {
        assert_int_equal(begin(me, 500), 0);
        store(me, 'x');
        stage_run_ms(1000);
        if (writes_again) {
            store(me, 'x');
        }
        assert_int_equal(commit(me), WEIR_ETIMEOUT);
    }
    begin_with('y');
    struct weir_client *next = client_new(name);
    assert_int_equal(begin(next, 0), 0);
    store(next, 'a');
    assert_int_equal(commit(me), WEIR_EFENCED);
    assert_int_equal(begin(me, 0), WEIR_EFENCED);
    assert_int_equal(commit(next), 0);
    assert_string_equal(committed(0), "a");
    client_free(next);
}

/* The second name has a random id of 0.3, which is above those that are issued now. */
static void named_producer__stays_fenced_when_its_name_gets_a_new_id(void **state)
{
    const char *const names[] = {"issued", "random"};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct weir_client *old = client_new(names[i]);
        store(old, 'a');
        stage_run_ms(200);
        struct view_producer *p = group_view_producer(&stage_coordinator(names[i])->view, names[i]);
        p->epoch = TXN_EPOCH_MAX - 1;
        p->id += i * (INT64_MAX / 4);
        struct weir_client *next = client_new(names[i]);
        assert_int_equal(begin(next, 0), 0);
        int64_t id = next->named.id;
        assert_int_equal(produce_to(next, name, 1, 'b'), 0);
        assert_int_equal(commit(next), 0);
        stage_run_ms(200);
        store(old, 'x');
        assert_true(old->named.fenced);
        assert_true(next->named.id > id);
        client_free(old);
        client_free(next);
    }
    assert_string_equal(committed(0), "aa");
}

static void commit__aborts_on_full_disks(void **state)
{
    int aborts[2]; /* of transactions that never opened */
    (void)state;
    begin_with('x');
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].disk.capacity = disk_used(&sim.machines[id].disk) + (32U << 20U);
    }
    stage_run_ms(3000);
    store(me, 'x');
    assert_int_equal(commit(me), WEIR_ENOSPC);
    for (size_t i = 0; i < 2; i++) {
        aborts[i] = begin(me, 0);
        if (aborts[i] == 0) {
            store(me, 'x');
            aborts[i] = await(weir_transaction_abort(me, on_result, NULL));
        }
    }
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].disk.capacity = STAGE_DISK_BYTES;
    }
    stage_run_ms(3000);
    assert_int_equal(aborts[0], 0);
    assert_int_equal(aborts[1], WEIR_ENOSPC);
    begin_with('a');
    assert_int_equal(commit(me), 0);
    assert_string_equal(committed(0), "a");
}

/* --- Offsets --- */

static void member__reads_again_only_what_is_not_committed(void **state)
{
    (void)state;
    store(me, 'a');
    (void)join(me);
    begin_and_read(me, "a");
    assert_int_equal(await(weir_transaction_abort(me, on_result, NULL)), 0);
    assert_int_equal(group_offset(), -1);
    assert_string_equal(letters, "a");
    begin_and_read(me, "a");
    store(me, 'b');
    commit_without_answer();
    assert_int_equal(await(0), WEIR_EUNKNOWN);
    lose_answers(false);
    begin_and_read(me, "b");
    assert_int_equal(group_offset(), 1);
    assert_int_equal(commit(me), 0);
    assert_int_equal(group_offset(), 2);
}

static void record_behind_the_commit__aborts_it_and_is_read_again(void **state)
{
    (void)state;
    store(me, 'a');
    (void)join(me);
    begin_and_read(me, "a");
    assert_int_equal(weir_transaction_commit(me, on_result, NULL), 0);
    assert_int_equal(produce_to(me, name, 1, 'x'), WEIR_EINVAL);
    assert_int_equal(await(0), WEIR_EINVAL);
    assert_non_null(strstr(reason, "after weir_transaction_commit"));
    begin_and_read(me, "a");
}

static void revoked_partition__waits_for_the_commit_but_not_forever(void **state)
{
    bool is_closed = false;
    (void)state;
    store(me, 'a');
    struct weir_group *g = join(me);
    begin_and_read(me, "a");
    weir_group_close(g, set_flag, &is_closed);
    AWAIT(is_closed);
    assert_int_equal(commit(me), WEIR_EFENCED);
    g = join(me);
    begin_and_read(me, "a");
    weir_group_close(g, NULL, NULL);
    assert_int_equal(group_offset(), -1);
    assert_int_equal(commit(me), 0);
    assert_int_equal(group_offset(), 1);
}

static void offsets__are_refused_after_an_outdated_assignment(void **state)
{
    (void)state;
    store(me, 'a');
    struct weir_group *g = join(me);
    begin_and_read(me, "a");
    store(me, 'b');
    assert_int_equal(commit(me), 0);
    begin_and_read(me, "b");
    list_entry(g->held.next, struct held, link)->committed = 0; /* as from a deposed coordinator */
    assert_int_equal(commit(me), WEIR_EFENCED);
    assert_int_equal(group_offset(), 1);
}

/* Each committed transaction writes the letter that the next one reads. */
static void transaction__survives_each_failed_allocation(void **state)
{
    char last[] = "A";
    unsigned n = 0, left = 0;
    (void)state;
    store(me, last[0]);
    (void)join(me);
    while (left == 0) {
        begin_and_read(me, last);
        stage_countdown = ++n;
        int rv = produce_to(me, name, 0, (char)(last[0] + 1));
        assert_int_equal(commit(me), rv);
        last[0] = (char)(last[0] + (rv == 0));
        left = stage_countdown;
        stage_countdown = 0;
    }
    assert_true(n > 5);
    begin_and_read(me, last);
}

/* It would miss an open transaction, and never end it. About half of the elections have a moment
 * in which the node leads, and its partition lacks the new commit index. */
static void new_coordinator__loads_nothing_before_its_high_watermark_rises(void **state)
{
    unsigned n_early = 0;
    (void)state;
    for (unsigned i = 0; i < 30 && n_early == 0; i++) {
        const struct groups_part *former = stage_coordinator(name);
        stage_isolate(former->coordinator->broker->self->id);
        struct replica *r = stage_leader(CONFIG_TOPIC_GROUPS, former->index);
        struct partition *p = group_partition(r->group);
        if (partition_commit_index(p).v < partition_last_index(p).v) {
            n_early++;
            assert_int_equal(part_ready(part_of(r->broker->coordinator, name)), WEIR_EUNAVAILABLE);
        }
        stage_isolate(0);
        stage_run_ms(3000);
    }
    assert_int_equal(n_early, 1);
}

static int set_up(void **state)
{
    static unsigned n;
    struct machine *m = &sim.machines[MACHINE];
    (void)state;
    if (m->process == NULL) {
        *m = (struct machine){.id = MACHINE, .host = "10.0.0.4", .client = true};
        sim.n_clients = 1;
        (void)process_new(m);
    }
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.delay_ns[id][MACHINE] = sim.delay_ns[MACHINE][id] = 200 * SIM_US;
    }
    (void)snprintf(name, sizeof(name), "test%u", n++);
    stage_change_topic(TOPIC_CREATE, name, 2);
    me = client_new(name);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    client_free(me);
    return 0;
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(commit__waits_for_its_records_and_abort_hides_them),
        TEST(calls__are_refused_in_the_wrong_state),
        TEST(commit__aborts_after_a_failed_or_unknown_record),
        TEST(commit__without_an_answer_is_repeated_or_unknown),
        TEST(commit__that_is_fenced_when_repeated_is_unknown),
        TEST(timeout__aborts_but_only_another_client_fences),
        TEST(named_producer__stays_fenced_when_its_name_gets_a_new_id),
        TEST(commit__aborts_on_full_disks),
        TEST(member__reads_again_only_what_is_not_committed),
        TEST(record_behind_the_commit__aborts_it_and_is_read_again),
        TEST(revoked_partition__waits_for_the_commit_but_not_forever),
        TEST(offsets__are_refused_after_an_outdated_assignment),
        TEST(transaction__survives_each_failed_allocation),
        TEST(new_coordinator__loads_nothing_before_its_high_watermark_rises),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
