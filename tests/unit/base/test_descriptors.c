/* A process without free descriptors. */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

#include "base/descriptors.h"
#include "base/env_uv.h"

static unsigned n_taken;

static void on_taken(struct env_listener *l, struct env_stream *stream)
{
    (void)l;
    n_taken++;
    env_stream_close(stream, NULL, NULL);
}

/* libuv's own remedy, a spare descriptor, may be lost to another thread. */
static void listener__without_descriptors_does_not_block_the_loop(void **state)
{
    (void)state;
    enum { FILES = 256 };
    uv_loop_t loop;
    struct env *env;
    struct rlimit before, few;
    struct env_listener *listener;
    int files[FILES], n = 0, fd = socket(AF_INET, SOCK_STREAM, 0);
    uint8_t byte;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    descriptors_reserve();
    assert_int_equal(env_listen(env, "127.0.0.1", 0, on_taken, NULL, &listener, NULL), 0);
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons(env_listener_port(listener)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = before;
    few.rlim_cur = FILES;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    (void)close(loop.emfile_fd);
    loop.emfile_fd = -1;
    while (n < FILES && (files[n] = dup(fd)) >= 0) {
        n++;
    }
    while (recv(fd, &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(n_taken, 0);
    while (n > 0) {
        (void)close(files[--n]);
    }
    (void)close(fd);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof(at)), 0);
    while (n_taken == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    (void)close(fd);
    env_listener_close(listener);
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
}

/* net/ws.c relies on this, while libwebsockets closes a descriptor twice. */
static void reserve__lent_in_full_keeps_a_higher_number_unused(void **state)
{
    (void)state;
    while (descriptors_lend()) {}
    assert_true(descriptors_take_back());
    descriptors_reserve();
    int higher = open("/dev/null", O_RDONLY);
    while (descriptors_lend()) {}
    assert_int_equal(close(higher), 0);
    int first = descriptors_open("/dev/null", O_RDONLY, 0);
    int second = descriptors_open("/dev/null", O_RDONLY, 0);
    assert_in_range(first, 0, higher - 1);
    assert_in_range(second, 0, higher - 1);
    assert_int_equal(fcntl(higher, F_GETFD), -1);
    assert_true(descriptors_take_back());
    assert_true(descriptors_lend());
    (void)close(first);
    (void)close(second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(listener__without_descriptors_does_not_block_the_loop),
        cmocka_unit_test(reserve__lent_in_full_keeps_a_higher_number_unused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
