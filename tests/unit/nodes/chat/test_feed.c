/* Relays below a node, all in one loop. The test chooses their hops and grants their leases. */
#include "gateway.h"

#include <stdio.h>
#include <string.h>

#include "next_hop.h"
#include "nodes/chat/feed/mirror.h"
#include "nodes/chat/feed/server.h"
#include "nodes/chat/irc/events.h"
#include "nodes/services/relays/relays.h"
#include "nodes/upstream/revocation.h"
#include "proto/accounts.pb-c.h"
#include "records.h"

struct relay {
    struct upstream upstream;
    struct node node;
    void *role; /* NULL: stopped */
    uint16_t port;
};

static struct relay upper, lower;
static uint16_t node_port;
static bool is_revoked, is_fresh;

/* --- In place of nodes/services/relays --- */

__typeof__(relays_identify_link) __wrap_relays_identify_link;
__typeof__(relays_still_valid) __wrap_relays_still_valid;
__typeof__(relays_node_is_current) __wrap_relays_node_is_current;
__typeof__(relays_node_is_fresh) __wrap_relays_node_is_fresh;

bool __wrap_relays_identify_link(struct node_relays *relays, const struct http_exchange *ex,
                                 struct relay_handle *ret_handle)
{
    (void)relays;
    *ret_handle = (struct relay_handle){0};
    return !is_revoked && http_header(ex, "x-test") != NULL;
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
    return true;
}

bool __wrap_relays_node_is_fresh(struct node_relays *relays)
{
    (void)relays;
    return is_fresh;
}

static void set_lease(struct relay *relay, bool is_confirmed)
{
    relay->upstream.is_confirmed = is_confirmed;
    LIST_FOREACH(it, &relay->upstream.listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->lease != NULL) {
            l->lease(l->data, is_confirmed);
        }
    }
}

static void set_route(struct relay *relay, uint16_t port)
{
    relay->upstream.port = port;
    LIST_FOREACH(it, &relay->upstream.listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->rerouted != NULL) {
            l->rerouted(l->data);
        }
    }
}

/* --- Setup: node, upper, lower --- */

static void relay_start(struct relay *relay, uint16_t hop)
{
    *relay = (struct relay){.upstream = {.port = hop, .is_confirmed = true},
                            .node = {.config = &config, .env = env, .upstream = &relay->upstream}};
    list_init(&relay->upstream.listeners);
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &relay->node.http, NULL), 0);
    assert_int_equal(role_chat.start(&relay->node, &relay->role, NULL), 0);
    relay->port = http_server_port(relay->node.http);
}

static void relay_stop(struct relay *relay)
{
    bool is_closed = false;
    bool is_stopped = false;
    if (relay->role != NULL) {
        http_server_close(relay->node.http, on_done, &is_closed);
        role_chat.stop(relay->role, on_done, &is_stopped);
        RUN_UNTIL(is_closed && is_stopped);
        relay->role = NULL;
    }
}

static int setup(void **state)
{
    (void)gateway_setup(state);
    config.chat_sample_per_s = 2;
    is_revoked = false;
    is_fresh = true;
    feed_rules(VIEW_ACCOUNTS, VIEW_RULES_NEWEST);
    node_port = http_server_port(node.http);
    relay_start(&upper, node_port);
    relay_start(&lower, upper.port);
    return 0;
}

static int teardown(void **state)
{
    relay_stop(&lower);
    relay_stop(&upper);
    return gateway_teardown(state);
}

static struct client *dial_at(const struct relay *relay)
{
    struct http_server *own = node.http;
    node.http = relay->node.http;
    struct client *c = client_dial();
    node.http = own;
    return c;
}

static struct client *join_at(const struct relay *relay, const char *more)
{
    struct client *c = dial_at(relay);
    (void)expect_message(c, "welcome");
    say(c, "{\"type\":\"join\",\"room\":\"room\"%s}", more);
    return c;
}

static struct client *reader_at(const struct relay *relay)
{
    struct client *c = join_at(relay, "");
    (void)expect_message(c, "joined");
    return c;
}

static struct mirror *mirror_at(const struct relay *relay)
{
    return mirror_find(relay->role, "room");
}

static bool follows(const struct relay *relay, uint16_t port)
{
    const struct mirror *m = mirror_at(relay);
    return m != NULL && m->state == MIRROR_LIVE && m->parent->feed.hop.id == port;
}

static int64_t feed_messages(unsigned n)
{
    int64_t first = next_offset[VIEW_CHAT];
    for (unsigned i = 0; i < n; i++) {
        (void)feed_message("room", "alice", "words", "");
    }
    return first;
}

/* Expects the messages from this offset to the newest one, and no more. */
static void expect_messages(struct client *c, int64_t from)
{
    for (int64_t offset = from; offset < next_offset[VIEW_CHAT]; offset++) {
        assert_int_equal(number(expect_message(c, "message"), "offset"), offset);
    }
    expect_no_message(c);
}

/* The lower relay has no hop afterwards. */
static void cut_off_lower(void)
{
    lower.upstream.port = 0;
    relay_stop(&upper);
    RUN_UNTIL(mirror_at(&lower)->parent == NULL);
}

/* --- Changes of the hop --- */

static void reader__misses_nothing_when_the_parent_ends(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    expect_messages(c, feed_messages(3));
    int64_t first = feed_messages(5); /* these are on their way */
    cut_off_lower();
    (void)feed_messages(330); /* several pages, and more than the ring holds */
    set_route(&lower, node_port);
    expect_messages(c, first);
    expect_messages(c, feed_messages(3));
    client_free(c);
}

static void reader__resumes_over_several_pages_that_no_relay_has(void **state)
{
    (void)state;
    (void)feed_messages(350);
    struct client *c = join_at(&lower, ",\"after\":6");
    assert_true(is_true(expect_message(c, "joined"), "resumed"));
    (void)feed_messages(5);
    expect_messages(c, 7);
    client_free(c);
}

static void reader__misses_nothing_when_the_tree_changes(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    const uint16_t ports[] = {node_port, upper.port};
    for (unsigned i = 0; i < 2; i++) {
        set_route(&lower, ports[i]);
        int64_t first = feed_messages(2);
        RUN_UNTIL(mirror_at(&lower)->parent != NULL &&
                  mirror_at(&lower)->parent->feed.hop.id == ports[i]);
        (void)feed_messages(2);
        expect_messages(c, first);
    }
    expect_messages(c, feed_messages(2));
    client_free(c);
}

static void reader__waits_for_an_offset_that_the_node_has_not_reached(void **state)
{
    (void)state;
    hold_catch_up = true;
    struct client *c = join_at(&upper, ",\"after\":2");
    RUN_UNTIL(catching_up != NULL);
    hold_catch_up = false;
    (void)feed_messages(5);
    caught_up(0);
    assert_true(is_true(expect_message(c, "joined"), "resumed"));
    expect_messages(c, 3);
    client_free(c);
}

static void reader__is_disconnected_when_missed_events_are_gone(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    cut_off_lower();
    (void)feed_messages(CHAT_KEPT_MAX + 1);
    set_route(&lower, node_port);
    RUN_UNTIL(c->closed);
    assert_int_equal(c->n, c->taken);
    client_free(c);
    c = join_at(&lower, ",\"after\":-1");
    const json_t *joined = expect_message(c, "joined");
    assert_false(is_true(joined, "resumed"));
    assert_int_equal(number(expect_message(c, "message"), "offset"), number(joined, "offset") + 1);
    client_free(c);
}

static void words__that_were_hidden_between_two_subscriptions_are_not_served(void **state)
{
    (void)state;
    Weir__Suspension suspension;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    struct client *c = reader_at(&lower);
    expect_messages(c, feed_messages(1));
    cut_off_lower();
    weir__suspension__init(&suspension);
    suspension.name = mutable("alice");
    suspension.on = true;
    record.body_case = WEIR__ACCOUNTS_RECORD__BODY_SUSPENSION;
    record.suspension = &suspension;
    (void)feed(VIEW_ACCOUNTS, &record.base);
    struct client *late = join_at(&lower, ",\"after\":-1");
    set_route(&lower, node_port);
    (void)expect_message(late, "joined");
    assert_string_equal(member(expect_message(late, "message"), "text"), "");
    client_free(late);
    client_free(c);
}

/* --- A hop that accepts a feed, and then sends nothing or only beats --- */

static struct {
    struct http_server *http;
    struct env_stream *sockets[16];
    unsigned n;
} faulty;

static void on_faulty_upgrade(void *data, struct env_stream *socket, const uint8_t *early, size_t n)
{
    (void)data;
    (void)early;
    (void)n;
    assert_true(faulty.n < 16);
    faulty.sockets[faulty.n++] = socket;
}

static void on_faulty_request(void *data, struct http_exchange *ex)
{
    http_upgrade(ex, "Upgrade: " FEED_PROTOCOL "\r\n", on_faulty_upgrade, data);
}

static void faulty_beat(int64_t clock_ms)
{
    struct bytes out;
    bytes_init(&out, 256);
    feed_frame_put(&out, &(struct feed_frame){.type = FEED_BEAT, .number = clock_ms});
    const struct iovec iov = {.iov_base = out.data, .iov_len = out.len};
    (void)env_stream_try_send(faulty.sockets[0], &iov, 1);
    bytes_close(&out);
}

static void leave_faulty_hop(bool lags)
{
    const struct http_route route = {
        .method = "GET", .path = FEED_PATH, .handler = on_faulty_request};
    bool is_closed = false;
    faulty.n = 0;
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &faulty.http, NULL), 0);
    assert_int_equal(http_server_route(faulty.http, &route), 0);
    lower.upstream.port = http_server_port(faulty.http);
    lower.upstream.fallback = node_port;
    struct client *c = join_at(&lower, "");
    /* Each beat is five seconds more overdue. A relay would get used to a constant lag. */
    for (int64_t clock_ms = INT64_MAX / 4; lags && lower.upstream.port != node_port;) {
        if (faulty.n > 0) {
            faulty_beat(clock_ms);
            clock_ms -= 5000;
        }
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    (void)expect_message(c, "joined");
    expect_messages(c, feed_messages(2));
    client_free(c);
    for (unsigned i = 0; i < faulty.n; i++) {
        env_stream_close(faulty.sockets[i], NULL, NULL);
    }
    http_server_close(faulty.http, on_done, &is_closed);
    RUN_UNTIL(is_closed);
}

static void relay__leaves_a_silent_hop(void **state)
{
    (void)state;
    leave_faulty_hop(false);
}

static void relay__leaves_a_hop_that_lags(void **state)
{
    (void)state;
    leave_faulty_hop(true);
}

static void relay__leaves_a_parent_that_has_lost_the_room(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    lower.upstream.fallback = node_port;
    upper.upstream.port = 0;
    feeds_close(role);
    expect_messages(c, feed_messages(2));
    client_free(c);
}

static void relay__leaves_a_node_that_is_behind(void **state)
{
    (void)state;
    lower.upstream.port = node_port;
    struct client *c = reader_at(&lower);
    lower.upstream.fallback = upper.port;
    is_fresh = false;
    RUN_UNTIL(follows(&lower, upper.port));
    expect_messages(c, feed_messages(2));
    client_free(c);
}

/* --- Guards --- */

static void feed__of_a_revoked_relay_is_closed(void **state)
{
    (void)state;
    struct client *c = reader_at(&upper);
    is_revoked = true;
    RUN_UNTIL(room_find(role, "room", FORMAT_FEED) == NULL);
    client_free(c);
}

static void revoke_hop(struct relay *relay, uint16_t next_port)
{
    const struct revocation revocation = {.hop_id = relay->upstream.port};
    relay->upstream.port = next_port;
    LIST_FOREACH(it, &relay->upstream.listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->revoked != NULL) {
            l->revoked(l->data, &revocation);
        }
    }
}

static void relay__leaves_a_revoked_parent_before_it_has_another_hop(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    revoke_hop(&lower, 0);
    assert_null(mirror_at(&lower)->parent);
    int64_t first = feed_messages(2);
    set_route(&lower, node_port);
    expect_messages(c, first);
    client_free(c);
}

/* As if the hop of the upper relay had sent it. */
static void receive_false_event(int64_t offset)
{
    static const char json[] = "{\"type\":\"notice\"}";
    const struct room_event event = {.offset = offset,
                                     .json = feed_text((const uint8_t *)json, strlen(json))};
    kept_append(&mirror_at(&upper)->kept, &event);
    mirror_publish(upper.role, "room", &event);
}

static void history__loses_the_events_of_a_revoked_relay_two_levels_below(void **state)
{
    (void)state;
    struct client *early = join_at(&lower, ",\"history\":10");
    (void)expect_message(early, "joined");
    (void)expect_message(early, "history");
    receive_false_event(next_offset[VIEW_CHAT]);
    (void)expect_message(early, "notice");
    revoke_hop(&upper, node_port);
    int64_t first = feed_messages(2);
    expect_messages(early, first + 1);
    struct client *late = join_at(&lower, ",\"history\":10");
    (void)expect_message(late, "joined");
    const json_t *items = json_object_get(expect_message(late, "history"), "items");
    assert_int_equal(json_array_size(items), 2);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *type = json_object_get(json_array_get(items, i), "type");
        assert_string_equal(json_string_value(type), "message");
    }
    client_free(early);
    client_free(late);
}

static void room__recovers_from_a_false_position_of_a_revoked_relay(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    receive_false_event(9000);
    (void)expect_message(c, "notice");
    hold_catch_up = true;
    revoke_hop(&upper, node_port);
    RUN_UNTIL(catching_up != NULL);
    hold_catch_up = false;
    caught_up(0);
    RUN_UNTIL(c->closed);
    client_free(c);
    c = reader_at(&lower);
    expect_messages(c, feed_messages(2));
    client_free(c);
}

static void relay__without_a_lease_closes_its_connections_and_accepts_none(void **state)
{
    (void)state;
    struct client *c = reader_at(&upper);
    struct client *below = reader_at(&lower);
    lower.upstream.fallback = node_port;
    set_lease(&upper, false);
    RUN_UNTIL(c->closed);
    client_free(c);
    expect_messages(below, feed_messages(2));
    c = dial_at(&upper);
    assert_int_equal(c->status, 503);
    client_free(c);
    set_lease(&upper, true);
    c = reader_at(&upper);
    expect_messages(c, feed_messages(2));
    client_free(c);
    client_free(below);
}

static void relay__that_drains_closes_its_viewers_but_feeds_its_children(void **state)
{
    (void)state;
    struct client *c = reader_at(&upper);
    struct client *below = reader_at(&lower);
    upper.upstream.is_drained = true;
    LIST_FOREACH(it, &upper.upstream.listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->drain != NULL) {
            l->drain(l->data);
        }
    }
    RUN_UNTIL(c->closed);
    client_free(c);
    expect_messages(below, feed_messages(2));
    client_free(below);
}

static void room__with_a_malformed_name_does_not_exist(void **state)
{
    (void)state;
    struct client *c = reader_at(&upper);
    say(c, "{\"type\":\"history\",\"room\":\"no name\"}");
    expect_error(c, "room_not_found");
    client_free(c);
}

static void room__that_waits_holds_up_only_its_own_requests(void **state)
{
    (void)state;
    struct client *c = reader_at(&lower);
    feed_channel("far", "owner");
    lower.upstream.port = 0; /* for new mirrors */
    say(c, "{\"type\":\"join\",\"room\":\"far\"}");
    say(c, "{\"type\":\"leave\",\"room\":\"far\"}");
    say(c, "{\"type\":\"leave\",\"room\":\"room\"}");
    say(c, "{\"type\":\"ping\"}");
    assert_string_equal(member(expect_message(c, "left"), "room"), "room");
    set_route(&lower, upper.port);
    (void)expect_message(c, "joined");
    assert_string_equal(member(expect_message(c, "left"), "room"), "far");
    (void)expect_message(c, "pong");
    client_free(c);
}

static void relay__keeps_a_parent_whose_room_has_no_home(void **state)
{
    (void)state;
    upper.upstream.port = 0;
    mirror_get(upper.role, "room")->has_no_home = true;
    struct client *c = join_at(&lower, "");
    expect_error(c, "unavailable");
    assert_int_equal(lower.upstream.held_id, 0);
    set_route(&upper, node_port);
    RUN_UNTIL(follows(&lower, upper.port));
    client_free(c);
}

static void sample__is_the_same_as_at_the_node(void **state)
{
    (void)state;
    struct client *direct = client_join(",\"sample\":true");
    struct client *c = join_at(&lower, ",\"sample\":true");
    unsigned n_reports = 0;
    (void)expect_message(direct, "joined");
    (void)expect_message(c, "joined");
    for (unsigned i = 0; i < 40; i++) {
        char user[16];
        (void)snprintf(user, sizeof(user), "user%u", i);
        now_ms -= CHAT_RATE_MS - 100;
        (void)feed_message("room", user, "words", "");
    }
    now_ms += 60000;
    for (int64_t last = feed_messages(1), offset = -1; offset < last;) {
        RUN_UNTIL(direct->taken < direct->n);
        const json_t *expected = direct->received[direct->taken++];
        assert_true(json_equal(expect_message(c, member(expected, "type")), expected));
        n_reports += strcmp(member(expected, "type"), "sampled") == 0;
        offset = number(expected, "offset");
    }
    assert_true(n_reports > 0);
    client_free(c);
    client_free(direct);
}

static void on_dialled(void *data, int status, struct env_stream *socket, const uint8_t *early,
                       size_t n)
{
    (void)early;
    (void)n;
    assert_int_equal(status, 101);
    *(struct env_stream **)data = socket;
}

static void child__that_reads_nothing_is_disconnected(void **state)
{
    (void)state;
    static uint8_t text[CHAT_EVENT_MAX];
    const struct http_call_options request = {.method = "GET",
                                              .host = "127.0.0.1",
                                              .port = node_port,
                                              .path = FEED_PATH,
                                              .headers = "X-Test: relay\r\n",
                                              .timeout_ms = 600000,
                                              .response_max = 4096};
    struct env_stream *socket = NULL;
    struct http_call *call = NULL;
    struct bytes out;
    assert_int_equal(
        http_dial_upgrade(http, &request, FEED_PROTOCOL, on_dialled, &socket, &call, NULL), 0);
    RUN_UNTIL(socket != NULL);
    bytes_init(&out, 256);
    feed_frame_put(&out, &(struct feed_frame){FEED_FOLLOW, .offset = FEED_NOW, .room = "room"});
    assert_int_equal(env_stream_try_send(socket, &(struct iovec){out.data, out.len}, 1), out.len);
    bytes_close(&out);
    RUN_UNTIL(room_find(role, "room", FORMAT_FEED) != NULL);
    struct room_event event = {.flags = EVENT_KEEPS_STATE, .json = feed_text(text, sizeof(text))};
    for (; room_find(role, "room", FORMAT_FEED) != NULL; event.offset++) {
        assert_true(event.offset * CHAT_EVENT_MAX < 16LL * FEED_UNSENT_MAX); /* with the kernel's */
        rooms_publish(role, "room", &event);
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    env_stream_close(socket, NULL, NULL);
}

static void event__with_members_of_wrong_types_is_translated_for_irc(void **state)
{
    (void)state;
    static const char *const events[] = {
        "{\"type\":7}", "{\"type\":\"ban\",\"room\":[],\"user\":1}",
        "{\"type\":\"message\",\"text\":\"a\",\"emotes\":[1],\"badges\":[{\"kind\":1}]}"};
    struct bytes lines;
    bytes_init(&lines, CHAT_OUT_MAX);
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        const struct bytes json = feed_text((const uint8_t *)events[i], strlen(events[i]));
        irc_event_put(&lines, &json, FORMAT_IRC | FORMAT_TAGS | FORMAT_COMMANDS);
    }
    bytes_put_u8(&lines, 0);
    assert_int_equal(bytes_error(&lines), 0);
    assert_non_null(strstr((const char *)lines.data, "PRIVMSG # :a\r\n"));
    bytes_close(&lines);
}

/* As after a restore of the cluster. The member stands for a connection that is still closing. */
static void ring__of_an_ended_mirror_is_not_resumed(void **state)
{
    (void)state;
    static const char text[] = "{\"type\":\"message\",\"offset\":1000}";
    const struct bytes json = feed_text((const uint8_t *)text, strlen(text));
    struct conn closing = {.chat = upper.role};
    struct sub *sub = NULL;
    struct client *c = reader_at(&upper);
    struct room *room = room_find(upper.role, "room", 0);
    assert_int_equal(sub_new(&closing, room, &sub), 0);
    sub->catching = true;
    room_append(room, 1000, &json);
    set_lease(&upper, false);
    RUN_UNTIL(c->closed);
    client_free(c);
    set_lease(&upper, true);
    c = join_at(&upper, ",\"after\":-1");
    (void)expect_message(c, "joined");
    expect_messages(c, feed_messages(2));
    sub_free(sub);
    client_free(c);
}

/* --- Memory and format --- */

static void rings__of_quiet_rooms_are_freed_at_the_limit(void **state)
{
    (void)state;
    struct chat *chat = upper.role;
    feed_channel("other", "owner");
    struct client *quiet = reader_at(&upper);
    struct client *busy = reader_at(&upper);
    say(busy, "{\"type\":\"leave\",\"room\":\"room\"}");
    (void)expect_message(busy, "left");
    say(busy, "{\"type\":\"join\",\"room\":\"other\"}");
    (void)expect_message(busy, "joined");
    int64_t first = feed_messages(2);
    expect_messages(quiet, first);
    chat->ring_bytes_max = chat->ring_bytes;
    (void)feed_message("other", "alice", "words", "");
    (void)expect_message(busy, "message");
    assert_int_equal(ring_memory(&room_find(chat, "room", 0)->ring), 0);
    assert_int_equal(chat->ring_bytes, chat->ring_bytes_max);

    struct client *late = join_at(&upper, ",\"after\":-1");
    (void)expect_message(late, "joined");
    assert_int_equal(number(expect_message(late, "message"), "offset"), first);
    expect_messages(quiet, feed_messages(2));
    client_free(late);
    client_free(busy);
    client_free(quiet);
    RUN_UNTIL(chat->ring_bytes == 0);
}

static bool count_event(void *n, const struct room_event *event)
{
    (void)event;
    ++*(unsigned *)n;
    return true;
}

static void kept__drops_the_least_recently_used_room_at_the_limit(void **state)
{
    (void)state;
    static const uint8_t text[1000];
    struct lru pool;
    struct kept rooms[3];
    unsigned n = 0;
    struct source_page page = {.limit = 100, .cb = count_event, .data = &n};
    struct room_event event = {.json = feed_text(text, sizeof(text))};
    kept_pool_init(&pool, 600000);
    for (unsigned i = 0; i < 3; i++) {
        kept_init(&rooms[i], &pool);
        for (event.offset = 0; event.offset < 1000; event.offset++) {
            kept_append(&rooms[i], &event);
            assert_true(pool.bytes <= pool.bytes_max);
        }
        assert_true(kept_read_before(&rooms[0], SOURCE_NEWEST, &page));
    }
    assert_int_equal(n, 300);
    assert_false(kept_read_before(&rooms[1], SOURCE_NEWEST, &page));
    assert_false(kept_read_after(&rooms[1], 998, &page));
    assert_true(kept_read_after(&rooms[1], 999, &page) && page.is_last);
    for (unsigned i = 0; i < 3; i++) {
        kept_clear(&rooms[i]);
    }
    assert_int_equal(pool.bytes, 0);
}

static void wire__reads_and_writes_the_golden_file(void **state)
{
    (void)state;
    uint8_t golden[256];
    struct frame_parser parser;
    struct frame outer;
    struct feed_frame frame;
    struct room_event event;
    struct cursor page;
    struct bytes body;
    struct bytes out;
    FILE *file = fopen("tests/golden/chat_feed/answer_v1.bin", "re");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    frame_parser_init(&parser, FEED_FRAME_MAX);
    assert_int_equal(frame_parser_feed(&parser, golden, len), 0);
    assert_int_equal(frame_parser_next(&parser, &outer, NULL), 1);
    assert_true(feed_frame_parse(&outer, &frame));
    assert_true(frame.type == FEED_ANSWER && frame.detail == FEED_AFTER && frame.subscription == 7);
    assert_true(frame.offset == 40 && frame.number == 45);
    assert_string_equal(frame.room, "lobby");
    cursor_init(&page, frame.body, frame.body_len);
    assert_int_equal(cursor_le64(&page), 12);
    assert_true(feed_item_take(&page, &event));
    assert_true(event.offset == 44 && event.time_ms == 1700000000000);
    assert_int_equal(event.flags, EVENT_SKIPPABLE | EVENT_KEEPS_STATE);

    bytes_init(&body, sizeof(golden));
    bytes_init(&out, sizeof(golden));
    bytes_put_le64(&body, 12);
    feed_item_put(&body, &event);
    frame.body = body.data;
    frame.body_len = body.len;
    feed_frame_put(&out, &frame);
    assert_int_equal(out.len, len);
    assert_memory_equal(out.data, golden, len);
    bytes_close(&body);
    bytes_close(&out);
    frame_parser_close(&parser);
}

#define RELAY_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RELAY_TEST(reader__misses_nothing_when_the_parent_ends),
        RELAY_TEST(reader__resumes_over_several_pages_that_no_relay_has),
        RELAY_TEST(reader__misses_nothing_when_the_tree_changes),
        RELAY_TEST(reader__waits_for_an_offset_that_the_node_has_not_reached),
        RELAY_TEST(reader__is_disconnected_when_missed_events_are_gone),
        RELAY_TEST(words__that_were_hidden_between_two_subscriptions_are_not_served),
        RELAY_TEST(relay__leaves_a_silent_hop),
        RELAY_TEST(relay__leaves_a_hop_that_lags),
        RELAY_TEST(relay__leaves_a_parent_that_has_lost_the_room),
        RELAY_TEST(relay__leaves_a_node_that_is_behind),
        RELAY_TEST(feed__of_a_revoked_relay_is_closed),
        RELAY_TEST(relay__leaves_a_revoked_parent_before_it_has_another_hop),
        RELAY_TEST(history__loses_the_events_of_a_revoked_relay_two_levels_below),
        RELAY_TEST(room__recovers_from_a_false_position_of_a_revoked_relay),
        RELAY_TEST(relay__without_a_lease_closes_its_connections_and_accepts_none),
        RELAY_TEST(relay__that_drains_closes_its_viewers_but_feeds_its_children),
        RELAY_TEST(room__with_a_malformed_name_does_not_exist),
        RELAY_TEST(room__that_waits_holds_up_only_its_own_requests),
        RELAY_TEST(relay__keeps_a_parent_whose_room_has_no_home),
        RELAY_TEST(sample__is_the_same_as_at_the_node),
        RELAY_TEST(child__that_reads_nothing_is_disconnected),
        RELAY_TEST(ring__of_an_ended_mirror_is_not_resumed),
        RELAY_TEST(rings__of_quiet_rooms_are_freed_at_the_limit),
        cmocka_unit_test(event__with_members_of_wrong_types_is_translated_for_irc),
        cmocka_unit_test(kept__drops_the_least_recently_used_room_at_the_limit),
        cmocka_unit_test(wire__reads_and_writes_the_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
