/* Packs and merged segments: a log with them equals one that is compacted without them.
 * WEIR_MAKE_GOLDEN=1 writes the golden file again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/logging.h"
#include "compress.h"
#include "damage.h"
#include "log/dump.h"
#include "log/partition_priv.h"

#define GOLDEN           "tests/golden/log/frame_v2.bin"
#define GOLDEN_DECISIONS "tests/golden/log/frame_v2_decisions.bin"
#define ENTRIES          120
#define NOBODY           (-1)

static struct harness h, other;
static struct error err;
static const struct compact_rule by_half = {.limit = {INT64_MAX}};
static int64_t now_ms;
static int32_t sequences[4];

/* --- Failing allocations --- */

static unsigned allocations_left; /* the one that reaches 0 fails */

void *__real_malloc(size_t n);
void *__real_calloc(size_t n, size_t size);
void *__real_realloc(void *p, size_t n);
void *__wrap_malloc(size_t n);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_realloc(void *p, size_t n);

static bool allocation_fails(void)
{
    return allocations_left > 0 && --allocations_left == 0;
}

void *__wrap_malloc(size_t n)
{
    return allocation_fails() ? NULL : __real_malloc(n);
}

void *__wrap_calloc(size_t n, size_t size)
{
    return allocation_fails() ? NULL : __real_calloc(n, size);
}

void *__wrap_realloc(void *p, size_t n)
{
    return allocation_fails() ? NULL : __real_realloc(p, n);
}

/* --- Logs --- */

static void open_empty(struct harness *of)
{
    harness_init(of, 7, of == &other);
    of->options.segment_bytes = of == &other ? 12288 : 8192;
    assert_int_equal(harness_open(of, &err), 0);
}

/* Every second batch has its producer's times. Those with over three records are compressed. */
static void append(const char *key, unsigned records, int64_t producer)
{
    struct bytes out;
    struct batch_builder b;
    const struct entry_stamp stamp = {partition_end_offset(h.p), LOG_TERM(h.term), ++now_ms, 5};
    bytes_init(&out, PAYLOAD_MAX);
    batch_begin(&b, &out, 5);
    for (unsigned i = 0; i < records; i++) {
        batch_add(&b, 5, key, strlen(key), "value", 5);
    }
    if (producer != NOBODY) {
        b.producer = (struct batch_producer){.id = producer, .sequence = sequences[producer]};
        sequences[producer] += (int32_t)records;
    }
    assert_true(batch_finish(&b) > 0);
    if (records > 3) {
        compress_batch((enum encoder)(records - 3), &out);
    }
    if (h.last % 2 == 0) {
        assert_non_null(bytes_reserve(&out, ENTRY_TRAILER_SIZE));
        entry_stamp(out.data, &stamp);
        out.len += ENTRY_TRAILER_SIZE;
    } else {
        batch_stamp(out.data, stamp.base, stamp.term, stamp.append_ms);
    }
    harness_append_raw(&h, h.term, LOG_ENTRY_BATCH, out.data, (uint32_t)out.len);
    harness_run(&h);
    bytes_close(&out);
}

/* The next entry closes the segment. */
static void decide(void)
{
    partition_compact(h.p, partition_end_offset(h.p), 0);
    harness_append_type(&h, LOG_ENTRY_BARRIER);
    harness_run(&h);
}

static void append_decision(void)
{
    uint8_t payload[CONTROL_SIZE];
    control_encode(&(struct control){CONTROL_COMPACT, partition_end_offset(h.p), now_ms}, payload);
    harness_append_raw(&h, h.term, LOG_ENTRY_CONTROL, payload, sizeof(payload));
    harness_run(&h);
}

static void settle(struct harness *of)
{
    for (int i = 0; i < 30; i++) {
        fault_env_advance(of->env, 100000);
    }
}

static void compact(struct harness *of)
{
    partition_set_commit(of->p, partition_last_index(of->p));
    settle(of);
}

static void pack(struct harness *of)
{
    partition_allow_packs(of->p);
    compact(of);
}

static void stop(void)
{
    harness_run(&h);
    partition_close(h.p);
    h.p = NULL;
    harness_run(&h);
}

/* What must not depend on packs. */
struct summary {
    uint8_t hash[PARTITION_HASH_SIZE];
    uint8_t producers[512];
};
static struct summary expected;

static struct summary summary_of(struct harness *of)
{
    struct summary s = {0};
    struct log_index last;
    struct bytes out;
    assert_int_equal(
        partition_hash(of->p, LOG_INDEX(1), LOG_INDEX(h.last), UINT64_MAX, s.hash, &last, &err), 0);
    bytes_init(&out, sizeof(s.producers));
    producers_encode(partition_producers(of->p), &out);
    assert_int_equal(bytes_error(&out), 0);
    memcpy(s.producers, out.data, out.len);
    bytes_close(&out);
    return s;
}

static void assert_expected(struct harness *of)
{
    struct summary s = summary_of(of);
    assert_memory_equal(&s, &expected, sizeof(s));
}

static int replicate_entry(void *data, const struct partition_entry *e)
{
    const uint64_t *last = data;
    assert_int_equal(e->index.v, other.last + 1);
    harness_append_raw(&other, e->term.v, e->type, e->payload, e->len);
    harness_run(&other);
    assert_int_equal(other.last_status, 0);
    return e->index.v == *last;
}

/* Opens a follower that has received first..last from `h`, and the others as they were written. */
static void open_follower(uint64_t first, uint64_t last)
{
    open_empty(&other);
    partition_compact(other.p, h.p->begin.compacted, 0);
    while (other.last < h.last) {
        const struct model_entry *e = &h.model[other.last + 1];
        if (other.last + 1 == first) {
            assert_true(partition_read(h.p, LOG_INDEX(first), UINT64_MAX, replicate_entry, &last,
                                       &err) >= 0);
            continue;
        }
        harness_append_raw(&other, e->term, e->type, e->payload, e->len);
        harness_run(&other);
        assert_int_equal(other.last_status, 0);
    }
}

static void expect_as_without_packs(void)
{
    open_follower(0, 0);
    compact(&other);
    expected = summary_of(&other);
    harness_close(&other);
}

/* Two keys and two terms. Producer 0 expires, 1 stops early, and 2 writes until the end. */
static int setup(void **state)
{
    (void)state;
    now_ms = 1000;
    memset(sequences, 0, sizeof(sequences));
    open_empty(&h);
    append("rare", 1, NOBODY);
    append("often", 1, 0);
    now_ms += 2 * PRODUCER_EXPIRY_MS;
    while (h.last < ENTRIES) {
        int64_t producer = h.last < 20 ? 1 : 2;
        h.term = h.last < 70 ? 1 : 2;
        append("often", 1 + (unsigned)(h.last % 7 / 3), h.last % 30 == 0 ? NOBODY : producer);
    }
    decide();
    expect_as_without_packs();
    return 0;
}

/* A batch of each encoder loses records, and decisions lie between the updates of a key. */
static int setup_mixed(void **state)
{
    (void)state;
    now_ms = 1000;
    open_empty(&h);
    for (unsigned encoder = ENCODER_GZIP; encoder < ENCODERS; encoder++) {
        append((char[]){(char)('a' + encoder), 0}, 3 + encoder, NOBODY);
    }
    while (h.last < ENTRIES / 2) {
        append("often", 1 + (unsigned)(h.last % 7 / 3), NOBODY);
        append_decision();
    }
    decide();
    expect_as_without_packs();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    harness_close(&h);
    return 0;
}

static int count_segment(void *data, const char *name)
{
    *(unsigned *)data += segment_name_parse(name, SEGMENT_SUFFIX) != 0;
    return 0;
}

static unsigned segment_files(void)
{
    unsigned n = 0;
    assert_int_equal(env_dir_list(h.env, HARNESS_DIR, count_segment, &n, &err), 0);
    return n;
}

static void assert_small(void)
{
    assert_int_equal(segment_files(), h.p->n_segments);
    assert_in_range(partition_size_bytes(h.p) - (uint64_t)h.p->n_segments * SEGMENT_HEADER_SIZE, 0,
                    3000);
}

/* --- Without faults --- */

static void compacted_log__is_packed_and_merged_only_when_allowed(void **state)
{
    (void)state;
    unsigned files = segment_files();
    compact(&h);
    assert_true(files > 4 && segment_files() == files);
    assert_true(partition_size_bytes(h.p) > files * SEGMENT_HEADER_SIZE + ENTRIES * 112);
    pack(&h);
    assert_expected(&h);
    for (unsigned round = 0; round < 4; round++) {
        assert_small();
        assert_int_equal(segment_files(), 2);
        for (unsigned i = 0; i < 60; i++) {
            append("often", 1, 2);
        }
        decide();
        compact(&h);
    }
}

static int check_codec(void *data, const struct partition_entry *e)
{
    struct batch_info info;
    enum encoder encoder = *(const bool *)data ? (enum encoder)e->index.v : ENCODER_NONE;
    assert_int_equal(batch_check(e->payload, e->len, &info, &err), 0);
    assert_int_equal(info.record_count, 1);
    assert_int_equal(batch_codec_of(&info), encoder_codec(encoder));
    return e->index.v + 1 == ENCODERS;
}

static void assert_codecs(struct harness *of, bool are_kept)
{
    assert_int_equal(partition_read(of->p, LOG_INDEX(1), UINT64_MAX, check_codec, &are_kept, &err),
                     1);
    assert_expected(of);
}

static void codecs__are_kept_only_when_allowed_and_do_not_change_the_hash(void **state)
{
    (void)state;
    open_follower(0, 0);
    compact(&other);
    assert_codecs(&other, false);
    harness_close(&other);
    pack(&h);
    assert_codecs(&h, true);
}

static void many_rounds__leave_a_few_bytes_each(void **state)
{
    (void)state;
    pack(&h);
    for (unsigned round = 0; round < 50; round++) {
        append("often", 1, NOBODY);
        append_decision();
        compact(&h);
        append_decision(); /* closes the segment */
        compact(&h);
    }
    assert_small();
    expect_as_without_packs();
    assert_expected(&h);
}

static void follower__can_change_leaders_inside_a_pack(void **state)
{
    (void)state;
    pack(&h);
    for (uint64_t first = 1; first + 1 < h.last; first += 9) {
        open_follower(first, first == 1 ? h.last : first + 23);
        pack(&other);
        assert_expected(&other);
        harness_close(&other);
    }
}

static void producers__are_rebuilt_without_state_files(void **state)
{
    (void)state;
    pack(&h);
    stop();
    for (unsigned i = 1; i <= h.last + 1; i++) {
        char path[64];
        (void)snprintf(path, sizeof(path), HARNESS_DIR "/%020u.state", i);
        (void)env_unlink(h.env, path, NULL);
    }
    fault_env_remove(h.env, HARNESS_DIR "/00000000000000000001.index");
    assert_int_equal(harness_open(&h, &err), 0);
    assert_expected(&h);
    assert_true(
        producers_may_resume(partition_producers(h.p), &(struct batch_producer){.sequence = 1}));
}

static void assert_new_follower_is_expected(void)
{
    open_follower(1, h.last);
    assert_expected(&other);
    harness_close(&other);
}

static void uncommitted_batches__displace_none_of_their_producer(void **state)
{
    (void)state;
    uint64_t commit = h.last;
    for (unsigned i = 0; i < PRODUCER_BATCHES; i++) {
        append("often", 1, 1);
    }
    partition_allow_packs(h.p);
    partition_set_commit(h.p, LOG_INDEX(commit));
    settle(&h);
    assert_int_equal(harness_truncate(&h, commit + 1), 0);
    compact(&h);
    assert_small();
    assert_new_follower_is_expected();
}

static void segment_before_an_uncommitted_one__is_not_merged(void **state)
{
    (void)state;
    pack(&h);
    append("often", 1, 2);
    decide();
    partition_set_commit(h.p, LOG_INDEX(h.last - 1));
    assert_true(compact_takes_part(h.p, h.p->segments[1]));
    assert_int_equal(compact_mergeable(h.p, 0), 0);
    partition_set_commit(h.p, LOG_INDEX(h.last));
    assert_int_equal(compact_mergeable(h.p, 0), 1);
}

static void replica_that_lost_its_producers__keeps_their_batches(void **state)
{
    (void)state;
    producers_forget(&h.p->state.now.producers, 0);
    pack(&h);
    assert_new_follower_is_expected();
}

static void fetch__gives_each_committed_offset_once(void **state)
{
    (void)state;
    struct bytes out;
    bytes_init(&out, 1 << 20);
    pack(&h);
    stop();
    assert_int_equal(harness_open(&h, &err), 0);
    for (uint64_t commit = 2; commit < ENTRIES; commit++) {
        struct log_offset next, from = batch_base_offset(h.model[commit / 2].payload);
        struct entry_info info;
        partition_set_commit(h.p, LOG_INDEX(commit));
        bytes_reset(&out);
        enum fetch_form form = (enum fetch_form)(commit % FETCH_FROM_RECORDS);
        assert_int_equal(partition_fetch_as(h.p, form, from, 1 << 20, &out, &next, &err), 0);
        assert_int_equal(next.v, batch_base_offset(h.model[commit + 1].payload).v);
        assert_in_range(out.len, 1, 1000);
        for (size_t at = 0; at < out.len; at += info.size) {
            assert_int_equal(entry_check(out.data + at, out.len - at, &info, &err), 0);
            assert_int_equal(info.batch.base_offset.v, from.v);
            from.v = entry_end(&info);
        }
        assert_int_equal(from.v, next.v);
    }
    bytes_close(&out);
}

/* --- Faults --- */

static void on_dumped(void *data, const struct dump_entry *e)
{
    uint64_t *last = data;
    assert_int_equal(e->frame.index.v, *last + 1);
    *last = frame_last(&e->frame);
}

static void on_damage(void *data, const char *file, uint64_t at, uint64_t next, const char *what)
{
    (void)data;
    (void)at;
    (void)next;
    fail_msg("%s: %s", file, what);
}

static void assert_recovers(enum fault_restart how)
{
    uint64_t last = 0;
    stop();
    fault_env_crash_at(h.env, 0);
    fault_env_fail_at(h.env, 0, 0);
    fault_env_restart(h.env, how);
    assert_int_equal(
        log_dump(h.env, HARNESS_DIR, 0, &(struct dump_events){&last, on_dumped, on_damage}, &err),
        0);
    assert_int_equal(last, h.last);
    assert_int_equal(harness_open(&h, &err), 0);
    pack(&h);
    assert_expected(&h);
    assert_small();
}

static struct fault_image *save(void)
{
    stop();
    return fault_env_save(h.env);
}

static void load(const struct fault_image *image)
{
    stop();
    fault_env_restore(h.env, image);
    assert_int_equal(harness_open(&h, &err), 0);
}

static void crash_or_disk_error__at_every_step_loses_nothing(void **state)
{
    (void)state;
    static const struct {
        enum fault_restart how;
        int status; /* 0: a crash */
    } faults[] = {{FAULT_KILL, 0},
                  {FAULT_LOSE_ALL, 0},
                  {FAULT_TEAR, 0},
                  {FAULT_TEAR, WEIR_EIO},
                  {FAULT_LOSE_ALL, WEIR_ENOSPC}};
    struct fault_image *image = save();
    load(image);
    unsigned before = fault_env_steps(h.env);
    pack(&h);
    unsigned steps = fault_env_steps(h.env) - before;
    assert_int_equal(segment_files(), 2);
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        for (unsigned step = 1; step <= steps; step++) {
            load(image);
            if (faults[i].status == 0) {
                fault_env_crash_at(h.env, fault_env_steps(h.env) + step);
            } else {
                fault_env_fail_at(h.env, fault_env_steps(h.env) + step, faults[i].status);
            }
            pack(&h);
            assert_recovers(faults[i].how);
        }
    }
    fault_image_free(image);
}

static void lack_of_memory__at_every_allocation_costs_only_time(void **state)
{
    (void)state;
    struct fault_image *image = save();
    for (unsigned n = 1, left = 0; left == 0; n++) {
        load(image);
        allocations_left = n;
        pack(&h);
        left = allocations_left;
        allocations_left = 0;
        assert_recovers(FAULT_KILL);
    }
    fault_image_free(image);
}

static void retention__at_any_time_of_a_merge_leaves_a_whole_log(void **state)
{
    (void)state;
    struct log_offset start = h.p->segments[2]->first_offset;
    struct fault_image *image = save();
    for (uint64_t ms = 0; ms < 60; ms++) {
        struct log_index next;
        load(image);
        partition_allow_packs(h.p);
        partition_set_commit(h.p, LOG_INDEX(h.last));
        fault_env_advance(h.env, ms * 1000);
        partition_set_keep(h.p, LOG_INDEX(h.last));
        partition_set_start(h.p, start);
        settle(&h);
        stop();
        fault_env_restart(h.env, FAULT_LOSE_ALL);
        assert_int_equal(harness_open(&h, &err), 0);
        assert_true(h.p->begin.first_offset.v <= start.v);
        assert_int_equal(partition_check(h.p, partition_first_index(h.p), UINT64_MAX, &next, &err),
                         0);
        assert_int_equal(next.v, h.last + 1);
    }
    fault_image_free(image);
}

static void damaged_pack__is_repaired_from_single_entries(void **state)
{
    (void)state;
    pack(&h);
    uint64_t end = h.p->segments[0]->s.end;
    struct fault_image *image = save();
    for (uint64_t at = SEGMENT_HEADER_SIZE; at < end; at += 41) {
        struct log_index next;
        size_t size;
        load(image);
        stop();
        fault_env_data(h.env, HARNESS_DIR "/00000000000000000001.log", &size)[at] ^= 1;
        if (at % 2 == 0) {
            fault_env_remove(h.env, HARNESS_DIR "/00000000000000000001.index");
        }
        assert_int_equal(harness_open(&h, &err), 0);
        assert_int_equal(partition_check(h.p, LOG_INDEX(1), UINT64_MAX, &next, &err),
                         WEIR_ECORRUPT);
        while (partition_damaged(h.p)) {
            assert_int_equal(damage_repair_some(&h, 1 + (unsigned)(at % 3), &err), 0);
        }
        assert_recovers(FAULT_LOSE_ALL);
    }
    fault_image_free(image);
}

/* --- The format --- */

static bool add_entry(struct pack *p, uint32_t offsets)
{
    uint8_t batch[BATCH_HEADER_SIZE];
    const struct frame f = {.len = sizeof(batch),
                            .type = LOG_ENTRY_BATCH,
                            .term = LOG_TERM(3),
                            .index = LOG_INDEX(10 + p->entries),
                            .base_offset = LOG_OFFSET(500 + p->offsets)};
    batch_empty(batch, offsets);
    batch_stamp(batch, f.base_offset, f.term, 9000 + p->entries);
    if (!pack_has_room(p, &f, batch)) {
        return false;
    }
    pack_add(p, &f, batch);
    return true;
}

static void pack__ends_at_its_limits_of_entries_offsets_and_bytes(void **state)
{
    (void)state;
    static const struct {
        uint32_t sizes[2], entries;
    } rows[] = {{{1, 1}, 65536}, {{1000, 1000}, 1000}, {{1, 2}, 4020}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct pack p;
        pack_init(&p);
        while (add_entry(&p, rows[i].sizes[p.entries % 2])) {}
        assert_int_equal(pack_finish(&p, p.append_ms), 0);
        assert_int_equal(p.frame.more + 1, rows[i].entries);
        assert_true(blank_forgotten_ms(p.payload.data) >= p.append_ms);
        p.frame.more--;
        assert_false(pack_is_valid(&p.frame, p.payload.data));
        pack_close(&p);
    }
}

/* Closes the pack. */
static void assert_golden(struct pack *p, const char *path)
{
    uint8_t made[256], golden[sizeof(made)];
    assert_int_equal(pack_finish(p, 77), 0);
    size_t size = frame_size(p->frame.len);
    assert_true(size < sizeof(made));
    frame_write(made, &p->frame, p->payload.data);
    frame_seal(made, frame_seed(42), LOG_INDEX(9));
    pack_close(p);
    if (getenv("WEIR_MAKE_GOLDEN") != NULL) {
        FILE *out = fopen(path, "wbe");
        assert_non_null(out);
        assert_int_equal(fwrite(made, 1, size, out), size);
        assert_int_equal(fclose(out), 0);
    }
    FILE *in = fopen(path, "rbe");
    assert_non_null(in);
    assert_int_equal(fread(golden, 1, sizeof(golden), in), size);
    assert_int_equal(fclose(in), 0);
    assert_memory_equal(made, golden, size);
}

static void pack__has_the_bytes_of_the_golden_file(void **state)
{
    (void)state;
    static const uint32_t sizes[] = {1, 1, 1, 1, 300, 2, 2, 1};
    struct pack p;
    pack_init(&p);
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        assert_true(add_entry(&p, sizes[i]));
    }
    assert_golden(&p, GOLDEN);
}

static bool add_decision(struct pack *p, int64_t offset, int64_t time_ms)
{
    uint8_t payload[CONTROL_SIZE];
    const struct frame f = {.len = sizeof(payload),
                            .type = LOG_ENTRY_CONTROL,
                            .term = LOG_TERM(3),
                            .index = LOG_INDEX(10 + p->entries)};
    control_encode(&(struct control){CONTROL_COMPACT, {offset}, time_ms}, payload);
    if (!pack_has_room(p, &f, payload)) {
        return false;
    }
    pack_add(p, &f, payload);
    return true;
}

static void pack_with_decisions__has_the_bytes_of_the_golden_file(void **state)
{
    (void)state;
    struct pack p;
    pack_init(&p);
    assert_false(add_decision(&p, 500, 0));
    assert_true(add_entry(&p, 2) && add_decision(&p, 502, 0) && add_entry(&p, 2));
    assert_true(add_decision(&p, 504, 8000) && add_decision(&p, 503, 8000));
    assert_golden(&p, GOLDEN_DECISIONS);
}

static void pack_with_decisions__ends_at_its_limit_of_bytes(void **state)
{
    (void)state;
    struct pack p;
    pack_init(&p);
    assert_true(add_entry(&p, 1));
    for (int64_t value = INT64_MAX; add_decision(&p, value, value); value = INT64_MAX - value) {}
    assert_int_equal(pack_finish(&p, 77), 0);
    assert_in_range(p.frame.len, PACK_BYTES_MAX - 40, PACK_BYTES_MAX);
    p.payload.data[BATCH_HEADER_SIZE + 2] ^= 1; /* a negative offset */
    assert_false(pack_is_valid(&p.frame, p.payload.data));
    pack_close(&p);
}

static void open_segment__is_compactable_once_it_is_large(void **state)
{
    (void)state;
    struct log_offset upto;
    harness_init(&h, 7, 0);
    h.options.segment_bytes = 4 << 20;
    assert_int_equal(harness_open(&h, &err), 0);
    while (partition_size_bytes(h.p) <= 1 << 20) {
        assert_false(partition_compactable(h.p, &by_half, &upto));
        harness_append(&h, 1, 5000);
        harness_run(&h);
        partition_set_commit(h.p, LOG_INDEX(h.last));
    }
    assert_false(partition_compactable(h.p, &(struct compact_rule){.limit = {1}}, &upto));
    assert_true(partition_compactable(h.p, &by_half, &upto));
    assert_int_equal(upto.v, partition_high_watermark(h.p).v);

    struct compact_rule lagging = {0}; /* younger records keep arriving */
    for (unsigned i = 0; i < 5; i++) {
        lagging.limit = partition_end_offset(h.p);
        harness_append(&h, 1, 5000);
        harness_run(&h);
    }
    partition_set_commit(h.p, LOG_INDEX(h.last));
    assert_true(partition_compactable(h.p, &lagging, &upto));
    assert_int_equal(upto.v, lagging.limit.v);
    harness_close(&h);
}

static void segment_that_a_round_closes__returns_its_reserve(void **state)
{
    (void)state;
    size_t size;
    harness_init(&h, 7, 0);
    h.options.segment_bytes = 1 << 20;
    assert_int_equal(harness_open(&h, &err), 0);
    append("only", 1, NOBODY);
    decide();
    pack(&h);
    assert_non_null(fault_env_data(h.env, HARNESS_DIR "/00000000000000000001.log", &size));
    assert_int_equal(size, 2 * SEGMENT_HEADER_SIZE);
    harness_close(&h);
}

int main(void)
{
#define TEST(name)  cmocka_unit_test_setup_teardown(name, setup, teardown)
#define MIXED(name) {#name " (mixed)", name, setup_mixed, teardown, NULL}
    const struct CMUnitTest tests[] = {
        TEST(compacted_log__is_packed_and_merged_only_when_allowed),
        TEST(follower__can_change_leaders_inside_a_pack),
        TEST(producers__are_rebuilt_without_state_files),
        TEST(uncommitted_batches__displace_none_of_their_producer),
        TEST(segment_before_an_uncommitted_one__is_not_merged),
        TEST(replica_that_lost_its_producers__keeps_their_batches),
        TEST(fetch__gives_each_committed_offset_once),
        TEST(crash_or_disk_error__at_every_step_loses_nothing),
        TEST(lack_of_memory__at_every_allocation_costs_only_time),
        TEST(retention__at_any_time_of_a_merge_leaves_a_whole_log),
        TEST(damaged_pack__is_repaired_from_single_entries),
        MIXED(codecs__are_kept_only_when_allowed_and_do_not_change_the_hash),
        MIXED(many_rounds__leave_a_few_bytes_each),
        MIXED(follower__can_change_leaders_inside_a_pack),
        MIXED(crash_or_disk_error__at_every_step_loses_nothing),
        MIXED(lack_of_memory__at_every_allocation_costs_only_time),
        MIXED(damaged_pack__is_repaired_from_single_entries),
        cmocka_unit_test(pack_with_decisions__has_the_bytes_of_the_golden_file),
        cmocka_unit_test(pack_with_decisions__ends_at_its_limit_of_bytes),
        cmocka_unit_test(pack__ends_at_its_limits_of_entries_offsets_and_bytes),
        cmocka_unit_test(pack__has_the_bytes_of_the_golden_file),
        cmocka_unit_test(open_segment__is_compactable_once_it_is_large),
        cmocka_unit_test(segment_that_a_round_closes__returns_its_reserve),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
