/* A reader whose progress shows only in the kernel's send buffer. The tests end each period of
 * waiting themselves. */
#include "http_fixture.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>

#include "base/address.h"
#include "net/http/internal.h"
#include "net/http/send_buffer.h"
#include "net/http/streamed.h"
#include "net/http/traffic.h"

#define LARGE      (64u << 20) /* more than the loopback buffers hold */
#define WINDOW     (16 << 10)
#define STEP_BYTES (128u << 10) /* far less than wakes the sender */

static int reader;

/* Returns the exchange of its request. */
static struct http_exchange *reader_open(void)
{
    static const char request[] = "GET /wait HTTP/1.1\r\nHost: h\r\n\r\n";
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(http_server_port(server)),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int window = WINDOW;
    waiting = NULL;
    reader = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(setsockopt(reader, SOL_SOCKET, SO_RCVBUF, &window, sizeof(window)), 0);
    assert_int_equal(connect(reader, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(send(reader, request, strlen(request), 0), strlen(request));
    RUN_UNTIL(waiting != NULL);
    return waiting;
}

static bool is_blocked(const struct http_conn *c)
{
    return c->wait == WAIT_SEND && env_stream_queued_bytes(c->stream) > 0;
}

static void reader__stays_while_the_kernel_sends(void **state)
{
    static uint8_t bytes[STEP_BYTES];
    struct http_exchange *ex = reader_open();
    struct http_conn *c = ex->conn;
    (void)state;
    http_respond(ex, 200, "video/mp4", "", http_body_new(calloc(1, LARGE), LARGE));
    RUN_UNTIL(is_blocked(c));
    conn_queue(c, WAIT_SEND);
    /* The loop does not run, so the server writes nothing. */
    for (unsigned period = 0; period < 3; period++) {
        assert_int_equal(recv(reader, bytes, sizeof(bytes), MSG_WAITALL), sizeof(bytes));
        conn_late(c);
        assert_int_not_equal(c->state, CONN_GONE);
    }
    /* The kernel may still fill the reader's window, which is far below one step. */
    uint32_t unsent = send_buffer_unsent(c->stream);
    while (c->state != CONN_GONE) {
        assert_true(unsent - send_buffer_unsent(c->stream) < STEP_BYTES);
        conn_late(c);
    }
    (void)close(reader);
}

static size_t receive_some(void)
{
    static uint8_t bytes[STEP_BYTES];
    ssize_t n = recv(reader, bytes, sizeof(bytes), MSG_DONTWAIT);
    return n > 0 ? (size_t)n : 0;
}

static void traffic__counts_only_the_sent_part_of_an_aborted_answer(void **state)
{
    static uint8_t bytes[STEP_BYTES];
    struct http_exchange *ex = reader_open();
    struct http_conn *c = ex->conn;
    const uint64_t sent_before = traffic_sent_bytes();
    (void)state;
    http_respond(ex, 200, "video/mp4", "", http_body_new(calloc(1, LARGE), LARGE));
    RUN_UNTIL(is_blocked(c));
    conn_close(c);
    RUN_UNTIL(http_server_connections(server) == 0);
    uint64_t received = 0;
    for (ssize_t n = 0; (n = recv(reader, bytes, sizeof(bytes), 0)) > 0;) {
        received += (uint64_t)n;
    }
    assert_in_range(received, 1, LARGE - 1);
    assert_int_equal(traffic_sent_bytes() - sent_before, received);
    (void)close(reader);
}

static void traffic__counts_the_bytes_and_the_address_of_a_waiting_answer(void **state)
{
    struct http_exchange *ex = reader_open();
    const uint64_t sent_before = traffic_sent_bytes();
    const size_t size = DOWNLOAD_BYTES - 1;
    (void)state;
    send_buffer_limit(ex->conn->stream);
    http_respond(ex, 200, "video/mp4", "", http_body_new(calloc(1, size), size));
    RUN_UNTIL(traffic_count_troubled(0) == 1);
    assert_true(traffic_sent_bytes() - sent_before < size);
    size_t received = 0;
    while (received <= size || !list_empty(&server->sending)) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        received += receive_some();
    }
    assert_in_range(traffic_sent_bytes() - sent_before, size, size + 1000);
    (void)close(reader);
    traffic_note_trouble("127.0.0.1:1");
    traffic_note_trouble(ENV_PEER_UNIX);
    assert_int_equal(traffic_count_troubled(TRAFFIC_PERIOD_NS), 1);
    assert_int_equal(traffic_count_troubled(2 * TRAFFIC_PERIOD_NS), 0);
}

static void traffic__ignores_a_slow_download(void **state)
{
    struct http_exchange *ex = reader_open();
    const struct http_conn *c = ex->conn;
    (void)state;
    http_respond(ex, 200, "video/mp4", "", http_body_new(calloc(1, LARGE), LARGE));
    RUN_UNTIL(is_blocked(c));
    server->tick += 10;
    memory_note_queues(server);
    assert_int_equal(traffic_count_troubled(2 * TRAFFIC_PERIOD_NS), 0);
    (void)close(reader);
}

static void on_more(void *data, uint64_t position)
{
    (void)data;
    (void)position;
}

static void on_done(void *data)
{
    (void)data;
}

/* 0: the system's. */
static int unsent_max_for(uint64_t length)
{
    const struct http_streamed_answer answer = {200, "video/mp4", "", length};
    const struct http_flow_events events = {.more = on_more, .done = on_done};
    struct http_exchange *ex = reader_open();
    int fd = (int)env_stream_descriptor(ex->conn->stream), max = -1;
    socklen_t size = sizeof(max);
    assert_true(http_respond_streamed(ex, &answer, &events));
    assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &max, &size), 0);
    http_flow_break(ex);
    (void)close(reader);
    return max;
}

static void proxy__keeps_little_of_a_download_in_the_kernel(void **state)
{
    (void)state;
    assert_int_equal(unsent_max_for(STEP_BYTES), 0);
    assert_in_range(unsent_max_for(LARGE), 1, STEP_BYTES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            traffic__counts_the_bytes_and_the_address_of_a_waiting_answer, setup, teardown),
        cmocka_unit_test_setup_teardown(traffic__counts_only_the_sent_part_of_an_aborted_answer,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(traffic__ignores_a_slow_download, setup, teardown),
        cmocka_unit_test_setup_teardown(reader__stays_while_the_kernel_sends, setup, teardown),
        cmocka_unit_test_setup_teardown(proxy__keeps_little_of_a_download_in_the_kernel, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
