/* Transactions in a group of three: proposals, markers, new leaders, retention and damage. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster.h"
#include "consensus/group_impl.h"
#include "log/records/batch_priv.h"
#include "log/transactions/stable.h"

#define PRODUCER 99
#define RECORDS  3

struct batch_spec {
    int64_t other_producer; /* added to PRODUCER */
    uint64_t serial;
    int16_t epoch;
    int32_t sequence;
    bool is_plain;
};

static struct cluster c;
static uint32_t leader;
static unsigned waiting;
static int last_status;

static int setup(void **state)
{
    (void)state;
    cluster_init(&c);
    waiting = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_close(&c);
    return 0;
}

static void start(void)
{
    cluster_start_all(&c);
    leader = cluster_await_leader(&c);
}

static struct partition *log_of(uint32_t node)
{
    return group_partition(c.nodes[node].group);
}

static bool all_answered(struct cluster *cluster)
{
    (void)cluster;
    return waiting == 0;
}

static int await_answers(void)
{
    assert_true(cluster_run_until(&c, all_answered));
    return last_status;
}

static void on_proposed(struct group_propose *req, int status)
{
    (void)req;
    last_status = status;
    waiting--;
}

static int begin_batch(struct group_propose *req, struct batch_spec spec)
{
    struct bytes out;
    struct batch_builder b;
    bytes_init(&out, 4096);
    batch_begin(&b, &out, 1000);
    for (unsigned i = 0; i < RECORDS; i++) {
        batch_add(&b, 1000, "key", 3, "value", 5);
    }
    b.producer =
        (struct batch_producer){PRODUCER + spec.other_producer, spec.epoch, spec.sequence, RECORDS};
    assert_true(batch_finish(&b) > 0);
    store_be16(out.data + AT_ATTRIBUTES, spec.is_plain ? 0 : BATCH_ATTRIBUTE_TRANSACTIONAL);
    batch_seal(out.data, out.len);
    int rv = group_propose_with(c.nodes[leader].group, req, out.data, out.len,
                                &(struct propose_options){.serial = spec.serial}, on_proposed);
    waiting += rv == 0;
    bytes_close(&out);
    return rv;
}

static int write_batch(struct batch_spec spec)
{
    struct group_propose req = {0};
    int rv = begin_batch(&req, spec);
    return rv == 0 ? await_answers() : rv;
}

static void on_marked(struct group_marker *req, int status)
{
    if (status == 0) {
        const struct partition *p = log_of(leader);
        assert_true(partition_high_watermark(p).v >= partition_transactions(p)->markers_end);
    }
    on_proposed(&req->propose, status);
}

static void begin_marker(struct group_marker *req, struct marker marker)
{
    marker.producer_id = PRODUCER;
    assert_int_equal(group_propose_marker(c.nodes[leader].group, req, &marker, on_marked), 0);
    waiting++;
}

static int write_marker(struct marker marker)
{
    struct group_marker req = {0};
    begin_marker(&req, marker);
    return await_answers();
}

static unsigned committed_records(uint32_t node)
{
    struct bytes out;
    struct batch_info info;
    struct log_offset next = partition_start_offset(log_of(node));
    unsigned n = 0;
    bytes_init(&out, BATCH_PLAIN_MAX);
    assert_int_equal(partition_fetch_committed(log_of(node), FETCH_BATCHES, next, BATCH_PLAIN_MAX,
                                               &out, &next, NULL),
                     0);
    for (size_t at = 0; at < out.len; at += info.size) {
        assert_int_equal(batch_check(out.data + at, out.len - at, &info, NULL), 0);
        n += info.record_count;
    }
    bytes_close(&out);
    return n;
}

static void aborted_records__advance_the_end_by_their_number_and_one(void **state)
{
    (void)state;
    struct group_marker first = {0}, repeat = {0};
    start();
    assert_int_equal(write_batch((struct batch_spec){.serial = 1}), 0);
    assert_int_equal(write_batch((struct batch_spec){.sequence = RECORDS}), 0);
    begin_marker(&first, (struct marker){.serial = 1});
    begin_marker(&repeat, (struct marker){.serial = 1});
    assert_int_equal(partition_stable_offset(log_of(leader)).v, 0);
    assert_int_equal(await_answers(), 0);
    assert_int_equal(write_batch((struct batch_spec){.serial = 1}), 0); /* a repeat */
    cluster_await_equal(&c);
    for (uint32_t node = 1; node <= CLUSTER_NODES; node++) {
        assert_int_equal(partition_end_offset(log_of(node)).v, 2 * RECORDS + 1);
        assert_int_equal(partition_stable_offset(log_of(node)).v, 2 * RECORDS + 1);
        assert_int_equal(committed_records(node), 0);
    }
}

static void record_at_the_stable_offset__is_not_sent_also_by_a_new_leader(void **state)
{
    (void)state;
    start();
    assert_int_equal(write_batch((struct batch_spec){.serial = 1}), 0);
    assert_int_equal(write_marker((struct marker){.serial = 1, .commits = true}), 0);
    assert_int_equal(write_batch((struct batch_spec){.serial = 2, .sequence = RECORDS}), 0);
    for (unsigned round = 0; round < 3; round++) {
        uint32_t former = leader;
        assert_int_equal(write_marker((struct marker){.serial = 1, .commits = true}), 0); /* late */
        cluster_stop(&c, former);
        leader = cluster_await_leader(&c);
        assert_int_equal(partition_stable_offset(log_of(leader)).v, RECORDS + 1);
        assert_int_equal(committed_records(leader), RECORDS);
        assert_int_equal(cluster_start(&c, former, NULL), 0);
        cluster_await_equal(&c);
        leader = cluster_await_leader(&c);
    }
    assert_int_equal(write_marker((struct marker){.serial = 2, .commits = true}), 0);
    assert_int_equal(committed_records(leader), 2 * RECORDS);
}

static void batch__joins_only_its_own_transaction(void **state)
{
    (void)state;
    start();
    assert_int_equal(write_batch((struct batch_spec){0}), WEIR_ENOTFOUND);
    assert_int_equal(write_batch((struct batch_spec){.serial = 5}), 0);
    assert_int_equal(write_batch((struct batch_spec){.sequence = RECORDS, .is_plain = true}),
                     WEIR_EEXISTS);
    assert_int_equal(write_batch((struct batch_spec){.sequence = RECORDS, .serial = 4}),
                     WEIR_EFENCED);
    assert_int_equal(write_batch((struct batch_spec){.sequence = RECORDS, .serial = 6}),
                     WEIR_EBUSY);
    assert_int_equal(write_batch((struct batch_spec){.epoch = 1}), WEIR_ENOTFOUND);
    assert_int_equal(write_marker((struct marker){.serial = 5, .epoch = 1}), 0);
    assert_int_equal(write_batch((struct batch_spec){.sequence = RECORDS, .serial = 5}),
                     WEIR_EFENCED);
    assert_int_equal(write_batch((struct batch_spec){.epoch = 1, .serial = 6}), 0);
}

static void open_transactions__have_a_limit(void **state)
{
    (void)state;
    static struct group_propose requests[OPEN_TRANSACTIONS_MAX];
    struct batch_spec spec = {.serial = 1};
    start();
    for (; spec.other_producer < OPEN_TRANSACTIONS_MAX; spec.other_producer++) {
        assert_int_equal(begin_batch(&requests[spec.other_producer], spec), 0);
        assert_true(waiting < 128 || await_answers() == 0);
    }
    assert_int_equal(write_batch(spec), WEIR_EUNAVAILABLE);
    assert_int_equal(write_marker((struct marker){.serial = 1}), 0);
    assert_int_equal(write_batch(spec), 0);
}

static void full_disk__takes_markers(void **state)
{
    (void)state;
    start();
    assert_int_equal(write_batch((struct batch_spec){.serial = 1}), 0);
    c.nodes[leader].group->options.free_bytes_min = UINT64_MAX;
    assert_int_equal(write_batch((struct batch_spec){.sequence = RECORDS}), WEIR_ENOSPC);
    assert_int_equal(write_marker((struct marker){.serial = 1, .commits = true}), 0);
    assert_int_equal(committed_records(leader), RECORDS);
}

static void leader_without_a_majority__does_not_report_that_nothing_is_open(void **state)
{
    (void)state;
    start();
    cluster_stop(&c, leader % CLUSTER_NODES + 1);
    cluster_stop(&c, (leader + 1) % CLUSTER_NODES + 1);
    assert_int_not_equal(write_marker((struct marker){.serial = 1}), 0);
}

static bool has_deleted(struct cluster *cluster)
{
    (void)cluster;
    return partition_start_offset(log_of(leader)).v > 0;
}

static int64_t compacted_upto(void)
{
    struct partition_compaction compaction;
    partition_compaction(log_of(leader), &compaction);
    return compaction.upto.v;
}

static bool has_compacted(struct cluster *cluster)
{
    (void)cluster;
    return compacted_upto() > 0;
}

static void retention_and_compaction__end_at_the_stable_offset(void **state)
{
    (void)state;
    const struct control beyond = {.kind = CONTROL_START, .offset = LOG_OFFSET(RECORDS + 1)};
    struct group_propose req = {0};
    start();
    struct group *g = c.nodes[leader].group;
    assert_int_equal(write_batch((struct batch_spec){.is_plain = true}), 0);
    assert_int_equal(write_batch((struct batch_spec){.serial = 1, .sequence = RECORDS}), 0);
    assert_int_equal(group_propose_control(g, &req, &beyond, on_proposed), WEIR_ERANGE);
    group_set_limits(
        g, &(struct group_options){.compact = true, .compact_within_ms = 1, .decide_ms = 50});
    assert_true(cluster_run_until(&c, has_compacted));
    assert_int_equal(compacted_upto(), RECORDS);
    group_set_limits(g, &(struct group_options){.retain_ms = 1, .decide_ms = 50});
    assert_true(cluster_run_until(&c, has_deleted));
    assert_int_equal(partition_start_offset(log_of(leader)).v, RECORDS);
}

static bool all_may_lead(struct cluster *cluster)
{
    return !repair_pending(cluster->nodes[1].group) && !repair_pending(cluster->nodes[2].group) &&
           !repair_pending(cluster->nodes[3].group);
}

static void replica_without_its_transactions__leads_only_after_it_has_read_them(void **state)
{
    (void)state;
    start();
    uint32_t other = leader % CLUSTER_NODES + 1;
    assert_int_equal(write_batch((struct batch_spec){.serial = 1}), 0);
    cluster_await_equal(&c);
    struct open_table *table =
        (struct open_table *)(uintptr_t)partition_transactions(log_of(other));
    open_table_skip(table, LOG_OFFSET(0), LOG_OFFSET(RECORDS));
    c.nodes[other].group->repair.refold_ns = UINT64_MAX;
    assert_int_not_equal(cluster_transfer(&c, other), 0);
    assert_int_not_equal(cluster_await_leader(&c), other);
    c.nodes[other].group->repair.refold_ns = 0;
    assert_true(cluster_run_until(&c, all_may_lead));
    cluster_await_equal(&c);
    assert_int_equal(cluster_transfer(&c, other), 0);
    leader = cluster_await_leader(&c);
    assert_int_equal(write_marker((struct marker){.serial = 1, .commits = true}), 0);
    assert_int_equal(committed_records(other), RECORDS);
}

/* Removes up to n of the files with this suffix. */
static void remove_files(uint32_t node, const char *suffix, size_t first, size_t n)
{
    char pattern[128];
    glob_t found;
    (void)snprintf(pattern, sizeof(pattern), "%s/%u/0*%s", c.dir, node, suffix);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = first; i < found.gl_pathc && i - first < n; i++) {
        assert_int_equal(unlink(found.gl_pathv[i]), 0);
    }
    globfree(&found);
}

/* All lose a segment, and their states. */
static void restart_with_a_gap(void)
{
    c.segment_bytes = 1U << 20U;
    start();
    assert_int_equal(write_batch((struct batch_spec){.serial = 1}), 0);
    cluster_propose_many(&c, 160, 8, 60000);
    cluster_await_equal(&c);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        cluster_stop(&c, id);
        remove_files(id, ".log", 1, 1);
        remove_files(id, ".state", 0, SIZE_MAX);
    }
    start();
}

static void gap_on_all_replicas__leaves_a_leader_that_can_delete_it(void **state)
{
    struct group_propose req = {0};
    (void)state;
    restart_with_a_gap();
    assert_int_equal(write_batch((struct batch_spec){.other_producer = 1, .serial = 1}),
                     WEIR_EUNAVAILABLE);
    cluster_propose_many(&c, 1, 1, 100);
    const struct control all = {.kind = CONTROL_START,
                                .offset = partition_high_watermark(log_of(leader))};
    assert_int_equal(group_propose_control(c.nodes[leader].group, &req, &all, on_proposed), 0);
    waiting++;
    assert_int_equal(await_answers(), 0);
    assert_int_equal(write_marker((struct marker){.serial = 1}), 0);
    assert_int_equal(partition_stable_offset(log_of(leader)).v, all.offset.v);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(aborted_records__advance_the_end_by_their_number_and_one),
        TEST(record_at_the_stable_offset__is_not_sent_also_by_a_new_leader),
        TEST(batch__joins_only_its_own_transaction),
        TEST(open_transactions__have_a_limit),
        TEST(full_disk__takes_markers),
        TEST(leader_without_a_majority__does_not_report_that_nothing_is_open),
        TEST(retention_and_compaction__end_at_the_stable_offset),
        TEST(replica_without_its_transactions__leads_only_after_it_has_read_them),
        TEST(gap_on_all_replicas__leaves_a_leader_that_can_delete_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
