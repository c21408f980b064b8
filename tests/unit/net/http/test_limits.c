/* Memory of unread responses, and late rejections. */
#include "http_fixture.h"

#include "base/logging.h"
#include "base/metrics.h"
#include "net/http/internal.h"

#define LARGE   (24u << 20) /* more than the buffers of both sockets hold */
#define READERS 6

static struct raw readers[READERS];

static void on_large(void *data, struct http_exchange *ex)
{
    uint8_t *bytes = calloc(1, LARGE);
    (void)data;
    assert_non_null(bytes);
    http_respond(ex, 200, "video/mp4", "", http_body_new(bytes, LARGE));
}

static struct http_exchange *refused;

static bool refuse_later(void *data, struct http_exchange *ex)
{
    (void)data;
    refused = ex;
    return false;
}

static void limit_to(uint64_t bytes_max)
{
    const struct http_limits limits = {.port = "test", .bytes_max = bytes_max};
    http_server_limit(server, &limits);
    log_set_level(LOG_ERROR);
}

/* A client that sends a request and reads nothing of the answer. */
static void ask(struct raw *r, const char *path)
{
    char request[128];
    (void)snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);
    raw_open(r);
    env_stream_read_stop(r->stream);
    raw_send(r, request);
}

static bool has_ended(struct raw *r)
{
    r->got.len = 0; /* only the end counts */
    return r->ended;
}

static void memory__is_taken_from_the_slowest(void **state)
{
    static const struct http_route route = {.method = "GET", .path = "/large", .handler = on_large};
    const struct metric *closed = metric_counter("weir_http_slow_closed_total", "", "");
    int64_t before = metric_value(closed);
    (void)state;
    assert_int_equal(http_server_route(server, &route), 0);
    limit_to(3 * LARGE + BIG); /* requests count too */
    for (unsigned i = 0; i < READERS; i++) {
        ask(&readers[i], "/large");
    }
    RUN_UNTIL(metric_value(closed) - before == READERS - 3);
    /* The first ones have been disconnected; the last one gets everything. */
    for (unsigned i = 0; i < READERS; i++) {
        env_stream_read_start(readers[i].stream, raw_on_read);
    }
    RUN_UNTIL(has_ended(&readers[0]) && has_ended(&readers[1]) && has_ended(&readers[2]));
    assert_false(readers[READERS - 1].ended);
    for (unsigned i = 0; i < READERS; i++) {
        raw_close(&readers[i]);
    }
}

/* Many healthy readers at once must not cause a disconnect. */
static void memory_limit__spares_readers_that_just_started(void **state)
{
    static const struct http_route route = {.method = "GET", .path = "/large", .handler = on_large};
    const struct http_limits limits = {
        .port = "test", .bytes_max = LARGE + LARGE / 2, .patience_s = 600};
    (void)state;
    assert_int_equal(http_server_route(server, &route), 0);
    http_server_limit(server, &limits);
    ask(&readers[0], "/large");
    ask(&readers[1], "/large");
    for (unsigned i = 0; i < 2; i++) {
        env_stream_read_start(readers[i].stream, raw_on_read);
        RUN_UNTIL(readers[i].got.len > LARGE || readers[i].ended);
        assert_false(readers[i].ended);
        raw_close(&readers[i]);
    }
}

static void memory__of_a_shared_body_counts_once(void **state)
{
    const struct metric *closed = metric_counter("weir_http_slow_closed_total", "", "");
    int64_t before = metric_value(closed);
    (void)state;
    limit_to(2 * BIG);
    for (unsigned i = 0; i < READERS; i++) {
        ask(&readers[i], "/big");
    }
    for (unsigned i = 0; i < READERS; i++) {
        env_stream_read_start(readers[i].stream, raw_on_read);
        RUN_UNTIL(readers[i].got.len > BIG);
        raw_close(&readers[i]);
    }
    assert_int_equal(metric_value(closed), before);
}

static void on_shared(void *data, struct http_exchange *ex)
{
    http_respond(ex, 200, "video/mp4", "", http_body_ref(data));
}

static void memory__of_a_shared_body_counts_at_each_server(void **state)
{
    enum { SERVERS = HTTP_BODY_SERVERS + 1 };
    struct http_server *servers[SERVERS], *usual = server;
    struct http_body *body = http_body_new(calloc(1, LARGE), LARGE);
    const struct http_route route = {
        .method = "GET", .path = "/shared", .handler = on_shared, .data = body};
    (void)state;
    for (unsigned i = 0; i < SERVERS; i++) {
        assert_int_equal(http_server_new_over(env, sockets, "127.0.0.1", 0, &server, NULL), 0);
        assert_int_equal(http_server_route(server, &route), 0);
        servers[i] = server;
        ask(&readers[i], "/shared");
        RUN_UNTIL(!list_empty(&server->sending));
        assert_int_equal(server->held_bytes, LARGE);
    }
    for (unsigned i = 0; i < SERVERS; i++) {
        raw_close(&readers[i]);
        RUN_UNTIL(list_empty(&servers[i]->sending));
        assert_int_equal(servers[i]->held_bytes, 0);
        http_server_close(servers[i], on_closed, NULL);
        RUN_UNTIL(server_closed);
        server_closed = false;
    }
    server = usual;
    http_body_unref(body);
}

static void memory__of_one_response_may_be_more_than_the_limit(void **state)
{
    (void)state;
    limit_to(BIG / 2);
    raw_open(&readers[0]);
    raw_expect(&readers[0], "GET /big HTTP/1.1\r\nHost: a\r\n\r\n", "200 OK");
    RUN_UNTIL(readers[0].got.len > BIG);
    raw_close(&readers[0]);
}

static bool admit_all(void *data, struct http_exchange *ex)
{
    (void)data;
    (void)ex;
    return true;
}

static void memory__of_an_upload_to_an_open_route_counts(void **state)
{
    static const struct http_route route = {.method = "PUT",
                                            .path = "/picture",
                                            .body_max = LARGE,
                                            .handler = on_echo,
                                            .admit = admit_all,
                                            .open = true};
    static char start_of_body[(1U << 20) + 1];
    struct raw *r = &readers[0];
    (void)state;
    memset(start_of_body, 'a', sizeof(start_of_body) - 1);
    struct metric *closed = metric_counter("weir_http_slow_closed_total", "", "");
    int64_t before = metric_value(closed);
    limit_to(sizeof(start_of_body) / 2);
    assert_int_equal(http_server_route(server, &route), 0);
    raw_open(r);
    raw_send(r, "PUT /picture HTTP/1.1\r\nHost: a\r\nContent-Length: 8000000\r\n\r\n");
    raw_send(r, start_of_body);
    RUN_UNTIL(r->ended);
    assert_int_equal(metric_value(closed), before + 1);
    raw_close(r);
}

static void rejection__may_be_sent_before_the_body_is_complete(void **state)
{
    static const struct http_route route = {.method = "PUT",
                                            .path = "/refused",
                                            .body_max = 1000,
                                            .handler = on_echo,
                                            .admit = refuse_later};
    struct raw *r = &readers[0];
    (void)state;
    refused = NULL;
    assert_int_equal(http_server_route(server, &route), 0);
    raw_open(r);
    raw_send(r, "PUT /refused HTTP/1.1\r\nHost: a\r\nContent-Length: 40\r\n\r\n0123456789");
    RUN_UNTIL(refused != NULL);
    /* The next bytes still belong to the body, whatever they look like. */
    raw_send(r, "GET /hello HTTP/1.1\r\n\r\n");
    http_respond_text(refused, 401, "no");
    RUN_UNTIL(count(r, "401 Unauthorized") == 1);
    raw_send(r, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
    RUN_UNTIL(r->ended);
    assert_int_equal(count(r, "HTTP/1.1 "), 1);
    raw_close(r);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(memory__is_taken_from_the_slowest),
        TEST(memory_limit__spares_readers_that_just_started),
        TEST(memory__of_a_shared_body_counts_once),
        TEST(memory__of_a_shared_body_counts_at_each_server),
        TEST(memory__of_one_response_may_be_more_than_the_limit),
        TEST(memory__of_an_upload_to_an_open_route_counts),
        TEST(rejection__may_be_sent_before_the_body_is_complete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
