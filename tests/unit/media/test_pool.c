/* The pool of pictures, its way through RTMP and intake, and a worker's loan. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "media/codec/h264.h"
#include "media/intake/intake.h"
#include "media/pool/loan.h"
#include "media/rtmp/chunk.h"
#include "media_golden.h"

#define MIB ((size_t)1 << 20)

static struct pool *pool;
static struct loan *loan;
static struct bytes frames;
static uint8_t large[MIB];

static int setup(void **state)
{
    (void)state;
    pool = pool_new();
    loan = loan_new(pool);
    bytes_init(&frames, MIB);
    return loan == NULL;
}

static int teardown(void **state)
{
    (void)state;
    pool_unref(pool);
    loan_unref(loan);
    bytes_close(&frames);
    return 0;
}

static size_t resident_bytes(void)
{
    struct stat st;
    assert_int_equal(fstat(pool_fd(pool), &st), 0);
    return (size_t)st.st_blocks * 512;
}

static void pool__is_read_only_for_a_worker(void **state)
{
    (void)state;
    const uint8_t *held = pool_hold(pool, (const uint8_t *)"abc", 3);
    void *view = (void *)(uintptr_t)pool_view_map(dup(pool_fd(pool))).base;
    assert_int_equal(mprotect(view, MIB, PROT_READ | PROT_WRITE), -1);
    assert_int_equal(madvise(view, MIB, MADV_REMOVE), -1);
    assert_int_equal(write(pool_fd(pool), "x", 1), -1);
    assert_int_equal(ftruncate(pool_fd(pool), 0), -1);
    assert_memory_equal(view, "abc", 3);
    assert_null(pool_view_map(STDERR_FILENO).base);
    pool_release(pool, held, 3);
}

static void pool__keeps_held_bytes_and_reuses_the_others(void **state)
{
    struct wire_span held[16] = {{0}};
    (void)state;
    for (size_t i = 0; i < 1016; i++) {
        struct wire_span *h = &held[i % 16];
        if (h->data != NULL) {
            assert_int_equal(memcmp(h->data, memset(large, (uint8_t)(i - 16), h->len), h->len), 0);
            pool_release(pool, h->data, h->len);
        }
        if (i < 1000) {
            h->len = 1 + i * i * 7919 % 300000;
            h->data = pool_hold(pool, memset(large, (uint8_t)i, h->len), h->len);
            assert_non_null(h->data);
        }
        pool_trim(pool);
        assert_true(resident_bytes() <= 10 * MIB);
    }
}

static bool lend(int64_t dts, bool key, const void *data, size_t len)
{
    return loan_lend(loan, &(struct wire_video){dts, 0, key, data, len}, &frames);
}

static void gather_empty(uint8_t rendition, int64_t start)
{
    const struct wire_part part = {.rendition = rendition, .start = start, .data = large + 1};
    assert_int_equal(loan_gather(loan, &part, large), 0);
}

static void loan__keeps_pictures_until_a_part_follows_their_group(void **state)
{
    (void)state;
    for (size_t i = 0; i < POOL_BYTES / MIB; i++) {
        assert_true(lend((int64_t)i, i == 0, large, MIB));
    }
    assert_false(lend(100, true, large, MIB)); /* the pool is full */
    gather_empty(0, 99);
    gather_empty(1, 100);
    assert_false(lend(101, false, large, MIB));
    gather_empty(0, 100);
    assert_true(lend(102, false, large, MIB));
    for (unsigned i = 0; i < 256; i++) {
        pool_trim(pool);
    }
    assert_true(resident_bytes() <= 4 * MIB);
}

/* Lends three pictures, and appends a part with two ranges in "<->". */
static int gather(const struct wire_range ranges[2])
{
    struct bytes packed;
    struct wire_frame f;
    assert_true(lend(1, true, "aa", 2) && lend(2, false, "bbb", 3) && lend(3, false, "c", 1));
    size_t at = frames.len;
    bytes_init(&packed, MIB);
    wire_put_range(&packed, &ranges[0]);
    wire_put_range(&packed, &ranges[1]);
    struct wire_part part = {
        .data = (const uint8_t *)"<->", .len = 3, .ranges = packed.data, .n_ranges = 2};
    wire_put_part(&frames, &part);
    bytes_close(&packed);
    assert_int_equal(wire_next(frames.data + at, frames.len - at, &f, NULL), 1);
    int rc = wire_get_part(&f, &part);
    return rc < 0 ? rc : loan_gather(loan, &part, large);
}

static void loan__completes_a_part_as_in_the_golden_file(void **state)
{
    (void)state;
    assert_int_equal(gather((struct wire_range[]){{1, 2, 3}, {2, 5, 1}}), 0);
    assert_memory_equal(large, "<bbb-c>", 7);
    wire_put_due(&frames, 45000);
    if (getenv("WEIR_GOLDEN_WRITE") != NULL) {
        golden_write("worker_wire_lent.bin", &frames);
    }
    struct bytes golden = golden_read("worker_wire_lent.bin");
    assert_int_equal(golden.len, frames.len);
    assert_memory_equal(golden.data, frames.data, frames.len);
    bytes_close(&golden);
}

static void loan__refuses_every_other_range(void **state)
{
    static const struct wire_range wrong[][2] = {
        {{1, 0, 2}, {1, 0, 2}},          /* twice */
        {{1, 2, 3}, {1, 0, 2}},          /* out of order */
        {{1, 0, 2}, {1, 2, 4}},          /* too long */
        {{1, 0, 2}, {1, 2, UINT32_MAX}}, /* too long for any part */
        {{1, 0, 2}, {1, POOL_BYTES, 3}}, /* outside of the pool */
        {{2, 0, 2}, {1, 2, 3}},          /* backwards in the part */
        {{1, 0, 2}, {4, 2, 3}},          /* behind the part */
    };
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(gather(wrong[i]), WEIR_EPROTO);
        assert_int_equal(teardown(state), 0);
        assert_int_equal(setup(state), 0);
    }
}

static void on_track(void *data, const struct wire_track *t)
{
    if (t->type == WIRE_VIDEO && !t->fills) {
        assert_ptr_equal(pool_hold(pool, t->video.data, t->video.len), t->video.data);
        pool_release(pool, t->video.data, t->video.len);
        ++*(unsigned *)data;
    }
}

static void on_message(void *data, bool video, uint32_t ms, const uint8_t *body, size_t len)
{
    enum rtmp_media type = video ? RTMP_VIDEO : RTMP_AUDIO;
    struct rtmp_reader reader;
    struct rtmp_message m;
    struct cursor c;
    rtmp_reader_init(&reader);
    reader.pool = pool;
    bytes_reset(&frames);
    rtmp_put_message(&frames, reader.chunk_size, 4, (uint8_t)type, 1, body, len);
    cursor_init(&c, frames.data, frames.len);
    assert_int_equal(rtmp_reader_next(&reader, &c, &m, NULL), 1);
    assert_int_equal(intake_media(data, type, ms, m.body, m.len, NULL), 0);
    rtmp_reader_close(&reader);
}

static void pictures__leave_intake_inside_the_pool(void **state)
{
    unsigned n = 0;
    struct intake *intake = NULL;
    (void)state;
    assert_int_equal(intake_new(1000, &(struct intake_events){&n, NULL, on_track}, &intake), 0);
    intake_set_pool(intake, pool);
    golden_messages("rtmp_ffmpeg.bin", on_message, intake);
    assert_int_equal(n, 75);
    intake_free(intake);
}

static void pictures__stay_in_place_unless_they_need_a_repair(void **state)
{
    /* A delimiter, a slice, a delimiter. */
    static const uint8_t units[] = {0, 0, 0, 2, 9, 16, 0, 0, 0, 2, 0x65, 1, 0, 0, 0, 2, 9, 16};
    static const uint8_t nested[] = {0, 0, 0, 5, 0, 0, 1, 0x65, 1};
    struct h264_unit u;
    size_t from = 0;
    (void)state;
    assert_true(h264_find_unit(units, 12, &from, &u) && from == 6 && u.idr);
    assert_false(h264_find_unit(units, 11, &from, &u));
    assert_false(h264_find_unit(units, sizeof(units), &from, &u));
    assert_false(h264_find_unit(nested, sizeof(nested), &from, &u));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pool__is_read_only_for_a_worker),
        TEST(pool__keeps_held_bytes_and_reuses_the_others),
        TEST(loan__keeps_pictures_until_a_part_follows_their_group),
        TEST(loan__completes_a_part_as_in_the_golden_file),
        TEST(loan__refuses_every_other_range),
        TEST(pictures__leave_intake_inside_the_pool),
        TEST(pictures__stay_in_place_unless_they_need_a_repair),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
