/* Both ports of the log respond to a probe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/logging.h"
#include "harness.h"
#include "proto/port_probe.h"

struct client {
    struct env_stream *stream;
    struct env_send send;
    struct bytes request;
    struct frame_parser parser;
    unsigned n_probes; /* received */
    bool has_news;     /* a probe has arrived, or the connection has ended */
    bool has_ended, is_closed;
};

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct client *c = env_stream_data(stream);
    if (status != 0) {
        c->has_news = c->has_ended = true;
        return;
    }
    struct frame frame;
    assert_int_equal(frame_parser_feed(&c->parser, data, n), 0);
    while (frame_parser_next(&c->parser, &frame, NULL) == 1) {
        if (port_probe_matches(&frame)) {
            c->n_probes++;
            c->has_news = true;
        }
    }
}

static void on_sent(struct env_send *send, int status)
{
    (void)send;
    (void)status;
}

static void send_probe(struct client *c)
{
    const struct iovec iov = {c->request.data, c->request.len};
    env_stream_send(c->stream, &c->send, &iov, 1, on_sent);
}

static void on_connected(struct env_stream *stream, int status)
{
    assert_int_equal(status, 0);
    env_stream_read_start(stream, on_read);
    send_probe(env_stream_data(stream));
}

static void on_closed(void *is_closed)
{
    *(bool *)is_closed = true;
}

static void expect_one_response(struct harness *h, uint16_t port)
{
    struct client c = {0};
    bytes_init(&c.request, PORT_PROBE_BYTES);
    port_probe_put(&c.request);
    frame_parser_init(&c.parser, PORT_PROBE_BYTES);
    assert_int_equal(env_connect(h->env, "127.0.0.1", port, on_connected, &c, &c.stream, NULL), 0);
    harness_run_until(h, &c.has_news);
    assert_int_equal(c.n_probes, 1);

    send_probe(&c);
    harness_run_until(h, &c.has_ended);
    assert_int_equal(c.n_probes, 1);
    env_stream_close(c.stream, on_closed, &c.is_closed);
    harness_run_until(h, &c.is_closed);
    frame_parser_close(&c.parser);
    bytes_close(&c.request);
}

static void ports_of_the_log__respond_to_one_probe(void **state)
{
    struct harness h;
    (void)state;
    harness_open(&h, "");
    (void)harness_leader(&h);
    expect_one_response(&h, h.broker_port[0]);
    expect_one_response(&h, h.peer_port[0]);
    harness_close(&h);
}

/* The header's checksum covers the zeros behind it. */
static void probe__has_the_header_of_the_golden_file(void **state)
{
    (void)state;
    uint8_t golden[FRAME_HEADER_SIZE];
    FILE *file = fopen("tests/golden/proto/port_probe_header.bin", "rbe");
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof(golden), file), sizeof(golden));
    assert_int_equal(fclose(file), 0);
    struct bytes probe;
    bytes_init(&probe, PORT_PROBE_BYTES);
    port_probe_put(&probe);
    assert_int_equal(probe.len, PORT_PROBE_BYTES);
    assert_memory_equal(probe.data, golden, sizeof(golden));
    bytes_close(&probe);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ports_of_the_log__respond_to_one_probe),
        cmocka_unit_test(probe__has_the_header_of_the_golden_file),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
