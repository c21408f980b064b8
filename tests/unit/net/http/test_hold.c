/* Responses that are held back, or get a further header. */
#include "http_fixture.h"

#include "net/http/hold.h"

#define REQUEST "GET /wait/ HTTP/1.1\r\nHost: a\r\n\r\n"

static int held_status;

static void on_held(struct http_hold *hold, const struct http_held *response)
{
    (void)hold;
    held_status = response->status;
    assert_int_equal(response->len, 2);
    assert_memory_equal(response->body, "{}", 2);
}

static void begin_request(struct raw *r)
{
    held_status = 0;
    waiting = NULL;
    raw_open(r);
    raw_send(r, REQUEST);
    RUN_UNTIL(waiting != NULL);
}

static void hold__gives_the_response_to_the_holder(void **state)
{
    struct http_hold hold = {.on_response = on_held};
    struct raw r;
    (void)state;
    begin_request(&r);
    http_hold_response(waiting, &hold);
    http_respond_json(waiting, 201, "{}");
    assert_int_equal(held_status, 201);
    http_respond_text(waiting, 202, "later");
    RUN_UNTIL(count(&r, "later") > 0);
    assert_int_equal(count(&r, "HTTP/1.1 "), 1);
    raw_close(&r);
}

static void hold__hides_a_disconnect_from_the_handler(void **state)
{
    struct http_hold hold = {.on_response = on_held};
    struct raw held, other;
    (void)state;
    begin_request(&held);
    struct http_exchange *ex = waiting;
    http_hold_response(ex, &hold);
    begin_request(&other);
    raw_close(&held);
    raw_close(&other);
    RUN_UNTIL(aborted > 0);
    assert_non_null(strstr(http_peer(ex), "127.0.0.1"));
    http_respond_json(ex, 201, "{}");
    assert_int_equal(held_status, 201);
    http_respond_json(ex, 201, "{}");
    assert_int_equal(aborted, 1);
}

static void header__is_added_and_exposed_once(void **state)
{
    static const char *const given[] = {"", "B: c\r\n" HTTP_OPEN, HTTP_OPEN "a: b\r\n"};
    (void)state;
    for (size_t i = 0; i < sizeof(given) / sizeof(given[0]); i++) {
        struct raw r;
        begin_request(&r);
        http_add_header(waiting, "A: b\r\n");
        http_respond(waiting, 204, "", given[i], NULL);
        RUN_UNTIL(count(&r, "\r\n\r\n") > 0);
        assert_int_equal(count(&r, ": b\r\n"), 1);
        assert_int_equal(count(&r, "Expose-Headers: *"), 1);
        raw_close(&r);
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(hold__gives_the_response_to_the_holder),
        CASE(hold__hides_a_disconnect_from_the_handler),
        CASE(header__is_added_and_exposed_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
