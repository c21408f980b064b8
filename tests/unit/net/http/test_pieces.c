/* Request bodies that reach their handler in pieces. */
#include "http_fixture.h"

#include "../../nomem_countdown.h"

#define HEAD "PATCH /file HTTP/1.1\r\nHost: a\r\nUpload-Offset: 10\r\n"

static int setup_route(void **state)
{
    const struct http_route route = {
        .method = "PATCH", .path = "/file", .handler = on_wait, .in_pieces = true};
    (void)setup(state);
    return http_server_route(server, &route);
}

static void answer_piece(const char *offset, size_t len, int status)
{
    size_t n = 0;
    RUN_UNTIL(waiting != NULL);
    struct http_exchange *ex = waiting;
    waiting = NULL;
    (void)http_request_body(ex, &n);
    assert_int_equal(n, len);
    assert_string_equal(http_header(ex, "Upload-Offset"), offset);
    http_respond(ex, status, "", "", NULL);
}

static void long_body__gets_one_answer_and_keeps_its_connection(void **state)
{
    struct raw r;
    (void)state;
    raw_open(&r);
    raw_send(&r, HEAD "Transfer-Encoding: chunked\r\n\r\n300000\r\n");
    raw_send_bytes(&r, big->data, BIG);
    raw_send(&r, "\r\n0\r\n\r\nGET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
    answer_piece("10", HTTP_PIECE_BYTES, 204);
    answer_piece("2097162", BIG - HTTP_PIECE_BYTES, 204);
    RUN_UNTIL(count(&r, "hello nobody") == 1);
    assert_int_equal(count(&r, " 204 "), 1);
    raw_close(&r);
}

static void refused_piece__ends_the_request(void **state)
{
    struct raw r;
    (void)state;
    raw_open(&r);
    raw_send(&r, HEAD "Content-Length: 5000000000\r\n\r\n");
    raw_send_bytes(&r, big->data, BIG);
    answer_piece("10", HTTP_PIECE_BYTES, 409);
    RUN_UNTIL(count(&r, " 409 ") == 1);
    assert_int_equal(count(&r, "Connection: close"), 1);
    assert_null(waiting);
    raw_close(&r);
}

static void broken_body__is_delivered_as_far_as_it_came(void **state)
{
    struct raw r;
    (void)state;
    raw_open(&r);
    raw_send(&r, HEAD "Content-Length: 100\r\n\r\nabc");
    raw_close(&r);
    answer_piece("10", 3, 204);
    raw_open(&r);
    raw_expect(&r, HEAD "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\nxyz\r\n", " 400 ");
    answer_piece("10", 2, 204);
    raw_close(&r);
}

static void on_piece_of_three(void *data, struct http_exchange *ex)
{
    size_t n = 0;
    (void)http_request_body(ex, &n);
    assert_int_equal(n, 3);
    *(bool *)data = true;
    http_respond(ex, 204, "", "", NULL);
}

static void lack_of_memory__acknowledges_no_lost_byte(void **state)
{
    bool has_come = false;
    const struct http_route route = {.method = "PATCH",
                                     .path = "/three",
                                     .handler = on_piece_of_three,
                                     .data = &has_come,
                                     .in_pieces = true};
    (void)state;
    assert_int_equal(http_server_route(server, &route), 0);
    for (unsigned i = 1, left = 0; left == 0; i++) {
        struct raw r;
        raw_open(&r);
        bytes_expect(&r.got, 4096);
        r.got.data[0] = 0;
        raw_expect(&r, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n", "nobody");
        has_come = false;
        countdown = i;
        raw_send(
            &r,
            "PATCH /three HTTP/1.1\r\nHost: a\r\nUpload-Offset: 0\r\nContent-Length: 3\r\n\r\nabc");
        RUN_UNTIL(r.ended || count(&r, "HTTP/1.1 ") == 2);
        left = countdown;
        countdown = 0;
        assert_true(count(&r, " 204 ") == 1 ? has_come : left == 0);
        raw_close(&r);
    }
}

#define BEGUN HEAD "Content-Length: 3\r\nExpect: 100-continue\r\n\r\n"

static void reserved_places__need_the_handler_and_are_shared_by_addresses(void **state)
{
    enum { OPEN = 8, STRANGER = OPEN, USER, REFUSED = USER + 2, LATER, ALL };
    struct raw r[ALL];
    (void)state;
    for (unsigned i = 0; i < LATER; i++) {
        raw_open(&r[i]);
        raw_expect(&r[i], BEGUN, " 100 ");
        if (i >= OPEN) {
            answer_piece("10", 0, i == STRANGER ? 401 : 204);
        }
    }
    RUN_UNTIL(count(&r[STRANGER], " 401 ") == 1 && count(&r[REFUSED], " 503 ") == 1);
    assert_int_equal(count(&r[REFUSED], "\r\nRetry-After: 1\r\n"), 1);
    raw_send(&r[USER], "abc");
    answer_piece("10", 3, 204);
    RUN_UNTIL(count(&r[USER], " 204 ") == 1);
    raw_open(&r[LATER]);
    raw_send(&r[LATER], HEAD "Content-Length: 3\r\n\r\nabc");
    answer_piece("10", 0, 204);
    answer_piece("10", 3, 204);
    for (unsigned i = 0; i < ALL; i++) {
        raw_close(&r[i]);
    }
}

static void accept_for(unsigned account)
{
    char header[64];
    (void)snprintf(header, sizeof(header), "Upload-Account: user%u\r\n", account);
    RUN_UNTIL(waiting != NULL);
    struct http_exchange *ex = waiting;
    waiting = NULL;
    http_respond(ex, 204, "", header, NULL);
}

static void reserved_places__are_shared_by_accounts(void **state)
{
    enum { OPEN = 8, NEWEST = 15, NEWCOMER, ALL };
    struct raw r[ALL];
    (void)state;
    for (unsigned i = 0; i < ALL; i++) {
        raw_open(&r[i]);
        raw_expect(&r[i], BEGUN, " 100 ");
        if (i >= OPEN) {
            accept_for(i / 2);
        }
    }
    accept_for(NEWEST / 2); /* it was displaced, and asks again */
    RUN_UNTIL(count(&r[NEWEST], " 503 ") == 1);
    raw_send(&r[NEWCOMER], "abc");
    answer_piece("10", 3, 204);
    RUN_UNTIL(count(&r[NEWCOMER], " 204 ") == 1);
    for (unsigned i = 0; i < ALL; i++) {
        assert_int_equal(count(&r[i], " 503 "), i == NEWEST);
        raw_close(&r[i]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup_route, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(long_body__gets_one_answer_and_keeps_its_connection),
        TEST(refused_piece__ends_the_request),
        TEST(broken_body__is_delivered_as_far_as_it_came),
        TEST(lack_of_memory__acknowledges_no_lost_byte),
        TEST(reserved_places__are_shared_by_accounts),
        TEST(reserved_places__need_the_handler_and_are_shared_by_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
