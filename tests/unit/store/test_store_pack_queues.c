/* Which requests wait for which. Each test holds up one request at its first read of the disk. */
#include <semaphore.h>
#include <stdatomic.h>

#include "../run_until.h"
#include "pack_fixture.h"

#define LIVE_FIRST 256 /* these objects have no pack */
#define LIVE_END   768 /* enough of them to meet every queue */
#define OTHERS     16  /* some of them may share a queue by chance */

static atomic_bool holds_next_read;
static sem_t is_held, may_go_on;

__typeof__(env_file_pread) __real_env_file_pread, __wrap_env_file_pread;
__typeof__(env_file_sync) __wrap_env_file_sync;
__typeof__(env_dir_sync) __wrap_env_dir_sync;

int __wrap_env_file_pread(struct env_file *file, void *buf, size_t n, uint64_t offset,
                          size_t *ret_n, struct error *err)
{
    if (atomic_exchange(&holds_next_read, false)) {
        (void)sem_post(&is_held);
        while (sem_wait(&may_go_on) != 0) {}
    }
    return __real_env_file_pread(file, buf, n, offset, ret_n, err);
}

/* Syncs would only make the test slow. */
int __wrap_env_file_sync(struct env_file *file, struct error *err)
{
    (void)file;
    (void)err;
    return 0;
}

int __wrap_env_dir_sync(struct env *e, const char *path, struct error *err)
{
    (void)e;
    (void)path;
    (void)err;
    return 0;
}

static void wait_until_held(void)
{
    while (sem_trywait(&is_held) != 0) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        uv_sleep(1);
    }
}

static void start_put(unsigned number, size_t from, size_t to, int *ret_status)
{
    struct http_body *body = http_body_copy(bytes_of(number, to) + from, to - from);
    assert_non_null(body);
    *ret_status = PENDING;
    assert_int_equal(
        store_put(store, object_of(number).text, from, body, set_status, ret_status, NULL), 0);
    http_body_unref(body);
}

static void start_pack(unsigned number, int *ret_status)
{
    static uint64_t bytes;
    *ret_status = PENDING;
    assert_int_equal(store_pack(store, object_of(number).text, &bytes, set_status, ret_status), 0);
}

static bool has_any_ended(const int statuses[OTHERS])
{
    for (unsigned i = 0; i < OTHERS; i++) {
        if (statuses[i] != PENDING) {
            return true;
        }
    }
    return false;
}

static void put__does_not_wait_for_a_read_of_another_segment(void **state)
{
    struct got got = {.status = PENDING};
    (void)state;
    assert_int_equal(put_range(0, 0, SIZE), 0);
    holds_next_read = true;
    assert_int_equal(store_get_quiet(store, object_of(0).text, 0, SIZE, on_got, &got, NULL), 0);
    wait_until_held();
    int others[OTHERS];
    for (unsigned i = 0; i < OTHERS; i++) {
        start_put(1 + i, 0, 100, &others[i]);
    }
    RUN_UNTIL(has_any_ended(others));
    assert_int_equal(sem_post(&may_go_on), 0);
    RUN_UNTIL(got.status != PENDING);
    http_body_unref(got.body);
    for (unsigned i = 0; i < OTHERS; i++) {
        assert_int_equal(finish(0, &others[i]), 0);
    }
}

static void put__never_waits_for_a_pack(void **state)
{
    int packed = PENDING, status = PENDING;
    (void)state;
    assert_int_equal(put_range(0, 0, SIZE), 0);
    holds_next_read = true;
    start_pack(0, &packed);
    wait_until_held();
    for (unsigned i = LIVE_FIRST; i < LIVE_END; i++) {
        start_put(i, 0, 100, &status);
        RUN_UNTIL(status != PENDING);
        assert_int_equal(status, 0);
    }
    assert_int_equal(sem_post(&may_go_on), 0);
    assert_int_equal(finish(0, &packed), 0);
}

/* A put that passed the packing would go into a file that is about to be deleted. */
static void requests__of_an_object_keep_their_order_across_queues(void **state)
{
    int first = PENDING, packed = PENDING, second = PENDING, third = PENDING;
    (void)state;
    holds_next_read = true;
    start_put(0, 0, SIZE, &first);
    start_pack(0, &packed);
    start_put(0, SIZE, 7000, &second);
    wait_until_held();
    start_put(0, 7000, 9000, &third);
    assert_int_equal(sem_post(&may_go_on), 0);
    assert_int_equal(finish(0, &third), 0);
    assert_true(first == 0 && packed == 0 && second == 0);
    assert_whole(0, 9000);
    assert_int_equal(count_files(NULL), 1);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(put__does_not_wait_for_a_read_of_another_segment),
        T(put__never_waits_for_a_pack),
        T(requests__of_an_object_keep_their_order_across_queues),
    };
    if (sem_init(&is_held, 0, 0) != 0 || sem_init(&may_go_on, 0, 0) != 0) {
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
