#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "log/batch.h"
#include "nodes/maintenance/events/queue.h"

static struct event_queue queue;
static struct bytes batch;

static int setup(void **state)
{
    (void)state;
    event_queue_reset(&queue, 0);
    bytes_init(&batch, SIZE_MAX);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    event_queue_reset(&queue, 0);
    bytes_close(&batch);
    return 0;
}

static void add(int64_t offset, size_t len)
{
    struct bytes json;
    bytes_init(&json, SIZE_MAX);
    bytes_printf(&json, "%-*lld", (int)len, (long long)offset);
    assert_int_equal(event_queue_add(&queue, offset, "room", &json), 0);
    bytes_close(&json);
}

/* Takes the next batch, as a writer does. It must begin at `base`, and have these offsets. */
static int64_t take(int64_t base, size_t bytes_max, const int64_t *offsets, unsigned n)
{
    struct batch_info info;
    struct batch_iter it;
    struct batch_record record;
    int64_t end = event_queue_batch(&queue, base, bytes_max, 1000, &batch);
    assert_int_equal(batch_check(batch.data, batch.len, &info, NULL), 0);
    assert_int_equal(info.base_offset.v, base);
    assert_int_equal(base + batch_offsets(&info), end);
    assert_int_equal(info.record_count, n);
    assert_true(batch.len <= bytes_max + BATCH_HEADER_SIZE + RECORD_OVERHEAD_MAX);
    assert_int_equal(batch_iter_init(&it, batch.data, batch.len, NULL), 0);
    for (unsigned i = 0; i < n; i++) {
        assert_int_equal(batch_iter_next(&it, &record, NULL), 1);
        assert_int_equal(record.offset.v, offsets[i]);
    }
    event_queue_drop_below(&queue, end);
    return end;
}

static void batch__has_the_offsets_of_the_source_and_ends_with_an_event(void **state)
{
    (void)state;
    add(7, 10);
    add(8, 10);
    add(500, 10);
    queue.to = 900;
    assert_int_equal(take(3, 1000, (int64_t[]){7, 8, 500}, 3), 501);
    assert_int_equal(event_queue_first(&queue), -1);
}

static void events_of_another_writer__are_not_repeated(void **state)
{
    (void)state;
    for (int64_t offset = 0; offset < 1000; offset += 2) {
        add(offset, 100);
    }
    event_queue_drop_below(&queue, 995);
    add(1000, 100);
    assert_int_equal(take(995, 1000, (int64_t[]){996, 998, 1000}, 3), 1001);
}

static void distant_event__follows_empty_batches(void **state)
{
    const int64_t far = 2 * BATCH_RECORDS_MAX + 1;
    (void)state;
    add(0, 10);
    add(far, 10);
    int64_t end = take(0, 1000, (int64_t[]){0}, 1);
    end = take(end, 1000, NULL, 0);
    end = take(end, 1000, NULL, 0);
    assert_int_equal(end, far);
    assert_int_equal(take(end, 1000, &far, 1), far + 1);
}

static void event_beyond_the_brokers_limit__becomes_a_gap(void **state)
{
    static const char gap[] =
        "{\"type\":\"gap\",\"version\":1,\"offset\":2,\"time\":1000,\"from\":2}";
    (void)state;
    add(0, 600);
    add(1, 600);
    add(2, 2000);
    add(3, 600);
    int64_t end = take(0, 1024, (int64_t[]){0}, 1);
    end = take(end, 1024, (int64_t[]){1}, 1);
    (void)take(end, 1024, (int64_t[]){2, 3}, 2);
    assert_non_null(memmem(batch.data, batch.len, gap, sizeof(gap) - 1));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(batch__has_the_offsets_of_the_source_and_ends_with_an_event),
        TEST(events_of_another_writer__are_not_repeated),
        TEST(distant_event__follows_empty_batches),
        TEST(event_beyond_the_brokers_limit__becomes_a_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
