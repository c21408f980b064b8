/* The TCP connections of the WHIP port, with clients on this machine, and the process's sandbox. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../nomem_countdown.h"
#include "base/descriptors.h"
#include "base/process.h"
#include "media/input/whip/confine.h"
#include "net/webrtc/framing.h"

#define WAIT_MS      60000
#define CLIENTS_MAX  (CONNECTIONS_ON_TRIAL_MAX + 2)
#define ROUND_MAX    1024
#define PACKET_BYTES 1200
#define MEMORY_BYTES (1UL << 30)

static struct {
    int listener;
    struct sockaddr_in address;
    struct connections *tcp;
    int64_t now_us;
    int clients[CLIENTS_MAX];
    unsigned n_clients;
    char text[64]; /* the datagrams so far, each before a comma */
    unsigned n_datagrams;
    uint32_t last_id;
} t;

static void on_datagram(void *data, const struct datagram *d)
{
    const size_t at = strlen(t.text);
    (void)data;
    if (at + d->len + 1 < sizeof(t.text)) {
        memcpy(t.text + at, d->data, d->len);
        t.text[at + d->len] = ',';
    }
    t.n_datagrams++;
    t.last_id = d->path.connection;
}

static bool is_ready(int fd, int wait_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, wait_ms) == 1;
}

static void serve_next(void)
{
    assert_true(is_ready(connections_fd(t.tcp), WAIT_MS));
    (void)connections_read(t.tcp, ROUND_MAX, t.now_us, on_datagram, NULL);
}

static int dial(void)
{
    const int buffer_bytes = 4096;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(int)), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&t.address, sizeof(t.address)), 0);
    t.clients[t.n_clients++] = fd;
    return fd;
}

static int add_client(void)
{
    int fd = dial();
    serve_next();
    return fd;
}

static void deliver(int client, const char *data, size_t len)
{
    assert_int_equal(write(client, data, len), len);
    serve_next();
}

static int add_kept_client(void)
{
    int fd = add_client();
    deliver(fd, "\0\1a", 3);
    assert_true(connections_keep(t.tcp, t.last_id, 10 * CONNECTION_TRIAL_US));
    return fd;
}

static void assert_closed(int client)
{
    char byte = 0;
    assert_true(is_ready(client, WAIT_MS));
    assert_true(read(client, &byte, 1) <= 0);
}

static void pass_until(int64_t now_us)
{
    t.now_us = now_us;
    (void)connections_read(t.tcp, ROUND_MAX, t.now_us, on_datagram, NULL);
}

static int start(void **state)
{
    socklen_t len = sizeof(t.address);
    (void)state;
    memset(&t, 0, sizeof(t));
    assert_int_equal(process_tcp_listener("127.0.0.1", 0, &t.listener, NULL), 0);
    assert_int_equal(getsockname(t.listener, (struct sockaddr *)&t.address, &len), 0);
    t.tcp = connections_new(t.listener, CONNECTIONS_MAX);
    return t.tcp == NULL;
}

static int stop(void **state)
{
    (void)state;
    while (t.n_clients > 0) {
        (void)close(t.clients[--t.n_clients]);
    }
    connections_free(t.tcp);
    return close(t.listener);
}

/* --- Connections --- */

static void frames__may_be_split_anywhere(void **state)
{
    static const char stream[] = "\0\3one\0\0\0\3two\0\5three";
    (void)state;
    const int client = add_kept_client();
    for (size_t cut = 1; cut < sizeof(stream) - 1; cut++) {
        memset(t.text, 0, sizeof(t.text));
        deliver(client, stream, cut);
        deliver(client, stream + cut, sizeof(stream) - 1 - cut);
        assert_string_equal(t.text, "one,two,three,");
    }
}

static void other_protocol__is_closed(void **state)
{
    (void)state;
    const int client = add_client();
    deliver(client, "GET / HTTP/1.1\r\n", 16);
    assert_closed(client);
    assert_int_equal(t.n_datagrams, 0);
}

static void trial__ends_unless_the_connection_is_kept(void **state)
{
    (void)state;
    const int stranger = add_client();
    const int known = add_kept_client();
    pass_until(CONNECTION_TRIAL_US / 2);
    deliver(stranger, "\0\1b", 3);
    pass_until(CONNECTION_TRIAL_US);
    assert_closed(stranger);
    assert_int_equal(connections_count(t.tcp).open, 1);
    pass_until(10 * CONNECTION_TRIAL_US);
    assert_closed(known);
}

static const char *tiny_frames(size_t n)
{
    static char frames[3 * ROUND_MAX];
    for (size_t i = 0; i < n; i++) {
        memcpy(frames + 3 * i, (const char[]){0, 1, 'x'}, 3);
    }
    return frames;
}

static void trial__allows_few_datagrams(void **state)
{
    (void)state;
    const int stranger = add_client();
    deliver(stranger, tiny_frames(ROUND_MAX), 3 * ROUND_MAX);
    assert_closed(stranger);
    assert_int_equal(t.n_datagrams, CONNECTION_TRIAL_DATAGRAMS);
    assert_false(connections_keep(t.tcp, t.last_id, INT64_MAX));
}

static void round__leaves_the_rest_of_a_flood_for_later(void **state)
{
    const unsigned n_clients = 40;
    (void)state;
    for (unsigned i = 0; i < n_clients; i++) {
        (void)add_kept_client();
    }
    for (unsigned i = 0; i < n_clients; i++) {
        assert_int_equal(write(t.clients[i], tiny_frames(ROUND_MAX), 3 * ROUND_MAX), 3 * ROUND_MAX);
    }
    t.n_datagrams = 0;
    serve_next();
    assert_true(t.n_datagrams < n_clients / 2 * CONNECTION_READ_DATAGRAMS);
    while (t.n_datagrams < n_clients * CONNECTION_READ_DATAGRAMS) {
        serve_next();
    }
    assert_int_equal(t.n_datagrams, n_clients * CONNECTION_READ_DATAGRAMS);
}

static void crowd__displaces_only_its_own_oldest(void **state)
{
    (void)state;
    const uint64_t shed_before = connections_count(t.tcp).shed;
    const int known = add_kept_client();
    const int oldest = add_client();
    for (unsigned i = 0; i < CONNECTIONS_ON_TRIAL_MAX; i++) {
        (void)add_client();
    }
    assert_closed(oldest);
    assert_false(is_ready(known, 0));
    assert_int_equal(connections_count(t.tcp).open, CONNECTIONS_ON_TRIAL_MAX + 1);
    assert_int_equal(connections_count(t.tcp).shed, shed_before + 1);
}

static void send_numbered(uint32_t number)
{
    uint8_t packet[PACKET_BYTES];
    memset(packet, (uint8_t)number, sizeof(packet));
    store_be32(packet, number);
    connections_send(t.tcp, t.last_id, packet, sizeof(packet));
}

static void read_numbered(int client, unsigned n)
{
    struct deframer deframer = {0};
    uint32_t previous = 0;
    while (n > 0) {
        uint8_t input[4096];
        struct cursor c;
        connections_flush(t.tcp);
        assert_true(is_ready(client, WAIT_MS));
        cursor_init(&c, input, (size_t)read(client, input, sizeof(input)));
        for (int len = 0; (len = deframer_next(&deframer, &c)) != 0; n--) {
            const uint32_t number = load_be32(deframer.datagram);
            assert_int_equal(len, PACKET_BYTES);
            assert_true(number > previous && deframer.datagram[len - 1] == (uint8_t)number);
            previous = number;
        }
    }
}

static void slow_reader__loses_whole_packets_and_has_a_short_queue(void **state)
{
    const unsigned n_sent = 3000;
    (void)state;
    const int client = add_kept_client();
    for (uint32_t number = 1; number <= n_sent; number++) {
        send_numbered(number);
        if (number % 3 == 0) {
            connections_flush(t.tcp);
        }
    }
    const unsigned n_queued = n_sent - (unsigned)connections_count(t.tcp).dropped;
    assert_in_range(n_queued * PACKET_BYTES, PACKET_BYTES, 40000);
    read_numbered(client, n_queued);
    send_numbered(n_sent + 1);
    read_numbered(client, 1);
}

static void partial_write__keeps_only_the_rest_of_its_frame(void **state)
{
    struct frame_queue q;
    (void)state;
    frame_queue_init(&q, 16);
    assert_true(frame_queue_put(&q, "one", 3) && frame_queue_put(&q, "two", 3));
    assert_false(frame_queue_put(&q, "too long", 8));
    assert_true(frame_queue_put(&q, "six", 3));
    assert_int_equal(frame_queue_written(&q, 6), 1);
    assert_true(frame_queue_put(&q, "ten", 3));
    assert_int_equal(frame_queue_written(&q, 1), 1);
    assert_int_equal(q.bytes.len, 3);
    assert_memory_equal(q.bytes.data, "two", 3);
    frame_queue_close(&q);
}

static void failed_allocation__costs_one_connection_or_packet(void **state)
{
    (void)state;
    for (unsigned failing = 1; failing <= 2; failing++) {
        countdown = failing;
        assert_closed(add_client());
    }
    const int client = add_kept_client();
    countdown = 1;
    send_numbered(1);
    send_numbered(2);
    assert_int_equal(connections_count(t.tcp).dropped, 1);
    read_numbered(client, 1);
}

/* --- The sandbox --- */

#define CONFINED_CLIENTS 100 /* more than other processes may have open */

static int run_confined(bool (*step)(void))
{
    int status = 0;
    const pid_t pid = fork();
    if (pid == 0) {
        _exit(dup2(t.listener, PROCESS_LISTENER_FD) < 0 ||
              whip_confine(MEMORY_BYTES, &t.tcp, NULL) != 0 || t.tcp == NULL || !step());
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void echo(void *data, const struct datagram *d)
{
    (void)data;
    connections_send(t.tcp, d->path.connection, d->data, d->len);
    t.n_datagrams++;
}

static bool echo_to_all(void)
{
    while (t.n_datagrams < CONFINED_CLIENTS && is_ready(connections_fd(t.tcp), WAIT_MS)) {
        (void)connections_read(t.tcp, ROUND_MAX, 0, echo, NULL);
        connections_flush(t.tcp);
    }
    return connections_count(t.tcp).open == CONFINED_CLIENTS;
}

static void sandbox__serves_many_connections(void **state)
{
    char frame[3];
    (void)state;
    for (unsigned i = 0; i < CONFINED_CLIENTS; i++) {
        assert_int_equal(write(dial(), "\0\1a", 3), 3);
    }
    assert_int_equal(run_confined(echo_to_all), 0);
    for (unsigned i = 0; i < CONFINED_CLIENTS; i++) {
        assert_int_equal(read(t.clients[i], frame, sizeof(frame)), 3);
    }
}

static bool connect_listener(void)
{
    return connect(PROCESS_LISTENER_FD, (struct sockaddr *)&t.address, sizeof(t.address)) == 0;
}

/* Only a socket that no longer listens could connect with sendmsg. */
static bool stop_listening(void)
{
    return shutdown(PROCESS_LISTENER_FD, SHUT_RDWR) == 0;
}

static bool make_socket(void)
{
    return socket(AF_INET, SOCK_STREAM, 0) >= 0;
}

static void sandbox__kills_for_a_way_to_connect(void **state)
{
    bool (*const steps[])(void) = {connect_listener, stop_listening, make_socket};
    (void)state;
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        const int status = run_confined(steps[i]);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS);
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(frames__may_be_split_anywhere),
        TEST(other_protocol__is_closed),
        TEST(trial__ends_unless_the_connection_is_kept),
        TEST(trial__allows_few_datagrams),
        TEST(round__leaves_the_rest_of_a_flood_for_later),
        TEST(crowd__displaces_only_its_own_oldest),
        TEST(slow_reader__loses_whole_packets_and_has_a_short_queue),
        TEST(partial_write__keeps_only_the_rest_of_its_frame),
        TEST(failed_allocation__costs_one_connection_or_packet),
        TEST(sandbox__serves_many_connections),
        TEST(sandbox__kills_for_a_way_to_connect),
    };
    descriptors_raise();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
