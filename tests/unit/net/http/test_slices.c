/* One connection must not hold the loop, however much it sends at once. */
#include "http_fixture.h"

#include "base/scheduler.h"

#define REQUESTS    20
#define FRAME_BYTES 16000
#define PREFACE     "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
#define GET_COSTLY  "\x82\x86\4\7/costly\1\1a" /* HPACK */

static struct env_defer other_work;
static unsigned n_served;

static void on_other_work(struct env_defer *defer)
{
    (void)defer;
}

/* Takes a whole slice, so other work must run before the next call. */
static void on_costly(void *data, struct http_exchange *ex)
{
    (void)data;
    assert_false(other_work.scheduled);
    env_defer(env, &other_work, on_other_work);
    uint64_t end_ns = env_now_ns(env) + SCHEDULER_TURN_NS;
    while (env_now_ns(env) < end_ns) {}
    n_served++;
    http_respond_text(ex, 200, "done");
}

static int start(void **state)
{
    static const struct http_route route = {
        .method = "GET", .path = "/costly", .handler = on_costly};
    n_served = 0;
    assert_int_equal(setup(state), 0);
    return http_server_route(server, &route);
}

static void put_headers_frame(struct bytes *out, uint32_t stream, const void *block, size_t len)
{
    uint8_t head[9] = {0, 0, 0, 1, 5}; /* it ends the fields and the stream */
    store_be16(head + 1, (uint16_t)len);
    store_be32(head + 5, stream);
    bytes_put(out, head, sizeof(head));
    bytes_put(out, block, len);
}

static struct bytes begin_http2(void)
{
    struct bytes out;
    bytes_init(&out, BIG);
    bytes_put(&out, PREFACE, sizeof(PREFACE) - 1);
    return out;
}

static void send_at_once(struct raw *r, struct bytes *out)
{
    assert_int_equal(bytes_error(out), 0);
    raw_open(r);
    raw_send_bytes(r, out->data, out->len);
    bytes_close(out);
}

static void assert_pipeline_is_served(unsigned n, int padding)
{
    struct raw r;
    struct bytes out;
    bytes_init(&out, BIG);
    for (unsigned i = 0; i < n; i++) {
        bytes_printf(&out, "GET /costly HTTP/1.1\r\nHost: a\r\nX: %*s\r\n\r\n", padding, "x");
    }
    send_at_once(&r, &out);
    RUN_UNTIL(count(&r, "done") == n);
    raw_expect(&r, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n", "hello");
    raw_close(&r);
}

static void pipeline__lets_other_work_run(void **state)
{
    (void)state;
    assert_pipeline_is_served(REQUESTS, 1);
}

static void pipeline__may_exceed_all_buffers(void **state)
{
    (void)state;
    assert_pipeline_is_served(400, 7000);
}

static void http2_streams__let_other_work_run(void **state)
{
    struct raw r;
    struct bytes out = begin_http2();
    (void)state;
    for (unsigned i = 0; i < REQUESTS; i++) {
        put_headers_frame(&out, 2 * i + 1, GET_COSTLY, sizeof(GET_COSTLY) - 1);
    }
    send_at_once(&r, &out);
    RUN_UNTIL(n_served == REQUESTS);
    raw_close(&r);
}

static void http2_fields__that_decode_to_megabytes_end_the_connection(void **state)
{
    static const char stored_field[] = GET_COSTLY "\x40\1x\x7f\xa1\x1e"; /* of 4,000 bytes */
    uint8_t block[FRAME_BYTES];
    struct raw r;
    struct bytes out = begin_http2();
    (void)state;
    memset(block, 0xbe, sizeof(block)); /* its value, and then references to it */
    memcpy(block, stored_field, sizeof(stored_field) - 1);
    put_headers_frame(&out, 1, block, sizeof(block));
    put_headers_frame(&out, 3, GET_COSTLY, sizeof(GET_COSTLY) - 1);
    send_at_once(&r, &out);
    RUN_UNTIL(r.ended || n_served > 0);
    assert_int_equal(n_served, 0);
    raw_close(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pipeline__lets_other_work_run, start, teardown),
        cmocka_unit_test_setup_teardown(pipeline__may_exceed_all_buffers, start, teardown),
        cmocka_unit_test_setup_teardown(http2_streams__let_other_work_run, start, teardown),
        cmocka_unit_test_setup_teardown(http2_fields__that_decode_to_megabytes_end_the_connection,
                                        start, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
