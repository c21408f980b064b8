/* Requests behind a disk whose syncs the test holds up. */
#include <stdatomic.h>

#include "../run_until.h"
#include "pack_fixture.h"
#include "store/queue.h"

#define PART 100u

static atomic_uint n_syncs, n_to_hold;
static uint64_t now_ms = 1;

__typeof__(env_file_sync) __wrap_env_file_sync;
__typeof__(env_dir_sync) __wrap_env_dir_sync;
__typeof__(env_now_ns) __wrap_env_now_ns;

uint64_t __wrap_env_now_ns(struct env *e)
{
    (void)e;
    return now_ms * 1000000;
}

int __wrap_env_file_sync(struct env_file *file, struct error *err)
{
    unsigned number = n_syncs++;
    (void)file;
    (void)err;
    while (number < n_to_hold) {
        uv_sleep(1);
    }
    return 0;
}

int __wrap_env_dir_sync(struct env *e, const char *path, struct error *err)
{
    (void)e;
    (void)path;
    (void)err;
    return 0;
}

static void hold_syncs(unsigned n)
{
    n_syncs = 0;
    n_to_hold = n;
}

static void wait_until_held(void)
{
    while (n_syncs < n_to_hold) {
        uv_sleep(1);
    }
}

/* NULL: it was refused. */
static struct store_request *put_part(unsigned number, size_t part, enum store_priority priority,
                                      int *ret_status)
{
    const struct text object = object_of(number);
    const struct store_access access = {object.text, part * PART, priority, false};
    struct store_request *request = NULL;
    struct http_body *body = http_body_copy(bytes_of(number, SIZE) + part * PART, PART);
    int rc = store_put_start(store, &access, body, set_status, ret_status, &request, NULL);
    *ret_status = rc == 0 ? PENDING : rc;
    http_body_unref(body);
    return request;
}

static void queued_parts__share_one_sync_in_any_order(void **state)
{
    static const size_t parts[] = {0, 3, 1, 1, 2};
    int statuses[5];
    (void)state;
    hold_syncs(0);
    for (unsigned i = 0; i < 5; i++) {
        put_part(0, parts[i], STORE_LIVE, &statuses[i]);
    }
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(finish(0, &statuses[i]), 0);
    }
    assert_int_equal(n_syncs, 2);
    assert_whole(0, 4 * (size_t)PART);
    assert_int_equal(count_files(NULL), 1); /* no suspect mark */
}

static void repeated_put__joins_the_abandoned_one(void **state)
{
    int abandoned, repeated;
    (void)state;
    hold_syncs(0);
    store_request_cancel(put_part(0, 0, STORE_LIVE, &abandoned));
    store_request_cancel(put_part(0, 0, STORE_LIVE, &abandoned));
    put_part(0, 0, STORE_LIVE, &repeated);
    assert_int_equal(finish(0, &repeated), 0);
    assert_int_equal(abandoned, PENDING);
    assert_int_equal(n_syncs, 1);
    assert_whole(0, PART);
}

static void put__with_other_bytes_joins_nothing(void **state)
{
    int first;
    (void)state;
    put_part(0, 0, STORE_LIVE, &first);
    assert_int_equal(put_bytes(0, 0, bytes_of(1, PART), PART), 0);
    assert_true(is_on_disk(1) && !is_on_disk(0));
}

static void abandoned_puts__never_reach_the_disk(void **state)
{
    int statuses[32], abandoned;
    (void)state;
    for (unsigned i = 0; i < 32; i++) {
        put_part(i, 0, STORE_LIVE, &statuses[i]);
    }
    store_request_cancel(put_part(0, 1, STORE_LIVE, &abandoned));
    store_request_cancel(put_part(99, 0, STORE_LIVE, &abandoned));
    close_store();
    open_store(0, 0);
    assert_whole(0, PART);
    assert_int_equal(count_files(NULL), 32);
}

static void live_puts__sync_in_parallel_and_leave_threads_for_reads(void **state)
{
    int statuses[16];
    (void)state;
    assert_int_equal(put_range(99, 0, PART), 0);
    hold_syncs(16);
    for (unsigned i = 0; i < 16; i++) {
        put_part(i, 0, STORE_LIVE, &statuses[i]);
    }
    wait_until_held();
    assert_whole(99, PART);
    hold_syncs(0);
    for (unsigned i = 0; i < 16; i++) {
        assert_int_equal(finish(0, &statuses[i]), 0);
    }
}

static void live_put__passes_a_full_background_queue(void **state)
{
    static int statuses[STORE_INFLIGHT_MAX];
    int refused, live;
    (void)state;
    hold_syncs(1);
    for (unsigned i = 0; i < STORE_INFLIGHT_MAX; i++) {
        assert_non_null(put_part(0, 0, STORE_BACKGROUND, &statuses[i]));
    }
    wait_until_held();
    put_part(1, 0, STORE_BACKGROUND, &refused);
    put_part(2, 0, STORE_LIVE, &live);
    RUN_UNTIL(live != PENDING);
    hold_syncs(0);
    assert_int_equal(refused, WEIR_EBUSY);
    assert_int_equal(live, 0);
}

/* --- Throttling. A call keeps its slot until the loop runs. --- */

static void on_read(void *data, int status, struct http_body *body)
{
    (void)body;
    set_status(data, status);
}

static int count_running(enum store_queue_kind kind)
{
    return __builtin_popcount(store->queues[kind].busy_slots);
}

/* Of four puts and four reads in the background. All must end. */
static void assert_start_at_once(int n_puts, int n_reads)
{
    int written[4], missing[4];
    for (unsigned i = 0; i < 4; i++) {
        put_part(100 + i, 0, STORE_BACKGROUND, &written[i]);
        missing[i] = PENDING;
        assert_int_equal(
            store_get(store, object_of(200 + i).text, 0, PART, on_read, &missing[i], NULL), 0);
    }
    const int n_running_puts = count_running(STORE_CHANGES);
    const int n_running_reads = count_running(STORE_READS);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(finish(0, &written[i]), 0);
        assert_int_equal(finish(0, &missing[i]), WEIR_ENOTFOUND);
    }
    assert_int_equal(n_running_puts, n_puts);
    assert_int_equal(n_running_reads, n_reads);
}

static void put_taking(enum store_priority priority, unsigned ms)
{
    int status;
    put_part(0, 0, priority, &status);
    now_ms += ms;
    assert_int_equal(finish(0, &status), 0);
}

static void slow_live_put__throttles_the_background_for_two_seconds(void **state)
{
    (void)state;
    put_taking(STORE_BACKGROUND, 1000);
    put_taking(STORE_LIVE, 249);
    assert_start_at_once(3, 4);
    put_taking(STORE_LIVE, 250);
    now_ms += 1999;
    assert_start_at_once(1, 2);
    now_ms += 1;
    assert_start_at_once(3, 4);
}

static void waiting_live_put__throttles_only_the_background(void **state)
{
    int statuses[17];
    (void)state;
    for (unsigned i = 0; i < 17; i++) {
        put_part(i, 0, STORE_LIVE, &statuses[i]);
    }
    assert_int_equal(count_running(STORE_LIVE_PUTS), 16);
    assert_start_at_once(1, 2);
    for (unsigned i = 0; i < 17; i++) {
        assert_int_equal(finish(0, &statuses[i]), 0);
    }
    assert_start_at_once(3, 4);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(queued_parts__share_one_sync_in_any_order),
        TEST(repeated_put__joins_the_abandoned_one),
        TEST(put__with_other_bytes_joins_nothing),
        TEST(abandoned_puts__never_reach_the_disk),
        TEST(live_puts__sync_in_parallel_and_leave_threads_for_reads),
        TEST(live_put__passes_a_full_background_queue),
        TEST(slow_live_put__throttles_the_background_for_two_seconds),
        TEST(waiting_live_put__throttles_only_the_background),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
