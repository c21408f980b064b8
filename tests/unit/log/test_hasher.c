/* Hashes of batches that compaction has compressed again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "harness.h"
#include "log/partition_hasher.h"
#include "log/records/batch_compress.h"

static struct harness h, other;
static struct error err;

/* A batch that has lost a record, and another entry. */
static void open_with_thinned(struct harness *of, enum batch_codec codec)
{
    static const uint8_t zeros[PARTITION_HASH_QUICK_BYTES];
    struct bytes plain, out;
    struct batch_builder b;
    bytes_init(&plain, BATCH_PLAIN_MAX);
    bytes_init(&out, BATCH_PLAIN_MAX);
    batch_begin(&b, &plain, 5);
    batch_add(&b, 5, "k", 1, "old", 3);
    batch_add(&b, 5, "k", 1, zeros, sizeof(zeros));
    assert_true(batch_finish(&b) > 0);
    harness_init(of, 7, false);
    assert_int_equal(harness_open(of, &err), 0);
    batch_stamp(plain.data, LOG_OFFSET(0), LOG_TERM(of->term), 5);
    assert_int_equal(batch_compress(plain.data, plain.len,
                                    (struct batch_compression){.codec = codec}, &out, &err),
                     0);
    harness_append_raw(of, of->term, LOG_ENTRY_BATCH, out.data, (uint32_t)out.len);
    harness_run(of);
    partition_compact(of->p, partition_end_offset(of->p), 0);
    harness_append_type(of, LOG_ENTRY_BARRIER);
    harness_run(of);
    partition_allow_packs(of->p);
    partition_set_commit(of->p, partition_last_index(of->p));
    for (int i = 0; i < 30; i++) {
        fault_env_advance(of->env, 100000);
    }
    bytes_close(&plain);
    bytes_close(&out);
}

static void hash__leaves_a_large_expansion_to_its_caller(void **state)
{
    (void)state;
    uint8_t whole[PARTITION_HASH_SIZE], stepped[PARTITION_HASH_SIZE];
    struct partition_hasher hasher;
    struct log_index first = LOG_INDEX(1), last;
    open_with_thinned(&h, BATCH_CODEC_ZSTD);
    open_with_thinned(&other, BATCH_CODEC_GZIP);
    assert_int_equal(partition_hash(other.p, first, first, UINT64_MAX, whole, &last, &err), 0);
    assert_int_equal(partition_hasher_init(&hasher, first, first, UINT64_MAX, &err), 0);
    assert_int_equal(partition_hasher_step(&hasher, h.p, 1, stepped, &err),
                     PARTITION_HASH_DEFERRED);
    assert_int_equal(hasher.bytes_hashed, 0);
    harness_close(&h);
    harness_close(&other);
    assert_int_equal(partition_hasher_expand(&hasher, stepped, &err), 1);
    assert_true(hasher.bytes_hashed > PARTITION_HASH_QUICK_BYTES);
    assert_memory_equal(whole, stepped, sizeof(whole));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hash__leaves_a_large_expansion_to_its_caller),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
