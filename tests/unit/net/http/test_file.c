/* Large bodies that several clients get: from the third on, the kernel sends them from a file. */
#include "http_fixture.h"

#include "base/metrics.h"
#include "net/http/internal.h"

#define WHOLE  (12u << 20) /* more than the buffers of both sockets hold */
#define FROM   12345u
#define LENGTH (WHOLE - 2 * FROM)

static struct http_body *whole;

static uint8_t byte_at(size_t i)
{
    return (uint8_t)(i * 2654435761u >> 13);
}

static void slice_free(struct http_body *body)
{
    http_body_unref(body->whole);
    free(body);
}

static void on_slice(void *data, struct http_exchange *ex)
{
    struct http_body *slice = calloc(1, sizeof(*slice));
    (void)data;
    assert_non_null(slice);
    *slice = (struct http_body){.refs = 1,
                                .len = LENGTH,
                                .data = whole->data + FROM,
                                .free_cb = slice_free,
                                .whole = http_body_ref(whole)};
    http_respond(ex, 200, "video/mp4", "", slice);
}

/* The position behind one whole answer that begins at `at`. */
static size_t assert_answer(struct raw *r, size_t at)
{
    const char *end = memmem(r->got.data + at, r->got.len - at, "\r\n\r\n", 4);
    assert_non_null(end);
    const uint8_t *body = (const uint8_t *)end + 4;
    for (size_t i = 0; i < LENGTH; i++) {
        if (body[i] != byte_at(FROM + i)) {
            fail_msg("byte %zu is wrong", i);
        }
    }
    return (size_t)(body - r->got.data) + LENGTH;
}

static int open_server(void **state)
{
    static const struct http_route route = {.method = "GET", .path = "/slice", .handler = on_slice};
    uint8_t *data = malloc(WHOLE);
    for (size_t i = 0; data != NULL && i < WHOLE; i++) {
        data[i] = byte_at(i);
    }
    whole = data != NULL ? http_body_new(data, WHOLE) : NULL;
    return whole == NULL || setup(state) != 0 || http_server_route(server, &route) != 0;
}

static int close_server(void **state)
{
    int rc = teardown(state);
    http_body_unref(whole);
    return rc;
}

static void body__is_the_same_from_a_file(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct raw r;
        raw_open(&r);
        raw_send(&r, "GET /slice HTTP/1.1\r\nHost: a\r\n\r\nGET /slice HTTP/1.1\r\nHost: a\r\n\r\n"
                     "GET /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
        RUN_UNTIL(r.ended);
        size_t end = assert_answer(&r, assert_answer(&r, 0));
        assert_memory_equal(r.got.data + end, "HTTP/1.1 200", 12);
        raw_close(&r);
    }
    assert_non_null(whole->file);
}

static void file__may_go_while_it_is_sent(void **state)
{
    struct raw slow, r;
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        raw_open(&r);
        raw_expect(&r, "GET /slice HTTP/1.1\r\nHost: a\r\n\r\n", "200 OK");
        RUN_UNTIL(r.got.len > LENGTH);
        raw_close(&r);
    }
    assert_non_null(whole->file);
    raw_open(&slow);
    raw_send(&slow, "GET /slice HTTP/1.1\r\nHost: a\r\n\r\n");
    RUN_UNTIL(slow.got.len > 0);
    assert_true(slow.got.len < LENGTH);
    lru_clear(&server->files);
    RUN_UNTIL(slow.got.len > LENGTH);
    (void)assert_answer(&slow, 0);
    raw_close(&slow);
}

static void client__may_leave_while_it_is_sent(void **state)
{
    struct raw r;
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        raw_open(&r);
        raw_send(&r, "GET /slice HTTP/1.1\r\nHost: a\r\n\r\n");
        RUN_UNTIL(r.got.len > 0);
        raw_close(&r);
    }
    raw_open(&r);
    raw_send(&r, "GET /slice HTTP/1.1\r\nHost: a\r\n\r\n");
    RUN_UNTIL(r.got.len > LENGTH);
    (void)assert_answer(&r, 0);
    raw_close(&r);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_server, close_server)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(body__is_the_same_from_a_file),
        TEST(file__may_go_while_it_is_sent),
        TEST(client__may_leave_while_it_is_sent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
