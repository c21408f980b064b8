/* Transfers to an HTTP server of the test, on loopback. */
#include "../run_until.h"

#include <string.h>

#include "base/env_uv.h"
#include "net/transfer.h"

#define HELD_MAX 8

static uv_loop_t loop;
static struct env *env;
static struct http_server *server;
static struct transfers *transfers;
static struct transfer_lane *lane;

static unsigned n_requests, n_held, n_failures_left;
static struct http_exchange *held[HELD_MAX];

struct result {
    bool done;
    int error;
    long status;
    uint32_t retry_after_s;
    char answer[64];
};

static void on_abort(void *slot, struct http_exchange *ex)
{
    (void)ex;
    *(struct http_exchange **)slot = NULL;
}

static void serve(void *data, struct http_exchange *ex)
{
    const char *path = http_path(ex), *name = http_header(ex, "X-Name");
    (void)data;
    n_requests++;
    if (strcmp(path, "/hold") == 0) {
        held[n_held] = ex;
        http_on_abort(ex, on_abort, &held[n_held++]);
    } else if (strcmp(path, "/moved") == 0) {
        http_respond(ex, 302, "text/plain", "Location: /\r\n", NULL);
    } else if (n_failures_left > 0) {
        n_failures_left--;
        http_respond(ex, 503, "text/plain", "Retry-After: 7\r\n", NULL);
    } else {
        http_respond_json(ex, 200, name != NULL ? name : "\"hello\"");
    }
}

static void set_flag(void *flag)
{
    *(bool *)flag = true;
}

static int setup(void **state)
{
    const struct http_route all = {.method = "GET", .path = "/", .prefix = true, .handler = serve};
    (void)state;
    n_requests = n_held = n_failures_left = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &server, NULL), 0);
    assert_int_equal(http_server_route(server, &all), 0);
    assert_int_equal(transfers_new(env, &transfers, NULL), 0);
    lane = transfer_lane_new(transfers, 1, 1);
    assert_non_null(lane);
    return 0;
}

static int teardown(void **state)
{
    bool freed = false, closed = false;
    (void)state;
    transfers_free(transfers, set_flag, &freed);
    RUN_UNTIL(freed);
    http_server_close(server, set_flag, &closed);
    RUN_UNTIL(closed);
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    return 0;
}

static void on_done(struct transfer *t)
{
    struct result *r = t->data;
    *r = (struct result){true, t->error, t->status, t->retry_after_s, ""};
    (void)snprintf(r->answer, sizeof(r->answer), "%.*s", (int)t->answer.len,
                   t->answer.len > 0 ? (const char *)t->answer.data : "");
}

static struct transfer *get(struct transfer_lane *in, const char *path, struct result *result)
{
    struct transfer *t = transfer_new(in, 0);
    assert_non_null(t);
    (void)snprintf(t->url, sizeof(t->url), "http://127.0.0.1:%u%s", http_server_port(server), path);
    *result = (struct result){0};
    t->data = result;
    t->timeout_ms = 600000;
    return t;
}

static void complete(struct transfer *t)
{
    const struct result *result = t->data;
    assert_int_equal(transfer_start(t, on_done), 0);
    RUN_UNTIL(result->done);
}

static void headers__are_sent_but_not_with_a_line_break(void **state)
{
    struct result r;
    (void)state;
    struct transfer *t = get(lane, "/", &r);
    transfer_header(t, "X-Name: %d", 42);
    complete(t);
    assert_string_equal(r.answer, "42");
    t = get(lane, "/", &r);
    transfer_header(t, "X-Name: %s", "a\r\nX-Other: b");
    complete(t);
    assert_int_equal(r.error, WEIR_EINVAL);
    assert_int_equal(n_requests, 1);
}

static bool read_flag(void *flag)
{
    return *(bool *)flag;
}

static void hold__lets_only_reads_start(void **state)
{
    struct result r;
    bool holds = true;
    (void)state;
    transfers_hold_while(transfers, read_flag, &holds);
    struct transfer *t = get(lane, "/", &r);
    t->method = "DELETE";
    assert_int_equal(transfer_start(t, on_done), WEIR_EUNAVAILABLE);
    t = get(lane, "/", &r);
    transfer_form_add(&t->body, "a", "b");
    assert_int_equal(transfer_start(t, on_done), WEIR_EUNAVAILABLE);
    t = get(lane, "/", &r);
    transfer_mail(t, "a@example.org", "b@example.org");
    assert_int_equal(transfer_start(t, on_done), WEIR_EUNAVAILABLE);
    complete(get(lane, "/", &r));
    t = get(lane, "/", &r);
    t->method = "POST";
    t->changes_nothing = true;
    complete(t);
    holds = false;
    t = get(lane, "/", &r);
    t->method = "DELETE";
    complete(t);
}

static void busy_server__is_asked_as_often_as_wanted(void **state)
{
    struct result r;
    (void)state;
    n_failures_left = 4;
    struct transfer *t = get(lane, "/", &r);
    t->tries = 2;
    complete(t);
    assert_true(r.error == 0 && r.status == 503 && r.retry_after_s == 7);
    t = get(lane, "/", &r);
    t->tries = 5;
    complete(t);
    assert_int_equal(r.status, 200);
    assert_int_equal(n_requests, 5);
}

static void private_address__is_refused_also_on_an_open_connection(void **state)
{
    struct result r;
    (void)state;
    for (unsigned round = 0; round < 2; round++) {
        struct transfer *t = get(lane, "/", &r);
        t->public_only = true;
        complete(t);
        assert_int_equal(r.error, WEIR_EAUTH);
        assert_int_equal(n_requests, round);
        complete(get(lane, "/", &r));
        assert_int_equal(r.status, 200);
    }
}

static void redirects_and_other_schemes__are_not_followed(void **state)
{
    struct result r;
    (void)state;
    complete(get(lane, "/moved", &r));
    assert_true(r.status == 302 && n_requests == 1);
    struct transfer *t = get(lane, "/", &r);
    (void)snprintf(t->url, sizeof(t->url), "file://%s", __FILE__);
    complete(t);
    assert_true(r.error == WEIR_EUNAVAILABLE && r.answer[0] == '\0');
}

static void answer__is_limited_in_size_and_time(void **state)
{
    struct result r;
    (void)state;
    struct transfer *t = get(lane, "/", &r);
    t->answer.max = 3;
    complete(t);
    assert_int_equal(r.error, WEIR_EUNAVAILABLE);
    t = get(lane, "/hold", &r);
    t->timeout_ms = 50;
    complete(t);
    assert_int_equal(r.error, WEIR_ETIMEOUT);
}

static void full_lane__refuses_and_delays_no_other(void **state)
{
    struct result running, waiting, refused, other;
    (void)state;
    assert_int_equal(transfer_start(get(lane, "/hold", &running), on_done), 0);
    assert_int_equal(transfer_start(get(lane, "/", &waiting), on_done), 0);
    assert_int_equal(transfer_start(get(lane, "/", &refused), on_done), WEIR_EBUSY);
    RUN_UNTIL(n_held == 1);
    complete(get(transfer_lane_new(transfers, 1, 0), "/", &other));
    assert_true(other.status == 200 && !waiting.done);
    http_respond_json(held[0], 200, "1");
    RUN_UNTIL(waiting.done);
    assert_true(running.status == 200 && waiting.status == 200);
}

static void wait_for_the_lane__is_limited(void **state)
{
    struct result running, waiting;
    (void)state;
    assert_int_equal(transfer_start(get(lane, "/hold", &running), on_done), 0);
    struct transfer *t = get(lane, "/", &waiting);
    t->queue_ms = 10;
    complete(t);
    assert_true(waiting.error == WEIR_ETIMEOUT && !running.done);
    transfer_lane_abort(lane);
    RUN_UNTIL(running.done);
}

static void cancel_and_abort__end_transfers(void **state)
{
    struct result cancelled, aborted, refused;
    (void)state;
    struct transfer *t = get(lane, "/hold", &cancelled);
    assert_int_equal(transfer_start(t, on_done), 0);
    assert_int_equal(transfer_start(get(lane, "/hold", &aborted), on_done), 0);
    RUN_UNTIL(n_held == 1);
    transfer_cancel(t);
    RUN_UNTIL(n_held == 2);
    transfer_lane_abort(lane);
    RUN_UNTIL(aborted.done);
    assert_true(aborted.error == WEIR_ECLOSED && !cancelled.done);
    assert_int_equal(transfer_start(get(lane, "/", &refused), on_done), WEIR_ECLOSED);
}

static void budget__refuses_large_answers_first_and_is_given_back(void **state)
{
    (void)state;
    struct transfer_budget budget = {.max = 100, .used = 80};
    struct result r;
    for (unsigned round = 0; round < 4; round++) {
        bool is_large = round % 2 == 0;
        struct transfer *t = get(lane, "/", &r);
        t->budget = &budget;
        transfer_header(t, "X-Name: %s", is_large ? "123456" : "12345");
        complete(t);
        assert_int_equal(r.error, is_large ? WEIR_EBUSY : 0);
        assert_int_equal(atomic_load(&budget.used), 80);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(headers__are_sent_but_not_with_a_line_break),
        TEST(busy_server__is_asked_as_often_as_wanted),
        TEST(hold__lets_only_reads_start),
        TEST(private_address__is_refused_also_on_an_open_connection),
        TEST(redirects_and_other_schemes__are_not_followed),
        TEST(answer__is_limited_in_size_and_time),
        TEST(full_lane__refuses_and_delays_no_other),
        TEST(wait_for_the_lane__is_limited),
        TEST(cancel_and_abort__end_transfers),
        TEST(budget__refuses_large_answers_first_and_is_given_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
