#include <strings.h>

#include "hops.h"

#define EXPORT     "/hls/river/00000000000000a1/video.mp4"
#define PIECE      (256u << 10)
#define ENDLESS    (1ull << 40)
#define SOCKETS    (128u << 20) /* more than the kernel's buffers of two connections */
#define IDLE_TURNS 2000

static unsigned count_fields(const struct http_exchange *ex, const char *name)
{
    const struct http_head *head = http_request_head(ex);
    unsigned n = 0;
    for (unsigned i = 0; i < head->n_fields; i++) {
        n += strcasecmp(head->text + head->fields[i].name, name) == 0;
    }
    return n;
}

static void forward__passes_the_request_with_the_viewers_address(void **state)
{
    static const char *const dropped[] = {"x-weir-relay-link", "x-weir-secret", "x-own", "te",
                                          "forwarded"};
    (void)state;
    struct viewer *v =
        request("PUT", "/api/me/a%20b?x=%26",
                "Cookie: a=b\r\nX-Forwarded-For: 192.0.2.1\r\nx-weir-relay: stolen\r\n"
                "X-Weir-Relay-For: 192.0.2.1\r\n"
                "X-Weir-Relay-Link: stolen\r\nX-Weir-Secret: s\r\nTE: trailers\r\n"
                "Connection: x-own\r\nX-Own: 1\r\nForwarded: for=192.0.2.1\r\n",
                filled(500000));
    const struct http_exchange *ex = await_asked("/api/me/a%20b?x=%26")->ex;
    size_t len = 0;
    (void)http_request_body(ex, &len);
    assert_int_equal(len, 500000);
    assert_string_equal(http_header(ex, "cookie"), "a=b");
    assert_string_equal(http_header(ex, "x-forwarded-for"), "127.0.0.1");
    assert_string_equal(http_header(ex, "x-weir-relay-for"), "127.0.0.1");
    assert_int_equal(count_fields(ex, "x-weir-relay-for"), 1);
    assert_string_equal(http_header(ex, "x-forwarded-proto"), "http");
    assert_non_null(http_header(ex, "x-forwarded-host"));
    assert_int_equal(count_fields(ex, "x-forwarded-for") + count_fields(ex, "x-weir-relay"), 2);
    for (size_t i = 0; i < sizeof(dropped) / sizeof(dropped[0]); i++) {
        assert_null(http_header(ex, dropped[i]));
    }
    reply("/api/me/a%20b?x=%26", 302, "Location: /x\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\n", "");
    expect(v, 302, NULL);
    assert_true(has_line(v, "Location: /x"));
    assert_true(has_line(v, "Set-Cookie: a=1") && has_line(v, "Set-Cookie: b=2"));
}

static void forward__repeats_only_what_is_safe(void **state)
{
    (void)state;
    struct viewer *reading = get("/api/me"), *writing = request("PUT", "/api/tip", "", NULL);
    RUN_UNTIL(n_asked == 2);
    close_hop(0);
    reply("/api/me", 200, "", "me");
    expect(reading, 200, "me");
    expect(writing, 503, NULL);
    assert_int_equal(n_asked, 3);
}

static void forward__moves_a_write_that_was_not_sent(void **state)
{
    (void)state;
    close_hop(0);
    struct viewer *v = request("POST", "/api/tip", "", filled(10));
    reply("/api/tip", 201, "", "paid");
    expect(v, 201, "paid");
}

static void forward__moves_any_request_from_a_former_home(void **state)
{
    (void)state;
    are_hops_homes = true;
    struct viewer *v = request("POST", "/api/tip", "", filled(10));
    reply("/api/tip", 421, "", "");
    struct asked *again = await_asked("/api/tip");
    size_t len = 0;
    (void)http_request_body(again->ex, &len);
    assert_int_equal(again->hop, 1);
    assert_int_equal(len, 10);
    reply("/api/tip", 201, "", "paid");
    expect(v, 201, "paid");
}

static void forward__passes_ranges_and_lengths(void **state)
{
    (void)state;
    struct http_body *file = filled(3u << 20);
    struct http_entity entity = {.content_type = "video/mp4", .headers = ""};
    struct viewer *v = request("GET", EXPORT, "Range: bytes=1000-\r\n", NULL);
    entity.body = http_body_ref(file);
    http_respond_entity(take(await_asked(EXPORT)), &entity);
    expect(v, 206, NULL);
    assert_true(has_line(v, "Content-Range: bytes 1000-3145727/3145728"));
    assert_int_equal(v->body.len, file->len - 1000);
    assert_memory_equal(v->body.data, file->data + 1000, v->body.len);
    v = request("HEAD", EXPORT, "", NULL);
    entity.body = file;
    http_respond_entity(take(await_asked(EXPORT)), &entity);
    expect(v, 200, NULL);
    assert_true(has_line(v, "Content-Length: 3145728"));
}

static struct {
    struct http_exchange *ex; /* NULL: it has ended */
    struct http_body *piece;
    uint64_t position;
} source;

static void on_more(void *data, uint64_t position)
{
    (void)data;
    source.position = position;
    http_flow_write(source.ex, source.piece, 0);
}

static void on_source_done(void *data)
{
    (void)data;
    source.ex = NULL;
    http_body_unref(source.piece);
}

static struct viewer *begin_paused_download(void)
{
    static const struct http_streamed_answer head = {200, "video/mp4", "", ENDLESS};
    static const struct http_flow_events events = {NULL, on_more, on_source_done};
    struct viewer *v = get(EXPORT);
    v->pauses = true;
    source.ex = take(await_asked(EXPORT));
    source.piece = filled(PIECE);
    assert_true(http_respond_streamed(source.ex, &head, &events));
    RUN_UNTIL(v->head[0] != '\0');
    return v;
}

static void download__stops_with_its_viewer(void **state)
{
    (void)state;
    struct viewer *v = begin_paused_download();
    /* Without back pressure, each turn would move 64 KiB or more. */
    for (unsigned i = 0; i < IDLE_TURNS; i++) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        assert_true(source.position < SOCKETS);
    }
    assert_non_null(source.ex);
    uint64_t stopped_at = source.position;
    http_call_resume(v->call);
    RUN_UNTIL(v->body.len > stopped_at + PIECE);
    http_call_cancel(v->call);
    RUN_UNTIL(source.ex == NULL);
}

static void download__breaks_with_its_source(void **state)
{
    (void)state;
    struct viewer *v = begin_paused_download();
    http_flow_break(source.ex);
    http_call_resume(v->call);
    RUN_UNTIL(v->status != 0);
    assert_true(v->status < 0);
    assert_int_equal(n_asked, 1);
}

/* --- Frozen and slow hops --- */

#define GIVE_UP_TICKS 36

static void frozen_hops__end_every_waiting_request(void **state)
{
    (void)state;
    struct viewer *upload = request("PUT", "/api/picture", "", filled(500000));
    struct viewer *reading = get("/api/me");
    struct viewer *cached = get("/hls/river/master.m3u8");
    struct viewer *upgrade =
        request("GET", "/internal/stream", "Connection: Upgrade\r\nUpgrade: test\r\n", NULL);
    RUN_UNTIL(n_asked == 4);
    const struct asked *at_hop = await_asked("/api/picture");
    run_ticks(GIVE_UP_TICKS);
    expect(upload, 503, NULL);
    assert_non_null(memmem(upload->body.data, upload->body.len, "unknown_outcome", 15));
    expect(reading, 504, NULL);
    expect(cached, 504, NULL);
    expect(upgrade, 504, NULL);
    RUN_UNTIL(at_hop->ex == NULL);
}

/* It answers each probe after more than two seconds. */
static void slow_hop__keeps_a_change(void **state)
{
    (void)state;
    struct viewer *v = request("POST", "/api/tip", "", filled(10));
    (void)await_asked("/api/tip");
    for (unsigned i = 0; i < 5; i++) {
        run_ticks(4);
        RUN_UNTIL(first_probe.ex != NULL);
        run_ticks(GIVE_UP_TICKS - 10);
        http_respond_text(take(&first_probe), 200, "ok");
        struct viewer *later = get("/api/me"); /* the probe's answer arrives meanwhile */
        reply("/api/me", 200, "", "me");
        expect(later, 200, "me");
        first_probe.ex = NULL;
    }
    reply("/api/tip", 201, "", "paid");
    expect(v, 201, "paid");
}

/* --- Limits --- */

#define SCARCE_TEST(name) cmocka_unit_test_setup_teardown(name, hops_setup_scarce, hops_teardown)

/* A request of the viewer with this number. */
static struct viewer *get_as(unsigned number, const char *target)
{
    char headers[64];
    (void)snprintf(headers, sizeof(headers), "X-Forwarded-For: 192.0.2.%u\r\n", number);
    return request("GET", target, headers, NULL);
}

/* Tries further addresses until one has a place: two may have the same hash. */
static void hold_for_another_address(unsigned *number, bool (*try_as)(unsigned number))
{
    while (!try_as(++*number)) {
        assert_true(*number < 2 * PLACES);
    }
}

static struct viewer *holders[PLACES + 1];

/* False: the relay has refused it. Else a hop has it, and does not answer. */
static bool try_request_as(unsigned number)
{
    unsigned n_before = n_asked;
    struct viewer *v = get_as(number, "/api/me");
    holders[n_before] = v;
    RUN_UNTIL(v->status != 0 || n_asked > n_before);
    assert_true(v->status == 0 || v->status == 503);
    return v->status == 0;
}

static void limits__leave_requests_for_other_addresses(void **state)
{
    unsigned number = 1;
    (void)state;
    for (unsigned i = 0; i < PLACES; i++) {
        assert_int_equal(try_request_as(1), i < PLACES / 2);
    }
    while (n_asked < PLACES) {
        hold_for_another_address(&number, try_request_as);
    }
    assert_false(try_request_as(++number));
    for (unsigned i = 0; i < PLACES; i++) {
        reply("/api/me", 200, "", "me");
    }
    for (unsigned i = 0; i < PLACES; i++) {
        expect(holders[i], 200, "me");
    }
    assert_true(try_request_as(1));
}

static void send_nothing(void *data, uint64_t position)
{
    (void)data;
    (void)position;
}

static void ignore_end(void *data)
{
    (void)data;
}

/* False: the relay has refused it. Else it has begun, and never ends. */
static bool try_download_as(unsigned number)
{
    static const struct http_streamed_answer head = {200, "video/mp4", "", ENDLESS};
    static const struct http_flow_events events = {NULL, send_nothing, ignore_end};
    const struct viewer *v = get_as(number, EXPORT);
    assert_true(http_respond_streamed(take(await_asked(EXPORT)), &head, &events));
    RUN_UNTIL(v->status != 0 || has_line(v, "Content-Type: video/mp4"));
    assert_true(v->status == 0 || v->status == 503);
    return v->status == 0;
}

static void limits__leave_downloads_for_other_addresses(void **state)
{
    unsigned number = 1;
    (void)state;
    for (unsigned i = 0; i < PLACES / 2; i++) {
        assert_int_equal(try_download_as(1), i < PLACES / 4);
    }
    for (unsigned i = 0; i < PLACES / 4; i++) {
        hold_for_another_address(&number, try_download_as);
    }
    assert_false(try_download_as(++number));
}

static void limits__bound_the_bytes_of_uploads(void **state)
{
    (void)state;
    struct viewer *first = request("PUT", "/api/first", "", filled(HELD_BYTES));
    expect(request("PUT", "/api/second", "", filled(HELD_BYTES / 2)), 503, NULL);
    struct viewer *small = request("PUT", "/api/small", "", filled(100));
    reply("/api/small", 200, "", "small");
    expect(small, 200, "small");
    reply("/api/first", 200, "", "first");
    expect(first, 200, "first");
    struct viewer *second = request("PUT", "/api/second", "", filled(HELD_BYTES));
    reply("/api/second", 200, "", "second");
    expect(second, 200, "second");
}

/* --- In front of a node --- */

#define WRONG_TOKEN "X-Weir-Relay: wrong\r\n"

static void front__lets_the_node_check_every_token(void **state)
{
    (void)state;
    struct viewer *v = request("GET", "/api/me", WRONG_TOKEN "Connection: x-weir-relay\r\n", NULL);
    const struct http_exchange *ex = await_asked("/api/me")->ex;
    assert_int_equal(count_fields(ex, "x-weir-relay"), 1);
    assert_string_equal(http_header(ex, "x-weir-relay"), "wrong");
    reply("/api/me", 401, "", "");
    expect(v, 401, NULL);
    v = request("OPTIONS", "/api/me", WRONG_TOKEN, NULL);
    reply("/api/me", 204, "", "");
    expect(v, 204, NULL);
    assert_int_equal(n_exemptions, 0);
    v = request("GET", "/api/me", "X-Weir-Relay: right\r\n", NULL);
    reply("/api/me", 200, "", "");
    expect(v, 200, NULL);
    assert_int_equal(n_exemptions, 1);
}

static void front__forwards_everything_without_a_lease(void **state)
{
    static const char *const paths[] = {"/internal/views", "/metrics", "/hls/river/master.m3u8"};
    (void)state;
    lose_lease();
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        struct viewer *v =
            request("GET", paths[i], "X-Weir-Secret: s\r\nX-Weir-Relay-Link: x\r\n", NULL);
        assert_string_equal(http_header(await_asked(paths[i])->ex, "x-weir-secret"), "s");
        assert_null(http_header(await_asked(paths[i])->ex, "x-weir-relay-link"));
        reply(paths[i], 200, "", "node");
        expect(v, 200, "node");
    }
}

/* The proxy chooses another node, so the refusal is no failure of the hop. */
static void front__passes_the_question_for_readiness_and_its_refusal(void **state)
{
    (void)state;
    struct viewer *v = request("GET", "/api/me", "Weir-If-Ready: 1\r\n", NULL);
    assert_string_equal(http_header(await_asked("/api/me")->ex, "weir-if-ready"), "1");
    reply("/api/me", 502, "", "not ready");
    expect(v, 502, "not ready");
    assert_int_equal(n_asked, 1);
    assert_int_equal(n_hop_failures, 0);
}

/* A node forwards to its homes with the same fields. */
static void front__passes_no_internal_field_of_a_viewer_but_the_secret(void **state)
{
    (void)state;
    struct viewer *v = request(
        "GET", "/api/me", "X-Weir-Changed: 0\r\nx-weir-purged: 0\r\nX-Weir-Ticket: none\r\n", NULL);
    const struct http_exchange *ex = await_asked("/api/me")->ex;
    assert_null(http_header(ex, "x-weir-changed"));
    assert_null(http_header(ex, "x-weir-purged"));
    assert_null(http_header(ex, "x-weir-ticket"));
    reply("/api/me", 200, "", "");
    expect(v, 200, NULL);
}

static void front__shows_internal_fields_only_to_relays(void **state)
{
    static const char fields[] = "X-Weir-Age-Ms: 7\r\nX-Weir-Passed-On: 1\r\n";
    (void)state;
    struct viewer *v = get("/api/me");
    reply("/api/me", 503, fields, "");
    expect(v, 503, NULL);
    assert_null(strcasestr(v->head, "x-weir-"));
    v = request("GET", "/api/me", "X-Weir-Relay: right\r\n", NULL);
    reply("/api/me", 503, fields, "");
    expect(v, 503, NULL);
    assert_true(has_line(v, "X-Weir-Age-Ms: 7") && has_line(v, "X-Weir-Passed-On: 1"));
}

static struct end {
    struct env_stream *stream;
    size_t n_read;
    bool is_closed;
} client_end, node_end;

static void on_end_read(struct env_stream *stream, const uint8_t *bytes, size_t n, int status)
{
    struct end *end = env_stream_data(stream);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(bytes[i], 'a' + end->n_read++ % 23);
    }
    end->is_closed = status < 0;
}

static void on_end(void *data, struct env_stream *stream, const uint8_t *early, size_t n_early)
{
    struct end *end = data;
    (void)early;
    *end = (struct end){.stream = stream, .n_read = n_early};
    env_stream_set_data(stream, end);
    env_stream_read_start(stream, on_end_read);
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    (void)data;
    assert_int_equal(status, 101);
    on_end(&client_end, stream, early, n_early);
}

static void on_sent(struct env_send *send, int status)
{
    assert_int_equal(status, 0);
    http_body_unref(send->data);
}

static void send_megabyte(struct end *end, struct env_send *send)
{
    struct http_body *body = filled(1u << 20);
    const struct iovec iov = {.iov_base = body->data, .iov_len = body->len};
    send->data = body;
    env_stream_send(end->stream, send, &iov, 1, on_sent);
}

static void front__tunnels_an_upgrade(void **state)
{
    static struct env_send sends[2];
    (void)state;
    dial("/internal/stream", on_dialled);
    struct http_exchange *ex = take(await_asked("/internal/stream"));
    assert_string_equal(http_header(ex, "upgrade"), "test");
    http_upgrade(ex, "Connection: Upgrade\r\nUpgrade: test\r\n", on_end, &node_end);
    send_megabyte(&node_end, &sends[0]);
    RUN_UNTIL(client_end.stream != NULL);
    send_megabyte(&client_end, &sends[1]);
    RUN_UNTIL(client_end.n_read == 1u << 20 && node_end.n_read == 1u << 20);
    env_stream_close(node_end.stream, NULL, NULL);
    RUN_UNTIL(client_end.is_closed);
    env_stream_close(client_end.stream, NULL, NULL);
}

int run_forward_tests(void)
{
    const struct CMUnitTest tests[] = {
        HOPS_TEST(forward__passes_the_request_with_the_viewers_address),
        HOPS_TEST(forward__repeats_only_what_is_safe),
        HOPS_TEST(forward__moves_a_write_that_was_not_sent),
        HOPS_TEST(forward__moves_any_request_from_a_former_home),
        HOPS_TEST(forward__passes_ranges_and_lengths),
        HOPS_TEST(download__stops_with_its_viewer),
        HOPS_TEST(download__breaks_with_its_source),
        cmocka_unit_test_setup_teardown(frozen_hops__end_every_waiting_request, hops_setup_front,
                                        hops_teardown),
        HOPS_TEST(slow_hop__keeps_a_change),
        SCARCE_TEST(limits__leave_requests_for_other_addresses),
        SCARCE_TEST(limits__leave_downloads_for_other_addresses),
        SCARCE_TEST(limits__bound_the_bytes_of_uploads),
        cmocka_unit_test_setup_teardown(front__lets_the_node_check_every_token, hops_setup_front,
                                        hops_teardown),
        cmocka_unit_test_setup_teardown(front__forwards_everything_without_a_lease,
                                        hops_setup_front, hops_teardown),
        cmocka_unit_test_setup_teardown(front__passes_no_internal_field_of_a_viewer_but_the_secret,
                                        hops_setup_front, hops_teardown),
        cmocka_unit_test_setup_teardown(front__shows_internal_fields_only_to_relays,
                                        hops_setup_front, hops_teardown),
        cmocka_unit_test_setup_teardown(front__passes_the_question_for_readiness_and_its_refusal,
                                        hops_setup_front, hops_teardown),
        cmocka_unit_test_setup_teardown(front__tunnels_an_upgrade, hops_setup_front, hops_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
