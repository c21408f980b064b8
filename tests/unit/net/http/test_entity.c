/* Conditional and partial requests, on loopback sockets. */
#include "http_fixture.h"

#include <zlib.h>

#define IMMUTABLE "Cache-Control: max-age=9, immutable\r\n"

static char text[4001];
static struct http_body *text_body;

static void on_text(void *data, struct http_exchange *ex)
{
    const struct http_entity e = {.body = http_body_ref(text_body),
                                  .content_type = "text/plain",
                                  .headers = "Cache-Control: max-age=1\r\n",
                                  .compress = data != NULL};
    http_respond_entity(ex, &e);
}

static void on_small(void *data, struct http_exchange *ex)
{
    (void)data;
    const struct http_entity e = {.body = http_body_copy("0123456789", 10),
                                  .content_type = "text/plain",
                                  .headers = IMMUTABLE,
                                  .tag = 0xabc,
                                  .compress = true};
    http_respond_entity(ex, &e);
}

/* Charges that many ms of work. */
static void on_work(void *data, struct http_exchange *ex)
{
    (void)data;
    http_charge(ex, strtoull(http_query(ex, "ms"), NULL, 10) * 1000000u);
    http_respond_text(ex, 200, "done");
}

static int entity_setup(void **state)
{
    static const struct http_route routes[] = {
        {.method = "GET", .path = "/text", .handler = on_text, .data = text, .open = true},
        {.method = "GET", .path = "/plain", .handler = on_text},
        {.method = "GET", .path = "/small", .handler = on_small, .open = true},
        {.method = "GET", .path = "/work", .handler = on_work, .metered = true},
    };
    int rc = setup(state);
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        assert_int_equal(http_server_route(server, &routes[i]), 0);
    }
    for (unsigned i = 0; i + 1 < sizeof(text); i++) {
        text[i] = (char)('a' + i * i / 7 % 26);
    }
    text_body = http_body_copy(text, sizeof(text) - 1);
    return rc;
}

static int entity_teardown(void **state)
{
    int rc = teardown(state);
    assert_int_equal(text_body->refs, 1);
    http_body_unref(text_body);
    return rc;
}

/* The whole answer to one GET with these header lines. */
static const char *ask(struct raw *r, const char *method, const char *path, const char *lines)
{
    char request[1024];
    (void)snprintf(request, sizeof(request),
                   "%s %s HTTP/1.1\r\nHost: h\r\nConnection: close\r\n%s\r\n", method, path, lines);
    raw_open(r);
    raw_send(r, request);
    RUN_UNTIL(r->ended);
    return (const char *)r->got.data;
}

static void expect(const char *path, const char *lines, const char *status, const char *has,
                   const char *body)
{
    struct raw r;
    const char *got = ask(&r, "GET", path, lines), *end = strstr(got, "\r\n\r\n");
    if (strncmp(got, status, strlen(status)) != 0 || strstr(got, has) == NULL || end == NULL ||
        strcmp(end + 4, body) != 0) {
        fail_msg("%s with %s\nwanted %s\n%s\n%s\ngot %s", path, lines, status, has, body, got);
    }
    raw_close(&r);
}

static void range__of_one_is_a_part_of_the_bytes(void **state)
{
    (void)state;
    expect("/small", "", "HTTP/1.1 200", "Accept-Ranges: bytes\r\n", "0123456789");
    expect("/small", "Range: bytes=2-4\r\n", "HTTP/1.1 206", "Content-Range: bytes 2-4/10\r\n",
           "234");
    expect("/small", "Range: bytes=-2\r\n", "HTTP/1.1 206", IMMUTABLE, "89");
    expect("/small", "Range: bytes=7-\r\n", "HTTP/1.1 206", "Content-Length: 3\r\n", "789");
    expect("/small", "Range: bytes=4-2\r\n", "HTTP/1.1 200", "Content-Length: 10\r\n",
           "0123456789");
    expect("/small", "Range: bytes=0-1\r\nRange: bytes=0-1\r\n", "HTTP/1.1 200",
           "ETag: ", "0123456789");
    expect("/small", "Range: bytes=10-\r\n", "HTTP/1.1 416", "Content-Range: bytes */10\r\n",
           "416 Range Not Satisfiable: the range begins behind the end\n");
    expect("/small", "Range: bytes=10-\r\n", "HTTP/1.1 416",
           "Cache-Control: no-store, max-age=0\r\n",
           "416 Range Not Satisfiable: the range begins behind the end\n");
}

static void ranges__of_several_come_in_parts(void **state)
{
    (void)state;
    struct raw r;
    const char *got = ask(&r, "GET", "/small", "Range: bytes=0-1, -1\r\n");
    assert_non_null(strstr(got, "HTTP/1.1 206 Partial Content\r\n"));
    const char *boundary = strstr(got, "multipart/byteranges; boundary=");
    assert_non_null(boundary);
    char want[512], name[17];
    (void)snprintf(name, sizeof(name), "%.16s",
                   boundary + strlen("multipart/byteranges; boundary="));
    (void)snprintf(want, sizeof(want),
                   "\r\n\r\n\r\n--%s\r\nContent-Type: text/plain\r\nContent-Range: bytes "
                   "0-1/10\r\n\r\n01\r\n--%s\r\nContent-Type: text/plain\r\nContent-Range: bytes "
                   "9-9/10\r\n\r\n9\r\n--%s--\r\n",
                   name, name, name);
    assert_non_null(strstr(got, want));
    raw_close(&r);
}

static void range__holds_only_for_the_same_state(void **state)
{
    (void)state;
    expect("/small", "Range: bytes=0-1\r\nIf-Range: \"0000000000000abc\"\r\n", "HTTP/1.1 206", "",
           "01");
    expect("/small", "Range: bytes=0-1\r\nIf-Range: \"other\"\r\n", "HTTP/1.1 200", "",
           "0123456789");
    expect("/small", "Range: bytes=0-1\r\nIf-Range: W/\"0000000000000abc\"\r\n", "HTTP/1.1 200", "",
           "0123456789");
    expect("/small", "Range: bytes=0-1\r\nIf-Range: Mon, 01 Jan 2024 00:00:00 GMT\r\n",
           "HTTP/1.1 200", "", "0123456789");
}

static void conditional_requests__are_answered_without_a_body(void **state)
{
    (void)state;
    static const char *const same[] = {
        "If-None-Match: \"0000000000000abc\"\r\n",
        "If-None-Match: \"x\", W/\"0000000000000abc\"\r\n",
        "If-None-Match: \"x\"\r\nIf-None-Match: \"0000000000000abc\"\r\n",
        "If-None-Match: *\r\n",
        "If-None-Match: *\r\nRange: bytes=0-1\r\n",
    };
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
        expect("/small", same[i], "HTTP/1.1 304", "ETag: \"0000000000000abc\"\r\n", "");
        expect("/small", same[i], "HTTP/1.1 304", IMMUTABLE, "");
    }
    expect("/small", "If-None-Match: \"x\"\r\n", "HTTP/1.1 200", "", "0123456789");
    expect("/small", "If-Match: \"0000000000000abc\"\r\n", "HTTP/1.1 200", "", "0123456789");
    expect("/small", "If-Match: \"x\"\r\n", "HTTP/1.1 412",
           "Cache-Control: no-store, max-age=0\r\n",
           "412 Precondition Failed: the resource has another state\n");
}

static void inflate_and_compare(const struct raw *r, const char *want, size_t n)
{
    static char out[8192];
    const char *end = strstr((const char *)r->got.data, "\r\n\r\n");
    z_stream z = {0};
    assert_non_null(end);
    assert_int_equal(inflateInit2(&z, 15 + 16), Z_OK);
    z.next_in = (Bytef *)(uintptr_t)(end + 4);
    z.avail_in = (uInt)(r->got.len - (size_t)(end + 4 - (const char *)r->got.data));
    z.next_out = (Bytef *)out;
    z.avail_out = sizeof(out);
    assert_int_equal(inflate(&z, Z_FINISH), Z_STREAM_END);
    assert_int_equal(z.avail_in, 0);
    assert_int_equal(z.total_out, n);
    assert_memory_equal(out, want, n);
    (void)inflateEnd(&z);
}

static void gzip__is_sent_to_clients_that_accept_it(void **state)
{
    (void)state;
    struct raw r;
    const char *got = ask(&r, "GET", "/text", "Accept-Encoding: gzip, br\r\n");
    assert_non_null(strstr(got, "Content-Encoding: gzip\r\n"));
    assert_non_null(strstr(got, "Vary: Accept-Encoding\r\n"));
    assert_non_null(strstr(got, "-gz\"\r\n"));
    inflate_and_compare(&r, text, sizeof(text) - 1);
    char again[128];
    (void)snprintf(again, sizeof(again), "Accept-Encoding: gzip\r\nIf-None-Match: %.21s\r\n",
                   strstr(got, "ETag: ") + 6);
    raw_close(&r);
    expect("/text", again, "HTTP/1.1 304", "Vary: Accept-Encoding\r\n", "");
    expect("/text", "", "HTTP/1.1 200", "Vary: Accept-Encoding\r\n", text);
    expect("/text", "Accept-Encoding: gzip;q=0\r\n", "HTTP/1.1 200", "", text);
    expect("/text", "Accept-Encoding: gzip\r\nRange: bytes=0-2\r\n", "HTTP/1.1 206",
           "Content-Range: bytes 0-2/4000\r\n", "aaa");
    expect("/plain", "Accept-Encoding: gzip\r\n", "HTTP/1.1 200", "Content-Length: 4000\r\n", text);
}

static void gzip__of_small_bodies_is_sent_only_when_required(void **state)
{
    (void)state;
    struct raw r;
    expect("/small", "Accept-Encoding: gzip\r\n", "HTTP/1.1 200", "Vary: Accept-Encoding\r\n",
           "0123456789");
    (void)ask(&r, "GET", "/small", "Accept-Encoding: gzip, identity;q=0\r\n");
    inflate_and_compare(&r, "0123456789", 10);
    raw_close(&r);
    expect("/small", "Accept-Encoding: *;q=0\r\n", "HTTP/1.1 406",
           "Cache-Control: no-store, max-age=0\r\n",
           "406 Not Acceptable: Accept-Encoding refuses every form there is\n");
}

static void gzip__of_pieces_is_one_stream(void **state)
{
    (void)state;
    struct http_gzip_piece pieces[3];
    struct raw r = {0};
    assert_int_equal(http_gzip_piece(text, 1500, &pieces[0]), 0);
    assert_int_equal(http_gzip_piece(text + 1500, 1, &pieces[1]), 0);
    assert_int_equal(http_gzip_piece(text + 1501, sizeof(text) - 1502, &pieces[2]), 0);
    struct http_body *body = http_gzip_join(pieces, 3);
    assert_non_null(body);
    bytes_init(&r.got, 8192);
    bytes_put(&r.got, "\r\n\r\n", 4);
    bytes_put(&r.got, body->data, body->len);
    inflate_and_compare(&r, text, sizeof(text) - 1);
    bytes_close(&r.got);
    http_body_unref(body);
    for (unsigned i = 0; i < 3; i++) {
        free(pieces[i].data);
    }
}

static void head__matches_get(void **state)
{
    (void)state;
    struct raw r;
    const char *got = ask(&r, "HEAD", "/small", "Range: bytes=0-1\r\n");
    assert_non_null(strstr(got, "HTTP/1.1 200 OK\r\n"));
    assert_non_null(strstr(got, "Content-Length: 10\r\n"));
    assert_string_equal(strstr(got, "\r\n\r\n"), "\r\n\r\n");
    raw_close(&r);
}

static void options__allow_other_origins_on_public_routes(void **state)
{
    (void)state;
    struct raw r;
    const char *got = ask(&r, "OPTIONS", "/small",
                          "Origin: http://p.example\r\nAccess-Control-Request-Method: GET\r\n"
                          "Access-Control-Request-Headers: cmcd-request,range\r\n"
                          "Access-Control-Request-Private-Network: true\r\n");
    assert_non_null(strstr(got, "HTTP/1.1 204 "));
    assert_non_null(strstr(got, "Access-Control-Allow-Origin: *\r\n"));
    assert_non_null(strstr(got, "Access-Control-Allow-Methods: GET, HEAD, OPTIONS\r\n"));
    assert_non_null(strstr(got, "Access-Control-Allow-Headers: cmcd-request,range\r\n"));
    assert_non_null(strstr(got, "Access-Control-Allow-Private-Network: true\r\n"));
    assert_null(strstr(got, "Content-Length"));
    raw_close(&r);
    got = ask(&r, "OPTIONS", "/hello", "Origin: http://p.example\r\n");
    assert_non_null(strstr(got, "HTTP/1.1 204 "));
    assert_non_null(strstr(got, "Allow: GET, HEAD, OPTIONS\r\n"));
    assert_null(strstr(got, "Access-Control"));
    raw_close(&r);
    raw_open(&r);
    raw_expect(&r, "OPTIONS /nowhere HTTP/1.1\r\nHost: h\r\n\r\n", "HTTP/1.1 404 ");
    raw_close(&r);
}

static void budget__of_an_address_covers_metered_requests(void **state)
{
    (void)state;
    expect("/work?ms=100000", "", "HTTP/1.1 200", "", "done\n"); /* no limit */
    http_server_set_budget(server, 1);
    expect("/work?ms=100000", "", "HTTP/1.1 200", "", "done\n");
    struct raw r;
    const char *got = ask(&r, "GET", "/work?ms=0", "");
    assert_non_null(strstr(got, "HTTP/1.1 429 Too Many Requests\r\n"));
    assert_non_null(strstr(got, "Retry-After: 1\r\n"));
    raw_close(&r);
    expect("/small", "", "HTTP/1.1 200", "", "0123456789");
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, entity_setup, entity_teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(range__of_one_is_a_part_of_the_bytes),
        TEST(ranges__of_several_come_in_parts),
        TEST(range__holds_only_for_the_same_state),
        TEST(conditional_requests__are_answered_without_a_body),
        TEST(gzip__is_sent_to_clients_that_accept_it),
        TEST(gzip__of_small_bodies_is_sent_only_when_required),
        TEST(gzip__of_pieces_is_one_stream),
        TEST(head__matches_get),
        TEST(budget__of_an_address_covers_metered_requests),
        TEST(options__allow_other_origins_on_public_routes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
