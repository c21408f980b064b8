/* Large puts, which go past the page cache. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "net/http/in_place.h"
#include "store/priority.h"
#include "store_fixture.h"

static uint8_t content[3u << 20] __attribute__((aligned(4096)));
static int direct_errno; /* 0: direct writes work */
static unsigned n_direct;
static size_t uncopied; /* bytes that were written from `content` itself */

/* Pretends O_DIRECT on a file system that lacks it. */
int __real_fcntl(int fd, int command, ...);
int __wrap_fcntl(int fd, int command, long argument);
int __wrap_fcntl(int fd, int command, long argument)
{
    int rc = __real_fcntl(fd, command, argument);
    return command == F_SETFL ? 0 : rc;
}

__typeof__(pwritev) __real_pwritev, __wrap_pwritev;
ssize_t __wrap_pwritev(int fd, const struct iovec *iov, int n, off_t offset)
{
    n_direct += ((uintptr_t)iov->iov_base | iov->iov_len | (size_t)offset) % 4096 == 0;
    for (int i = 0; i < n; i++) {
        uintptr_t at = (uintptr_t)iov[i].iov_base - (uintptr_t)content;
        uncopied += at < sizeof(content) && (at | iov[i].iov_len) % 4096 == 0 ? iov[i].iov_len : 0;
    }
    errno = direct_errno;
    return direct_errno != 0 ? -1 : __real_pwritev(fd, iov, n, offset);
}

static int setup(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(content); i++) {
        content[i] = (uint8_t)(1 + i % 251);
    }
    begin(0);
    return 0;
}

static int put_body(size_t from, struct http_body *body)
{
    int status = 1;
    assert_int_equal(store_put(store, OBJECT, from, body, set_status, &status, NULL), 0);
    http_body_unref(body);
    while (status == 1) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    return status;
}

static int put(size_t from, size_t to)
{
    return put_body(from, http_body_copy(content + from, to - from));
}

static int open_object(const char *end)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/00/" OBJECT "%s", dir, end);
    return open(path, O_RDONLY | O_CLOEXEC);
}

static void assert_file_has(size_t len)
{
    static uint8_t got[sizeof(content)];
    int fd = open_object("");
    assert_int_equal(read(fd, got, sizeof(got)), len);
    assert_int_equal(memcmp(got, content, len), 0);
    close(fd);
}

static void put__keeps_the_exact_length_and_the_neighbours(void **state)
{
    static const size_t ends[] = {0, 100001, 100010, 204800, 300003, 2500007};
    (void)state;
    for (size_t i = 1; i < sizeof(ends) / sizeof(ends[0]); i++) {
        assert_int_equal(put(ends[i - 1], ends[i]), 0);
        assert_file_has(ends[i]);
    }
    assert_true(n_direct >= 4);
    assert_int_equal(put(2600001, 2700001), 0); /* behind a gap */
    assert_int_equal(put(2500007, 2600001), 0);
    assert_file_has(2700001);
}

static void put__reports_a_failed_disk_and_survives_other_blocks(void **state)
{
    (void)state;
    direct_errno = EINVAL;
    assert_int_equal(put(0, 100001), 0);
    direct_errno = ENOSPC;
    assert_int_equal(put(100001, 200001), WEIR_ENOSPC);
    direct_errno = EIO;
    assert_int_equal(put(100001, 200001), WEIR_EIO);
    assert_file_has(100001);
    assert_int_equal(close(open_object("~")), 0);
    direct_errno = 0;
    assert_int_equal(put(100001, 200001), 0);
    assert_file_has(200001);
}

static void put__copies_only_the_partial_blocks_of_an_aligned_body(void **state)
{
    static const size_t ends[] = {0, 100001, 204800, 300003, 2500007};
    struct http_body all = {.refs = 1, .len = sizeof(content), .data = content};
    (void)state;
    for (size_t i = 1; i < sizeof(ends) / sizeof(ends[0]); i++) {
        size_t from = ends[i - 1], to = ends[i];
        uncopied = 0;
        assert_int_equal(put_body(from, http_body_slice(&all, from, to - from)), 0);
        assert_int_equal(uncopied, (to / 4096 - (from + 4095) / 4096) * 4096);
        assert_file_has(to);
    }
}

/* Every `copied`th piece is not aligned. */
static void put_pieces(size_t from, size_t each, unsigned n, unsigned copied)
{
    const struct store_access access = {.object = OBJECT, .position = from};
    struct http_body all = {.refs = 1, .len = sizeof(content), .data = content};
    struct store_pieces pieces = {0};
    int status = 1;
    for (unsigned i = 1; i <= n; i++) {
        size_t at = from + pieces.len;
        store_pieces_add(&pieces, i % copied == 0 ? http_body_copy(content + at, each)
                                                  : http_body_slice(&all, at, each));
    }
    assert_int_equal(store_put_pieces(store, &access, &pieces, set_status, &status, NULL, NULL), 0);
    store_pieces_unref(&pieces);
    while (status == 1) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(status, 0);
    assert_file_has(from + pieces.len);
}

static void parts__are_written_with_one_call_and_without_being_joined(void **state)
{
    (void)state;
    n_direct = 0;
    uncopied = 0;
    put_pieces(0, 100001, 5, 6);
    assert_true(n_direct == 1 && uncopied > 500005 - 5 * 4096);
    put_pieces(500005, 10001, STORE_PIECES_MAX, 7);
    put_pieces(820037, 2100, STORE_PIECES_MAX, 2);
    put_pieces(887237, 10, 3, 2);
    put_pieces(887267, 700001, 3, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(put__keeps_the_exact_length_and_the_neighbours, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(put__reports_a_failed_disk_and_survives_other_blocks, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(put__copies_only_the_partial_blocks_of_an_aligned_body,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(parts__are_written_with_one_call_and_without_being_joined,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
