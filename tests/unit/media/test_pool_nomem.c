/* The pool and its loans when memory or descriptors are short. A picture is then copied, and
 * nothing stays behind. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "../nomem.h"
#include "media/pool/loan.h"

#define PICTURES      3
#define PICTURE_BYTES 200000 /* the second one needs another block */

/* The call with this number fails; 0: none. */
static unsigned failing_call, n_calls;
static int n_mappings;

static bool allocation_fails(void)
{
    errno = ENOMEM;
    return ++n_calls == failing_call;
}

__typeof__(mmap) __real_mmap, __wrap_mmap;
void *__wrap_mmap(void *at, size_t len, int protection, int flags, int fd, off_t offset)
{
    if (allocation_fails()) {
        return MAP_FAILED;
    }
    n_mappings++;
    return __real_mmap(at, len, protection, flags, fd, offset);
}

__typeof__(munmap) __real_munmap, __wrap_munmap;
int __wrap_munmap(void *at, size_t len)
{
    n_mappings--;
    return __real_munmap(at, len);
}

__typeof__(madvise) __real_madvise, __wrap_madvise;
int __wrap_madvise(void *at, size_t len, int advice)
{
    return allocation_fails() ? -1 : __real_madvise(at, len, advice);
}

__typeof__(ftruncate) __real_ftruncate, __wrap_ftruncate;
int __wrap_ftruncate(int fd, off_t len)
{
    return allocation_fails() ? -1 : __real_ftruncate(fd, len);
}

static int lowest_free_fd(void)
{
    int fd = dup(STDERR_FILENO);
    close(fd);
    return fd;
}

/* Changes when one of the next few stays open. */
static unsigned count_fds(void)
{
    unsigned n = 0;
    for (int fd = 0; fd < 64; fd++) {
        n += fcntl(fd, F_GETFD) >= 0;
    }
    return n;
}

/* Calls `run` with each of its calls failing in turn, and then without a failure. It returns
 * whether it has used the pool for everything. */
static void fail_each_call(bool (*run)(void))
{
    const unsigned n_fds = count_fds();
    bool has_failed = true;
    for (unsigned call = 1; has_failed; call++) {
        failing_call = call;
        n_calls = 0;
        bool is_pooled = run();
        has_failed = n_calls >= call;
        failing_call = 0;
        assert_true(has_failed || call > 1);
        assert_int_equal(is_pooled, !has_failed);
        assert_int_equal(n_mappings, 0);
        assert_int_equal(count_fds(), n_fds);
    }
}

/* As a worker would name the picture of that LENT frame in a part. */
static void assert_gathers(struct loan *loan, const struct bytes *lent, const uint8_t *expected)
{
    static uint8_t gathered[PICTURE_BYTES];
    uint8_t room[64];
    struct bytes ranges = {.data = room, .cap = sizeof(room), .max = sizeof(room)};
    const struct pool_view view = pool_view_of(loan_pool(loan));
    struct wire_frame frame;
    struct wire_video picture;
    assert_int_equal(wire_next(lent->data, lent->len, &frame, NULL), 1);
    assert_int_equal(wire_resolve_lent(&frame, &view), 0);
    assert_int_equal(wire_get_video(&frame, &picture), 0);
    wire_put_range(&ranges,
                   &(struct wire_range){0, (uint32_t)(picture.data - view.base), PICTURE_BYTES});
    const struct wire_part part = {.data = room, .ranges = ranges.data, .n_ranges = 1};
    assert_int_equal(loan_gather(loan, &part, gathered), 0);
    assert_memory_equal(gathered, expected, PICTURE_BYTES);
}

static bool lend_pictures(void)
{
    static uint8_t data[PICTURE_BYTES];
    struct pool *pool = pool_new();
    struct loan *loan = loan_new(pool);
    unsigned n_lent = 0;
    for (int i = 0; i < PICTURES; i++) {
        uint8_t room[128];
        struct bytes lent = {.data = room, .cap = sizeof(room), .max = sizeof(room)};
        memset(data, 'a' + i, sizeof(data));
        if (loan_lend(loan, &(struct wire_video){i, 0, i == 0, data, sizeof(data)}, &lent)) {
            assert_gathers(loan, &lent, data);
            n_lent++;
        } else {
            assert_int_equal(lent.len, 0);
        }
    }
    assert_true(loan == NULL || n_lent >= PICTURES - 1); /* a failure does not last */
    pool_unref(pool);
    loan_unref(loan);
    return n_lent == PICTURES;
}

static void loan__lends_all_pictures_but_the_one_without_memory(void **state)
{
    (void)state;
    fail_each_call(lend_pictures);
}

static bool fill_buffer(void)
{
    struct pool *pool = pool_new();
    struct pool_buffer buffer;
    pool_buffer_open(&buffer, pool, (size_t)PICTURES * PICTURE_BYTES);
    bool is_pooled = buffer.pool != NULL;
    pool_unref(pool);
    bytes_put(&buffer.bytes, "picture", 7);
    assert_int_equal(bytes_error(&buffer.bytes), 0);
    assert_memory_equal(buffer.bytes.data, "picture", 7);
    pool_buffer_close(&buffer);
    return is_pooled;
}

static void buffer__uses_the_heap_when_the_pool_has_no_memory(void **state)
{
    (void)state;
    fail_each_call(fill_buffer);
}

static void view__is_empty_without_address_space(void **state)
{
    (void)state;
    struct pool *pool = pool_new();
    const unsigned n_fds = count_fds();
    failing_call = n_calls + 1;
    const struct pool_view view = pool_view_map(dup(pool_fd(pool)));
    failing_call = 0;
    assert_null(view.base);
    assert_int_equal(count_fds(), n_fds);
    pool_unref(pool);
}

static void assert_no_pool_within(int resource, rlim_t most)
{
    const unsigned n_fds = count_fds();
    struct rlimit usual;
    assert_int_equal(getrlimit(resource, &usual), 0);
    assert_int_equal(setrlimit(resource, &(struct rlimit){most, usual.rlim_max}), 0);
    struct pool *pool = pool_new();
    assert_int_equal(setrlimit(resource, &usual), 0);
    assert_null(pool);
    assert_int_equal(n_mappings, 0);
    assert_int_equal(count_fds(), n_fds);
}

static void pool__is_not_made_beyond_the_limits_of_the_process(void **state)
{
    (void)state;
    assert_no_pool_within(RLIMIT_NOFILE, (rlim_t)lowest_free_fd());
    assert_no_pool_within(RLIMIT_NOFILE, (rlim_t)lowest_free_fd() + 1); /* it needs two at first */
    assert_no_pool_within(RLIMIT_FSIZE, POOL_BYTES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(loan__lends_all_pictures_but_the_one_without_memory),
        cmocka_unit_test(buffer__uses_the_heap_when_the_pool_has_no_memory),
        cmocka_unit_test(view__is_empty_without_address_space),
        cmocka_unit_test(pool__is_not_made_beyond_the_limits_of_the_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
