/* The Cache-Control that the server makes of a handler's. */
#include "http_fixture.h"

#include "net/http/caching.h"

#define CACHING(value) "Cache-Control: " value "\r\n"
#define PRIVATE        CACHING("private, no-store")
#define SHARED         CACHING("public, max-age=1, stale-while-revalidate=0")

enum { PROTECTED = 1, BRIEF = 2 };

static const struct row {
    int status;
    unsigned marks;
    const char *request_fields, *stated, *expected;
} rows[] = {
    {200, 0, "", "", PRIVATE},
    {200, 0, "", CACHING("no-store") "A: b\r\n", "A: b\r\n" PRIVATE},
    {303, 0, "", "Location: /a,max-age=1\r\ncache-control: No-Store\r\n", PRIVATE},
    {200, 0, "", CACHING("no-cache") "A: b, max-age=1\r\n", CACHING("no-cache, max-age=0")},
    {200, 0, "", CACHING("public, max-age=5"), CACHING("public, max-age=5")},
    {200, PROTECTED, "", CACHING("public, max-age=5"), "X-Weir-Protected: 1\r\n" PRIVATE},
    {404, 0, "", "", CACHING("no-store, max-age=0")},
    {404, 0, "", PRIVATE, PRIVATE},
    {404, 0, "Cookie: a=b\r\n", CACHING("no-store"), PRIVATE},
    {410, 0, "Authorization: Bearer a\r\n", "", PRIVATE},
    {200, BRIEF, "", CACHING("no-store"), SHARED},
    {304, BRIEF, "", CACHING("no-cache"), SHARED},
    {404, BRIEF, "", "", CACHING("no-store, max-age=0")},
    {200, BRIEF, "", PRIVATE, PRIVATE},
    {200, BRIEF, "Cookie: a=b\r\n", "", PRIVATE},
    {200, BRIEF, "Authorization: Bearer a\r\n", "", PRIVATE},
    {200, BRIEF | PROTECTED, "", "", PRIVATE},
};

static void on_request(void *data, struct http_exchange *ex)
{
    const struct row *row = &rows[*(const size_t *)data];
    if ((row->marks & PROTECTED) != 0) {
        http_mark_protected(ex);
    }
    if ((row->marks & BRIEF) != 0) {
        http_share_briefly(ex);
    }
    http_respond(ex, row->status, "", row->stated, NULL);
}

static void answer__is_private_or_has_a_lifetime(void **state)
{
    size_t i = 0;
    const struct http_route route = {
        .method = "GET", .path = "/row", .handler = on_request, .data = &i};
    (void)state;
    assert_int_equal(http_server_route(server, &route), 0);
    for (; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char request[128];
        struct raw r;
        (void)snprintf(request, sizeof(request), "GET /row HTTP/1.1\r\nHost: a\r\n%s\r\n",
                       rows[i].request_fields);
        raw_open(&r);
        raw_expect(&r, request, "\r\n\r\n");
        assert_int_equal(count(&r, rows[i].expected), 1);
        assert_int_equal(count(&r, "ontrol: "), 1);
        raw_close(&r);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(answer__is_private_or_has_a_lifetime, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
