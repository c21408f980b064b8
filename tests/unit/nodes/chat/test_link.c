/* The node's side of the command link. The test is the relay. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gateway.h"
#include "nodes/chat/link/stream.h"
#include "nodes/services/relays/relays.h"
#include "records.h"

#define SLICE_NS  2000000
#define HEARD_MAX 64
#define RELAY     "X-Test: relay\r\n"

static bool is_revoked, is_cut_off, is_stale;

__typeof__(relays_identify_link) __wrap_relays_identify_link;
__typeof__(relays_still_valid) __wrap_relays_still_valid;
__typeof__(relays_node_is_current) __wrap_relays_node_is_current;
__typeof__(relays_node_is_fresh) __wrap_relays_node_is_fresh;

bool __wrap_relays_identify_link(struct node_relays *relays, const struct http_exchange *ex,
                                 struct relay_handle *ret_handle)
{
    (void)relays;
    *ret_handle = (struct relay_handle){0};
    return http_header(ex, "x-test") != NULL;
}

bool __wrap_relays_still_valid(struct node_relays *relays, const struct relay_handle *handle)
{
    (void)relays;
    (void)handle;
    return !is_revoked;
}

bool __wrap_relays_node_is_current(struct node_relays *relays)
{
    (void)relays;
    return !is_cut_off;
}

bool __wrap_relays_node_is_fresh(struct node_relays *relays)
{
    (void)relays;
    return !is_stale;
}

struct heard {
    struct chat_link_message m;
    char json[1024];
};

static struct {
    struct frame_stream *stream;
    int status;
    bool is_broken, is_slow;
    unsigned n, taken, n_pongs;
    uint32_t pong;
    struct heard heard[HEARD_MAX]; /* a ring */
} relay;

static struct env_defer other_work;

static void on_other_work(struct env_defer *defer)
{
    (void)defer;
}

/* Other work must run before the next call. */
static void use_a_slice(void)
{
    assert_false(other_work.scheduled);
    env_defer(env, &other_work, on_other_work);
    uint64_t end_ns = env_now_ns(env) + SLICE_NS;
    while (env_now_ns(env) < end_ns) {}
}

static void on_link_message(void *data, const struct chat_link_message *m)
{
    (void)data;
    if (relay.is_slow) {
        use_a_slice();
    }
    if (m->type == CHAT_LINK_PONG) {
        relay.n_pongs++;
        relay.pong = m->number;
        return;
    }
    struct heard *h = &relay.heard[relay.n++ % HEARD_MAX];
    h->m = *m;
    (void)snprintf(h->json, sizeof(h->json), "%.*s", (int)m->json.len, m->json.data);
}

static int on_frame(void *data, const struct frame *frame)
{
    struct chat_link_message m;
    assert_true(chat_link_parse(frame, &m));
    on_link_message(data, &m);
    return 0;
}

static void on_broken(void *data, int status)
{
    (void)data;
    (void)status;
    relay.is_broken = true;
    frame_stream_close(relay.stream);
    relay.stream = NULL;
}

static void on_dialled(void *data, int status, struct env_stream *socket, const uint8_t *early,
                       size_t n)
{
    const struct frame_stream_options options = {.frame_max = CHAT_LINK_FRAME_DOWN_MAX,
                                                 .unsent_max = CHAT_LINK_UNSENT_MAX,
                                                 .slice_ns = CHAT_LINK_SLICE_NS,
                                                 .data = data,
                                                 .frame = on_frame,
                                                 .broken = on_broken};
    relay.status = status;
    if (socket != NULL) {
        relay.stream = frame_stream_open(env, socket, early, n, &options);
    }
}

static int dial(const char *query, const char *headers, const char *protocol)
{
    char path[64];
    (void)snprintf(path, sizeof(path), CHAT_LINK_PATH "%s", query);
    const struct http_call_options options = {.method = "GET",
                                              .host = "127.0.0.1",
                                              .port = http_server_port(node.http),
                                              .path = path,
                                              .headers = headers,
                                              .timeout_ms = 600000,
                                              .response_max = 4096};
    struct http_call *call = NULL;
    memset(&relay, 0, sizeof(relay));
    assert_int_equal(http_dial_upgrade(http, &options, protocol, on_dialled, NULL, &call, NULL), 0);
    RUN_UNTIL(relay.status != 0);
    return relay.status;
}

static void tell(enum chat_link_type type, uint32_t viewer, uint32_t number, const char *name)
{
    struct chat_link_message m = {.type = (uint16_t)type, .viewer = viewer, .number = number};
    chat_link_set_name(&m, name);
    chat_link_put(relay.stream, &m);
}

static void ask(uint32_t viewer, uint32_t request, const char *json)
{
    const struct chat_link_message m = {.type = CHAT_LINK_REQUEST,
                                        .viewer = viewer,
                                        .request = request,
                                        .json = {(const uint8_t *)json, strlen(json)}};
    chat_link_put(relay.stream, &m);
}

static const struct heard *expect(enum chat_link_type type, uint32_t viewer, uint32_t request,
                                  const char *part)
{
    RUN_UNTIL(relay.taken < relay.n || relay.is_broken);
    assert_false(relay.is_broken);
    const struct heard *h = &relay.heard[relay.taken++ % HEARD_MAX];
    if (strstr(h->json, part) == NULL) {
        fail_msg("expected %s, received %s", part, h->json);
    }
    assert_int_equal(h->m.type, type);
    assert_int_equal(h->m.viewer, viewer);
    assert_int_equal(h->m.request, request);
    return h;
}

static void ping(void)
{
    unsigned n_pongs = relay.n_pongs;
    tell(CHAT_LINK_PING, 0, 0, "");
    RUN_UNTIL(relay.n_pongs > n_pongs || relay.is_broken);
    assert_false(relay.is_broken);
}

static void expect_nothing(void)
{
    ping();
    assert_int_equal(relay.taken, relay.n);
}

static void ask_auth(uint32_t viewer, const char *token)
{
    char json[256];
    (void)snprintf(json, sizeof(json), "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    ask(viewer, 1, json);
}

static void log_in(uint32_t viewer, unsigned user)
{
    tell(CHAT_LINK_OPEN, viewer, 0, "192.0.2.1:0");
    ask_auth(viewer, tokens[user]);
    assert_int_equal(expect(CHAT_LINK_OUTPUT, viewer, 1, "authed")->m.number,
                     CHAT_LINK_IS_LOGGED_IN);
}

static int setup(void **state)
{
    is_revoked = is_cut_off = is_stale = false;
    return gateway_setup(state);
}

static int teardown(void **state)
{
    if (relay.stream != NULL) {
        frame_stream_close(relay.stream);
        relay.stream = NULL;
    }
    return gateway_teardown(state);
}

static void wire__reads_and_writes_the_golden_file(void **state)
{
    (void)state;
    uint8_t golden[1024];
    FILE *file = fopen("tests/golden/chat_link/messages.bin", "re");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    struct frame_parser parser;
    struct frame frame;
    struct chat_link_message m[CHAT_LINK_REST + 1];
    struct bytes out;
    bytes_init(&out, sizeof(golden));
    frame_parser_init(&parser, CHAT_LINK_FRAME_UP_MAX);
    assert_int_equal(frame_parser_feed(&parser, golden, len), 0);
    for (unsigned type = CHAT_LINK_PING; type <= CHAT_LINK_REST; type++) {
        assert_int_equal(frame_parser_next(&parser, &frame, NULL), 1);
        assert_true(chat_link_parse(&frame, &m[type]));
        assert_int_equal(m[type].type, type);
        chat_link_encode(&out, &m[type]);
    }
    assert_string_equal(m[CHAT_LINK_OPEN].name, "192.0.2.1:0");
    assert_int_equal(m[CHAT_LINK_ENTER].number,
                     CHAT_LINK_WANTS_ROLE | CHAT_LINK_WANTS_MODERATION | CHAT_LINK_IS_RESTORED);
    assert_true(m[CHAT_LINK_OUTPUT].viewer == 7 && m[CHAT_LINK_OUTPUT].request == 1);
    assert_memory_equal(m[CHAT_LINK_OUTPUT].person.data, ",\"user\":\"alice\"", 15);
    assert_int_equal(out.len, len);
    assert_memory_equal(out.data, golden, len);
    frame_parser_close(&parser);
    bytes_close(&out);
}

static void link__needs_a_valid_relay_and_reports_a_stale_node(void **state)
{
    (void)state;
    assert_int_equal(dial("", "", CHAT_LINK_PROTOCOL), 401);
    assert_int_equal(dial("", RELAY, "weir-commands-2"), 426);
    is_cut_off = true;
    assert_int_equal(dial("?" CHAT_LINK_FRESH, RELAY, CHAT_LINK_PROTOCOL), 503);
    is_cut_off = false;
    assert_int_equal(dial("", RELAY, CHAT_LINK_PROTOCOL), 101);
    ping();
    assert_int_equal(relay.pong, 0);
    is_stale = true;
    ping();
    assert_int_equal(relay.pong, 0);
    for (unsigned i = 0; i < 3; i++) {
        ping();
    }
    assert_int_equal(relay.pong, CHAT_LINK_IS_UNFIT);
    is_revoked = true;
    for (unsigned n = 0; !relay.is_broken; n = relay.n_pongs) { /* so that it is never silent */
        tell(CHAT_LINK_PING, 0, 0, "");
        RUN_UNTIL(relay.n_pongs > n || relay.is_broken);
    }
}

static void answers__name_their_request_in_any_order(void **state)
{
    (void)state;
    assert_int_equal(dial("", RELAY, CHAT_LINK_PROTOCOL), 101);
    log_in(5, 1);
    log_in(6, 2);
    tell(CHAT_LINK_ENTER, 5, 0, "room");
    hold = true;
    ask(5, 2, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"a\",\"nonce\":\"same\"}");
    ask(6, 2, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"b\"}");
    ask(5, 3, "{\"type\":\"bans\",\"room\":\"room\",\"nonce\":\"same\"}");
    (void)expect(CHAT_LINK_OUTPUT, 5, 3, "forbidden");
    pending_fold(&pending[1]);
    pending_fold(&pending[0]);
    (void)expect(CHAT_LINK_OUTPUT, 6, 2, "\"ack\"");
    (void)expect(CHAT_LINK_OUTPUT, 5, 2, "\"ack\"");
    expect_nothing(); /* no events */

    hold_catch_up = true;
    tell(CHAT_LINK_OPEN, 7, 0, "192.0.2.2:0");
    ask_auth(7, "wt_alice_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa");
    ask(5, 4, "{\"type\":\"bans\",\"room\":\"room\"}");
    (void)expect(CHAT_LINK_OUTPUT, 5, 4, "forbidden");
    caught_up(0);
    assert_int_equal(expect(CHAT_LINK_OUTPUT, 7, 1, "bad_token")->m.number, 0);
}

static void notices__reach_only_moderators(void **state)
{
    (void)state;
    assert_int_equal(dial("", RELAY, CHAT_LINK_PROTOCOL), 101);
    log_in(1, 0);
    log_in(2, 1);
    tell(CHAT_LINK_ENTER, 2, CHAT_LINK_WANTS_MODERATION | CHAT_LINK_IS_RESTORED, "room");
    tell(CHAT_LINK_ENTER, 1, CHAT_LINK_WANTS_MODERATION | CHAT_LINK_IS_RESTORED, "room");
    assert_int_equal(expect(CHAT_LINK_DESCRIPTION, 1, 0, "")->m.number, CHAT_LINK_MODERATES);
    (void)expect(CHAT_LINK_OUTPUT, 1, 0, "moderation");
    expect_nothing();
}

static void bad_messages__harm_no_other_viewer(void **state)
{
    (void)state;
    static const char *const names[] = {"room", "", "nobody", "Room", "../a", "192.0.2.1:0"};
    static const char *const requests[] = {
        "",
        "[]",
        "{\"type\":7,\"room\":7,\"nonce\":7}",
        "{\"type\":\"join\",\"room\":\"room\",\"after\":0}",
        "{\"type\":\"leave\",\"room\":\"room\"}",
        "{\"type\":\"history\",\"room\":\"room\"}",
        "{\"type\":\"state\",\"room\":\"room\"}",
        "{\"type\":\"state\",\"room\":null}",
        "{\"type\":\"holders\",\"room\":\"room\",\"role\":\"vip\"}",
        "{\"type\":\"watch\",\"room\":\"nobody\"}",
        "{\"type\":\"send\",\"room\":\"room\",\"text\":\"a\"}",
        "{\"type\":\"bans\",\"room\":\"room\"}",
        "{\"type\":\"auth\",\"token\":\"x\"}",
    };
    assert_int_equal(dial("", RELAY, CHAT_LINK_PROTOCOL), 101);
    log_in(100, 2);
    uint64_t random = 1;
    for (unsigned i = 1; i <= 20000; i++) {
        random = random * 6364136223846793005u + 1442695040888963407u;
        uint32_t viewer = (uint32_t)(random >> 62), kind = (uint32_t)(random >> 52) % 24;
        uint32_t choice = (uint32_t)(random >> 32) & 0xfffff;
        if (kind <= CHAT_LINK_REST + 1) {
            tell(kind == CHAT_LINK_PING ? CHAT_LINK_OPEN : kind, viewer, choice >> 8,
                 names[choice % (sizeof(names) / sizeof(names[0]))]);
        } else if (kind < 16) {
            ask_auth(viewer, tokens[choice % 2]);
        } else {
            ask(viewer, choice % 3, requests[choice % (sizeof(requests) / sizeof(requests[0]))]);
        }
        if (i % 500 == 0) {
            ping();
        }
    }
    ping();
    relay.taken = relay.n;
    ask(100, 2, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"still here\"}");
    (void)expect(CHAT_LINK_OUTPUT, 100, 2, "\"ack\"");
}

static void damaged_frame__ends_only_its_link(void **state)
{
    (void)state;
    struct client *direct = client_auth(2);
    assert_int_equal(dial("", RELAY, CHAT_LINK_PROTOCOL), 101);
    log_in(1, 1);
    hold = true;
    ask(1, 2, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"a\"}");
    tell(CHAT_LINK_OPEN, 2, 0, "a line\nof the log");
    RUN_UNTIL(relay.is_broken);
    pending_fold(&pending[0]);
    expect_no_message(direct);
    client_free(direct);
}

static void costly_messages__let_other_work_run(void **state)
{
    enum { PINGS = 20 };
    (void)state;
    assert_int_equal(dial("", RELAY, CHAT_LINK_PROTOCOL), 101);
    relay.is_slow = true;
    for (unsigned i = 0; i < PINGS; i++) {
        tell(CHAT_LINK_PING, 0, 0, "");
    }
    RUN_UNTIL(relay.n_pongs == PINGS);
    ping();
}

#define LINK_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wire__reads_and_writes_the_golden_file),
        LINK_TEST(link__needs_a_valid_relay_and_reports_a_stale_node),
        LINK_TEST(answers__name_their_request_in_any_order),
        LINK_TEST(notices__reach_only_moderators),
        LINK_TEST(bad_messages__harm_no_other_viewer),
        LINK_TEST(damaged_frame__ends_only_its_link),
        LINK_TEST(costly_messages__let_other_work_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
