/* Unix sockets, and ports that several processes serve. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "../run_until.h"
#include "base/address.h"
#include "base/env_uv.h"
#include "base/system/shared_ports.h"

#define STREAMS_MAX 8

static uv_loop_t loop;
static struct env *env;
static struct seen {
    struct env_stream *streams[STREAMS_MAX], *accepted;
    unsigned n_streams, n_accepted, n_dialled, n_received, n_counted;
    int status;
    int queue_fd; /* for the next connection */
} seen;

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    (void)listener;
    seen.streams[seen.n_streams++] = stream;
    seen.accepted = stream;
    seen.n_accepted++;
}

static void on_connect(struct env_stream *stream, int status)
{
    (void)stream;
    seen.status = status;
    seen.n_dialled++;
}

static int dial(const char *host, uint16_t port)
{
    unsigned before = seen.n_dialled;
    struct env_stream **stream = &seen.streams[seen.n_streams++];
    assert_int_equal(env_connect(env, host, port, on_connect, NULL, stream, NULL), 0);
    RUN_UNTIL(seen.n_dialled > before);
    return seen.status;
}

static int set_up(void **state)
{
    (void)state;
    seen = (struct seen){.queue_fd = -1};
    return uv_loop_init(&loop) != 0 || env_uv_new(&loop, &env, NULL) != 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (unsigned i = 0; i < seen.n_streams; i++) {
        env_stream_close(seen.streams[i], NULL, NULL);
    }
    env_uv_free(env);
    return uv_loop_close(&loop);
}

static void unix_socket__connects_while_it_listens(void **state)
{
    char folder[] = "/tmp/weir-test-XXXXXX";
    char path[200];
    struct env_listener *listener = NULL;
    (void)state;
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/%0120d", folder, 0);
    assert_int_equal(env_listen(env, path, 0, on_accept, NULL, &listener, NULL), -ENAMETOOLONG);
    (void)snprintf(path, sizeof(path), "%s/socket", folder);
    assert_int_equal(env_listen(env, path, 0, on_accept, NULL, &listener, NULL), 0);
    assert_int_equal(dial(path, 0), 0);
    RUN_UNTIL(seen.n_accepted == 1);
    assert_string_equal(env_stream_peer(seen.accepted), ENV_PEER_UNIX);
    env_listener_close(listener);
    assert_true(dial(path, 0) < 0);
    assert_int_equal(rmdir(folder), 0);
}

static void shared_port__is_refused_to_a_second_owner(void **state)
{
    int fds[2];
    int others[2];
    (void)state;
    assert_int_equal(shared_port_open("127.0.0.1", 0, 2, fds, NULL), 0);
    uint16_t port = shared_port_of(fds[0]);
    assert_int_equal(shared_port_of(fds[1]), port);
    assert_int_equal(shared_port_open("127.0.0.1", port, 2, others, NULL), -EADDRINUSE);
    assert_int_equal(close(fds[0]) | close(fds[1]), 0);
}

static int choose(void *data)
{
    (void)data;
    return seen.queue_fd;
}

static void on_received(void *data)
{
    (void)data;
    seen.n_received++;
}

static void on_counted(void *data, uint32_t n)
{
    (void)data;
    seen.n_counted = n;
}

static void shared_port__passes_connections_on_and_outlasts_a_listener(void **state)
{
    const struct shared_ports_balancer balancer = {
        .choose = choose, .received = on_received, .counted = on_counted};
    struct env_listener *listener = NULL;
    int fd = -1;
    int queue[2];
    (void)state;
    assert_int_equal(shared_port_open("127.0.0.1", 0, 1, &fd, NULL), 0);
    assert_int_equal(shared_ports_queue_open(queue, NULL), 0);
    assert_int_equal(shared_ports_inherit(queue[0], "", NULL), WEIR_EINVAL);
    assert_int_equal(shared_ports_inherit(fd, "", NULL), 0);
    uint16_t port = shared_port_of(fd);
    assert_int_equal(env_listen(env, "", port, on_accept, NULL, &listener, NULL), 0);
    assert_int_equal(shared_ports_start_accepting(env, queue[0], &balancer, NULL), 0);

    seen.queue_fd = queue[1];
    assert_int_equal(dial("127.0.0.1", port), 0);
    RUN_UNTIL(seen.n_accepted == 1);
    assert_int_equal(seen.n_received, 1);
    assert_int_equal(seen.n_counted, 1);
    assert_non_null(strstr(env_stream_peer(seen.accepted), "127.0.0.1:"));

    shared_ports_stop_accepting();
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    assert_int_equal(dial("127.0.0.1", port), 0);
    assert_int_equal(seen.n_accepted, 1);
    env_listener_close(listener);
    assert_int_equal(env_listen(env, "", port, on_accept, NULL, &listener, NULL), 0);
    seen.queue_fd = -1;
    assert_int_equal(shared_ports_start_accepting(env, queue[0], &balancer, NULL), 0);
    RUN_UNTIL(seen.n_accepted == 2);
    assert_int_equal(seen.n_counted, 2);
    shared_ports_stop_accepting();
    env_listener_close(listener);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(unix_socket__connects_while_it_listens, set_up, tear_down),
        cmocka_unit_test(shared_port__is_refused_to_a_second_owner),
        cmocka_unit_test_setup_teardown(shared_port__passes_connections_on_and_outlasts_a_listener,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
