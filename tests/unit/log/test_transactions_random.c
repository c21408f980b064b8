/* Random histories of transactions on a leader and a follower with other segments, against a
 * model. WEIR_SEEDS sets their number. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "log/state.h"
#include "transaction_model.h"

#define SEEDS     25
#define PRODUCERS 4
#define KEYS      12

static struct model m;
static struct harness follower;
static uint64_t seed;
static uint64_t committed; /* index; a partition forgets it at a restart */

static uint32_t below(uint64_t n)
{
    return (uint32_t)(env_random_u64(m.h.env) % n);
}

static void commit_upto(uint64_t index)
{
    int64_t before = partition_stable_offset(m.h.p).v;
    committed = index;
    partition_set_commit(m.h.p, LOG_INDEX(index));
    assert_true(partition_stable_offset(m.h.p).v >= before);
    if (index == partition_last_index(m.h.p).v) {
        assert_int_equal(partition_stable_offset(m.h.p).v, model_stable(&m, m.h.p));
    }
}

static uint64_t any_uncommitted(void)
{
    return committed + below(partition_last_index(m.h.p).v - committed + 1);
}

static void restart(struct harness *h)
{
    struct log_offset start = partition_start_offset(h->p);
    harness_run(h);
    if (below(3) > 0) {
        fault_env_crash_at(h->env, fault_env_steps(h->env) + 1 + below(8));
        fault_env_advance(h->env, 30000);
    }
    partition_close(h->p);
    harness_run(h);
    fault_env_crash_at(h->env, 0);
    fault_env_restart(h->env, (enum fault_restart)below(3));
    assert_int_equal(harness_open(h, NULL), 0);
    harness_adopt(h);
    partition_allow_packs(h->p);
    partition_set_start(h->p, start);
    partition_set_commit(h->p, LOG_INDEX(committed));
}

static void reset_follower(void)
{
    struct partition_begin begin;
    struct bytes state;
    bool imports = below(4) > 0;
    bytes_init(&state, STATE_BYTES_MAX);
    partition_begin(m.h.p, &begin);
    assert_int_equal(partition_export_state(m.h.p, &state, NULL), 0);
    assert_true(!imports || partition_keep_import(follower.p, state.data, state.len, NULL) == 0);
    assert_int_equal(harness_reset(&follower, &begin), 0);
    assert_true(!imports || partition_import_state(follower.p, state.data, state.len, NULL) == 0);
    bytes_close(&state);
}

static int copy_entry(void *data, const struct partition_entry *e)
{
    (void)data;
    harness_append_raw(&follower, e->term.v, e->type, e->payload, e->len);
    harness_run(&follower);
    assert_int_equal(follower.last_status, 0);
    return 0;
}

static void replicate(unsigned n)
{
    if (follower.last + 1 < partition_first_index(m.h.p).v) {
        reset_follower();
    }
    for (; n > 0 && follower.last < committed; n--) {
        assert_int_equal(
            partition_read(m.h.p, LOG_INDEX(follower.last + 1), 0, copy_entry, NULL, NULL), 0);
    }
    partition_set_commit(follower.p, LOG_INDEX(follower.last));
    partition_compact(follower.p, LOG_OFFSET(m.compacted), 0); /* as the leader reports it */
}

static void decide(enum control_kind kind, int64_t offset, int64_t time_ms)
{
    model_decide(&m, (struct control){kind, LOG_OFFSET(offset), time_ms});
    commit_upto(partition_last_index(m.h.p).v);
}

static void finish_compaction(struct harness *h)
{
    struct partition_compaction c = {.running = true};
    for (unsigned i = 0; c.running; i++) {
        assert_true(i < 100);
        fault_env_advance(h->env, 1000000);
        partition_compaction(h->p, &c);
    }
}

static void compact_both(int64_t tombstones_ms)
{
    replicate(MODEL_MAX);
    commit_upto(partition_last_index(m.h.p).v);
    decide(CONTROL_COMPACT, partition_stable_offset(m.h.p).v, tombstones_ms);
    decide(CONTROL_COMPACT, m.compacted, tombstones_ms);
    replicate(0);
    replicate(MODEL_MAX);
    finish_compaction(&m.h);
    finish_compaction(&follower);
    assert_int_equal(partition_stable_offset(follower.p).v, model_stable(&m, follower.p));
}

/* As for tombstones: when both replicas are compacted behind them. */
static void remove_markers(void)
{
    compact_both(0);
    decide(CONTROL_COMPACT, m.compacted, partition_time_at(m.h.p, LOG_OFFSET(m.compacted - 1)));
}

static struct log_offset any_stable(const struct partition *p)
{
    int64_t start = partition_start_offset(p).v;
    return LOG_OFFSET(start + below((uint64_t)(partition_stable_offset(p).v - start + 1)));
}

static void disturb(void)
{
    struct harness *h = below(2) == 0 ? &m.h : &follower;
    bool deletes = seed % 3 != 0, compacts = seed % 3 != 1;
    uint32_t choice = below(16);
    if (choice < 3) {
        assert_int_equal(harness_truncate(&m.h, any_uncommitted() + 1), 0);
        m.h.term++;
    } else if (choice < 6) {
        restart(h);
    } else if (choice < 9) {
        replicate(below(25));
    } else if (choice == 9 && deletes) {
        decide(CONTROL_START, any_stable(m.h.p).v, 0);
    } else if (choice == 10 && compacts) {
        decide(CONTROL_COMPACT, any_stable(m.h.p).v, 0);
    } else if (choice == 11 && compacts) {
        remove_markers();
    } else {
        fault_env_advance(h->env, below(100000));
        partition_rest(h->p);
        partition_rest(h->p);
    }
    assert_true(open_table_is_complete(partition_transactions(h->p)));
    assert_true(model_check(&m, h->p, any_stable(h->p)) >= 0);
}

static void step(void)
{
    uint32_t choice = below(10);
    int64_t producer = below(PRODUCERS);
    if (choice < 4) {
        model_write(&m, choice == 0 ? NO_PRODUCER : producer, (uint8_t)below(KEYS), 1 + choice % 3);
    } else if (choice < 6) {
        (void)model_end(&m, producer, choice == 4 ? ENTRY_COMMIT : ENTRY_ABORT);
    } else if (choice < 8) {
        commit_upto(any_uncommitted());
    } else {
        disturb();
    }
}

static void compare_replicas(void)
{
    struct partition *both[] = {m.h.p, follower.p};
    uint8_t hashes[2][PARTITION_HASH_SIZE];
    struct log_index last;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(partition_transactions(both[i])->n, 0);
        assert_in_range(model_check(&m, both[i], partition_start_offset(m.h.p)), 0, KEYS + 2);
        assert_int_equal(partition_hash(both[i], partition_first_index(m.h.p), LOG_INDEX(committed),
                                        UINT32_MAX, hashes[i], &last, NULL),
                         0);
    }
    assert_memory_equal(hashes[0], hashes[1], PARTITION_HASH_SIZE);
}

static void run_history(void)
{
    committed = 0;
    model_open(&m, seed);
    harness_init(&follower, seed, 1);
    follower.options.on_demand = true;
    assert_int_equal(harness_open(&follower, NULL), 0);
    while (m.h.last < MODEL_MAX / 2) {
        step();
    }
    for (int64_t producer = 0; producer < PRODUCERS; producer++) {
        (void)model_end(&m, producer, ENTRY_ABORT);
    }
    compact_both(0);
    compact_both(m.now_ms + 1);
    compare_replicas();
    harness_close(&follower);
    harness_close(&m.h);
}

static void any_history__shows_exactly_the_committed_records_on_each_replica(void **state)
{
    (void)state;
    const char *text = getenv("WEIR_SEEDS");
    uint64_t n = text != NULL ? strtoull(text, NULL, 10) : SEEDS;
    for (seed = 1; seed <= n; seed++) {
        run_history();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_history__shows_exactly_the_committed_records_on_each_replica),
    };
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    if (failures != 0) {
        print_error("seed %llu\n", (unsigned long long)seed);
    }
    return failures;
}
