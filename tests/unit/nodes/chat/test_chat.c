#include "gateway.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"
#include "proto/accounts.pb-c.h"
#include "records.h"
#include "views/chat/room.h"

static void room__shows_all_clients_the_same_events(void **state)
{
    (void)state;
    struct client *a = client_join(""), *b = client_join("");
    assert_int_equal(number(expect_message(a, "joined"), "offset"), -1);
    (void)expect_message(b, "joined");
    for (int i = 0; i < 50; i++) {
        int64_t offset =
            feed_message(i % 5 == 0 ? "other" : "room", "alice", "hi \"you\" \xc3\xbc", "");
        if (i % 5 == 0) {
            continue;
        }
        json_t *ja = expect_message(a, "message"), *jb = expect_message(b, "message");
        assert_true(json_equal(ja, jb));
        assert_int_equal(number(ja, "offset"), offset);
        assert_string_equal(member(ja, "text"), "hi \"you\" \xc3\xbc");
        assert_string_equal(member(ja, "display_name"), "alice");
    }
    client_free(a);
    client_free(b);
}

static void send__is_acknowledged_with_its_offset_and_shown(void **state)
{
    (void)state;
    struct client *reader = client_join("");
    struct client *a = client_auth(1);
    (void)expect_message(reader, "joined");
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"first\",\"nonce\":\"n1\"}");
    json_t *ack = expect_message(a, "ack"), *message = expect_message(reader, "message");
    assert_string_equal(member(ack, "nonce"), "n1");
    assert_int_equal(number(ack, "offset"), number(message, "offset"));
    assert_string_equal(member(message, "user"), "alice");
    assert_string_equal(member(message, "nonce"), "n1");
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"too soon\",\"nonce\":\"n2\"}");
    json_t *error = expect_message(a, "error");
    assert_string_equal(member(error, "code"), "rate_limited");
    assert_string_equal(member(error, "nonce"), "n2");
    client_free(a);
    client_free(reader);
}

/* Issues a token to alice and revokes it if `revokes`. */
static void token_change(uint8_t hash[ACCOUNT_HASH_SIZE], bool revokes)
{
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    Weir__TokenIssue issue = WEIR__TOKEN_ISSUE__INIT;
    Weir__TokenRevoke revoke = WEIR__TOKEN_REVOKE__INIT;
    issue.user = revoke.user = mutable("alice");
    issue.token_hash = revoke.token_hash =
        (ProtobufCBinaryData){.len = ACCOUNT_HASH_SIZE, .data = hash};
    r.body_case = revokes ? WEIR__ACCOUNTS_RECORD__BODY_TOKEN_REVOKE
                          : WEIR__ACCOUNTS_RECORD__BODY_TOKEN_ISSUE;
    if (revokes) {
        r.token_revoke = &revoke;
    } else {
        r.token_issue = &issue;
    }
    (void)feed(VIEW_ACCOUNTS, &r.base);
}

static void reader__is_logged_out_when_its_token_is_revoked(void **state)
{
    uint8_t random[ACCOUNT_RANDOM_SIZE] = {5}, hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    (void)state;
    struct client *a = client_join(""), *other = client_auth(1);
    (void)expect_message(a, "joined");
    account_token_make("alice", random, token, hash);
    token_change(hash, false);
    say(a, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    (void)expect_message(a, "authed");
    token_change(hash, true);
    expect_error(a, "bad_token");
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\"}");
    expect_error(a, "unauthorized");
    /* Another token of the same user is still valid. */
    say(other, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\"}");
    (void)expect_message(other, "ack");
    client_free(other);
    client_free(a);
}

static void revocation__visits_no_room_or_connection_of_others(void **state)
{
    uint8_t hash[ACCOUNT_HASH_SIZE] = {9};
    struct client *others[8];
    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        others[i] = client_auth(2);
        say(others[i], "{\"type\":\"join\",\"room\":\"room\"}");
        (void)expect_message(others[i], "joined");
    }
    token_change(hash, false);
    n_map_steps = 0;
    token_change(hash, true);
    assert_int_equal(n_map_steps, 2); /* one look-up for the user's checks, one for the log-out */
    for (unsigned i = 0; i < 8; i++) {
        client_free(others[i]);
    }
}

static void send__is_refused_once_its_token_is_revoked(void **state)
{
    (void)state;
    struct client *a = client_auth(1);
    struct account_identity id;
    uint8_t random[ACCOUNT_RANDOM_SIZE] = {0}, hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    account_token_make("alice", random, token, hash);
    token_change(hash, false);
    say(a, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    (void)expect_message(a, "authed");
    token_change(hash, true);
    assert_int_equal(accounts_by_token(node.views, token, &id), WEIR_EAUTH);
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\"}");
    expect_error(a, "bad_token");
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\"}");
    expect_error(a, "unauthorized");
    client_free(a);
}

static void auth__waits_for_a_token_that_another_node_created(void **state)
{
    uint8_t random[ACCOUNT_RANDOM_SIZE] = {7}, hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    (void)state;
    struct client *a = client_open();
    account_token_make("alice", random, token, hash);
    hold_catch_up = true;
    say(a, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    say(a, "{\"type\":\"join\",\"room\":\"room\"}");
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"at once\"}");
    RUN_UNTIL(catching_up != NULL);
    assert_int_equal(a->taken, a->n); /* nothing sent after it has been processed yet */
    token_change(hash, false);
    caught_up(0);
    assert_string_equal(member(expect_message(a, "authed"), "user"), "alice");
    (void)expect_message(a, "joined");
    (void)expect_message(a, "ack");
    client_free(a);
}

static void auth__with_an_unknown_token_is_refused_once_the_node_has_caught_up(void **state)
{
    uint8_t random[ACCOUNT_RANDOM_SIZE] = {8}, hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    (void)state;
    struct client *a = client_open(), *gone = client_open();
    account_token_make("alice", random, token, hash);
    hold_catch_up = true;
    say(a, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    RUN_UNTIL(catching_up != NULL);
    caught_up(0);
    expect_error(a, "bad_token");
    say(gone, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    RUN_UNTIL(catching_up != NULL);
    client_free(gone);
    expect_no_message(a);
    caught_up(0);
    client_free(a);
}

static void join__of_an_unknown_room_waits_for_no_other_node(void **state)
{
    (void)state;
    struct client *c = client_open();
    hold_catch_up = true;
    say(c, "{\"type\":\"join\",\"room\":\"nowhere\"}");
    RUN_UNTIL(catching_up != NULL || c->n > c->taken);
    assert_null(catching_up);
    expect_error(c, "room_not_found");
    client_free(c);
}

static void auth__without_the_leader_condemns_no_new_token(void **state)
{
    uint8_t random[ACCOUNT_RANDOM_SIZE] = {9}, hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    (void)state;
    struct client *a = client_open();
    account_token_make("alice", random, token, hash);
    hold_catch_up = true;
    for (unsigned i = 0; i < 2; i++) {
        say(a, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
        RUN_UNTIL(catching_up != NULL);
        if (i == 1) {
            token_change(hash, false); /* it arrives while the leader is silent */
        }
        caught_up(WEIR_ETIMEOUT);
        if (i == 0) {
            expect_error(a, "unavailable");
        }
    }
    (void)expect_message(a, "authed");
    client_free(a);
}

static void send__stored_twice_counts_once(void **state)
{
    (void)state;
    struct client *reader = client_join(""), *a = client_auth(1);
    (void)expect_message(reader, "joined");
    twice = true;
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"once\",\"nonce\":\"n\"}");
    assert_int_equal(number(expect_message(a, "ack"), "offset"), 0);
    (void)expect_message(reader, "message");
    expect_no_message(reader);
    client_free(a);
    client_free(reader);
}

static void send__outlives_its_connection(void **state)
{
    (void)state;
    struct client *reader = client_join(""), *a = client_auth(1);
    (void)expect_message(reader, "joined");
    hold = true;
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"last words\"}");
    RUN_UNTIL(n_pending == 1);
    client_free(a);
    expect_no_message(reader);
    pending_fold(&pending[0]);
    assert_string_equal(member(expect_message(reader, "message"), "text"), "last words");
    client_free(reader);
}

static void requests__that_are_malformed_get_an_error_and_the_connection_stays(void **state)
{
    (void)state;
    static const char long_text[] = "01234567890123456789012345678901234567890123456789012345678901"
                                    "23456789012345678901234567890123456789";
    struct client *c = client_open();
    say(c, "{");
    expect_error(c, "bad_json");
    say(c, "[1]");
    expect_error(c, "bad_json");
    say(c, "\"\xff\"");
    expect_error(c, "bad_json");
    say(c, "{\"type\":\"nothing\"}");
    expect_error(c, "bad_request");
    say(c, "{\"type\":5}");
    expect_error(c, "bad_request");
    say(c, "{\"type\":\"join\",\"room\":\"nowhere\"}");
    expect_error(c, "room_not_found");
    say(c, "{\"type\":\"join\",\"room\":\"../etc\"}");
    expect_error(c, "room_not_found");
    say(c, "{\"type\":\"join\",\"room\":\"room\",\"after\":\"x\"}");
    expect_error(c, "bad_request");
    say(c, "{\"type\":\"leave\",\"room\":\"room\"}");
    expect_error(c, "bad_request");
    say(c, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\"}");
    expect_error(c, "unauthorized");
    say(c, "{\"type\":\"auth\",\"token\":\"wt_alice_no\"}");
    expect_error(c, "bad_token");
    say(c, "{\"type\":\"auth\",\"token\":\"%s\"}", tokens[1]);
    (void)expect_message(c, "authed");
    say(c, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"\"}");
    expect_error(c, "bad_text");
    say(c, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"a\\tb\"}");
    expect_error(c, "bad_text");
    say(c, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"%s%s%s%s%s!\"}", long_text, long_text,
        long_text, long_text, long_text);
    expect_error(c, "bad_text");
    say(c, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"%s\"}", long_text);
    expect_error(c, "bad_request");
    say(c, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\"}");
    expect_error(c, "forbidden");
    say(c, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":5}");
    expect_error(c, "forbidden");
    say(c, "{\"type\":\"history\",\"room\":\"room\",\"limit\":101}");
    expect_error(c, "bad_request");
    expect_no_message(c);
    client_free(c);
}

static void message__above_16_kib_ends_the_connection(void **state)
{
    (void)state;
    static char big[16385];
    struct client *c = client_open();
    memset(big, ' ', sizeof(big));
    assert_int_equal(ws_client_send(c->ws, big, sizeof(big)), 0);
    RUN_UNTIL(c->closed);
    assert_int_equal(c->status, 0);
    client_free(c);
}

static void join__shows_history_oldest_first(void **state)
{
    (void)state;
    for (int i = 0; i < 30; i++) {
        char text[16];
        (void)snprintf(text, sizeof(text), "m%d", i);
        (void)feed_message("room", "alice", text, "");
    }
    struct client *c = client_join(",\"history\":10");
    assert_int_equal(number(expect_message(c, "joined"), "offset"), 29);
    json_t *history = expect_message(c, "history");
    json_t *items = json_object_get(history, "items");
    assert_int_equal(json_array_size(items), 10);
    assert_true(is_true(history, "more"));
    for (size_t i = 0; i < 10; i++) {
        assert_int_equal(number(json_array_get(items, i), "offset"), 20 + (int64_t)i);
    }
    say(c, "{\"type\":\"history\",\"room\":\"room\",\"before\":5}");
    history = expect_message(c, "history");
    assert_int_equal(json_array_size(json_object_get(history, "items")), 5);
    assert_false(is_true(history, "more"));
    client_free(c);
}

static void history__is_delayed_when_an_address_exceeds_its_budget(void **state)
{
    const struct metric *rested = metric_counter("weir_chat_rested_total", "", "");
    (void)state;
    for (int i = 0; i < 100; i++) {
        (void)feed_message("room", "alice", "a message of some length, as people write them", "");
    }
    config.limits_request_ms_per_address = 1;
    struct client *c = client_open(), *other = client_open();
    unsigned asked = 0;
    while (metric_value(rested) == 0 && asked < 40) {
        say(c, "{\"type\":\"history\",\"room\":\"room\",\"limit\":100}");
        (void)expect_message(c, "history");
        asked++;
    }
    assert_int_equal(metric_value(rested), 1);
    say(c, "{\"type\":\"ping\"}");
    expect_no_message(other);
    (void)expect_message(c, "pong");
    client_free(c);
    client_free(other);
}

static void expect_offsets(struct client *c, int64_t from, int64_t to)
{
    for (int64_t offset = from; offset < to; offset++) {
        assert_int_equal(number(expect_message(c, "message"), "offset"), offset);
    }
}

static void resume__from_the_view_continues_live_without_gap_or_repetition(void **state)
{
    (void)state;
    enum { N = 1234 };
    for (int i = 0; i < N; i++) {
        (void)feed_message("room", "alice", "x", "");
    }
    struct client *c = client_join(",\"after\":99");
    json_t *joined = expect_message(c, "joined");
    assert_true(is_true(joined, "resumed"));
    assert_int_equal(number(joined, "offset"), 99);
    for (int i = 0; i < 20; i++) { /* while it catches up */
        (void)feed_message("room", "alice", "x", "");
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    expect_offsets(c, 100, N + 20);
    (void)feed_message("room", "alice", "x", "");
    expect_offsets(c, N + 20, N + 21);
    expect_no_message(c);
    client_free(c);
}

static void resume__from_the_ring_has_every_kind_of_event(void **state)
{
    (void)state;
    struct client *keeper = client_join(""); /* keeps the room open */
    struct client *owner = client_auth(0);
    (void)expect_message(keeper, "joined");
    for (int i = 0; i < 20; i++) {
        (void)feed_message("room", "alice", "x", "");
    }
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\"}");
    (void)expect_message(owner, "ack");
    struct client *c = client_join(",\"after\":9");
    assert_true(is_true(expect_message(c, "joined"), "resumed"));
    expect_offsets(c, 10, 20);
    (void)expect_message(c, "ban");
    expect_no_message(c);
    client_free(keeper);
    client_free(owner);
    client_free(c);
}

static void resume__from_the_view_has_every_kind_of_event(void **state)
{
    (void)state;
    struct client *owner = client_auth(0);
    (void)feed_message("room", "bob", "rude", "");
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\",\"seconds\":60}");
    (void)expect_message(owner, "ack");
    say(owner, "{\"type\":\"delete\",\"room\":\"room\",\"offset\":0}");
    (void)expect_message(owner, "ack");
    say(owner, "{\"type\":\"unban\",\"room\":\"room\",\"user\":\"bob\"}");
    (void)expect_message(owner, "ack");
    say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":7}");
    (void)expect_message(owner, "ack");
    struct client *c = client_join(",\"after\":-1"); /* the room was empty: its ring is new */
    assert_true(is_true(expect_message(c, "joined"), "resumed"));
    json_t *message = expect_message(c, "message");
    assert_string_equal(member(message, "text"), "");
    assert_string_equal(member(message, "deleted_by"), "owner");
    json_t *ban = expect_message(c, "ban");
    assert_int_equal(number(ban, "until"), number(ban, "time") + 60000);
    assert_int_equal(number(expect_message(c, "deleted"), "target"), 0);
    assert_string_equal(member(expect_message(c, "unban"), "user"), "bob");
    assert_int_equal(number(expect_message(c, "slow"), "seconds"), 7);
    expect_no_message(c);
    client_free(owner);
    client_free(c);
}

static void resume__ahead_of_this_node_waits_until_its_view_has_passed(void **state)
{
    (void)state;
    struct client *c = client_join(",\"after\":4");
    assert_true(is_true(expect_message(c, "joined"), "resumed"));
    for (int i = 0; i < 8; i++) {
        (void)feed_message("room", "alice", "x", "");
    }
    expect_offsets(c, 5, 8);
    expect_no_message(c);
    client_free(c);
}

static void resume__from_before_the_kept_history_reports_it(void **state)
{
    (void)state;
    for (int i = 0; i < CHAT_KEPT_MAX + 1; i++) {
        (void)feed_message("room", "alice", "x", "");
    }
    struct client *c = client_join(",\"after\":10");
    json_t *joined = expect_message(c, "joined");
    assert_false(is_true(joined, "resumed"));
    int64_t from = number(joined, "offset");
    assert_true(from > 10);
    expect_offsets(c, from + 1, CHAT_KEPT_MAX + 1);
    client_free(c);
}

static void slow_reader__is_dropped_and_resumes_at_its_position(void **state)
{
    (void)state;
    enum { N = 3000 };
    struct client *c = client_join("");
    (void)expect_message(c, "joined");
    for (int i = 0; i < N; i++) { /* the loop does not run, so nothing is read */
        (void)feed_message("room", "alice", "x", "");
    }
    json_t *lagged = expect_message(c, "lagged");
    assert_int_equal(number(lagged, "offset"), -1);
    say(c, "{\"type\":\"join\",\"room\":\"room\",\"after\":-1}");
    (void)expect_message(c, "joined");
    expect_offsets(c, 0, N);
    expect_no_message(c);
    client_free(c);
}

static void feed_copy(const char *kind, unsigned number)
{
    struct chat_draft d;
    char user[16];
    (void)snprintf(user, sizeof(user), "fan%u", number);
    chat_draft(&d, "room", WEIR__CHAT_RECORD__BODY_COPY);
    d.copy.number = number;
    d.copy.kind = mutable(kind);
    d.copy.user = user;
    (void)feed(VIEW_CHAT, &d.record.base);
}

static void follows__are_sampled_apart_from_messages_and_all_reach_other_readers(void **state)
{
    (void)state;
    const unsigned n_follows = 3 * config.chat_ring_messages;
    config.chat_sample_per_s = 2;
    feed_rules(VIEW_CHAT, VIEW_RULES_8);
    struct client *bot = client_join(""), *page = client_join(",\"sample\":true");
    (void)expect_message(bot, "joined");
    (void)expect_message(page, "joined");
    for (unsigned i = 0; i < n_follows; i++) {
        feed_copy("follow", i);
    }
    feed_copy("title", n_follows);
    now_ms -= CHAT_RATE_MS;
    (void)feed_message("room", "alice", "welcome", "");
    for (unsigned i = 0; i < n_follows; i++) {
        (void)expect_message(bot, "follow");
    }
    (void)expect_message(bot, "title");
    for (unsigned i = 0; i < 2 * config.chat_sample_per_s; i++) {
        (void)expect_message(page, "follow");
    }
    (void)expect_message(page, "title");
    (void)expect_message(page, "message");
    client_free(bot);
    client_free(page);
}

static void connection__may_be_in_many_rooms_and_leave_them(void **state)
{
    (void)state;
    char name[16];
    struct client *c = client_open();
    for (int i = 0; i <= 20; i++) {
        (void)snprintf(name, sizeof(name), "room%d", i);
        feed_channel(name, "owner");
        say(c, "{\"type\":\"join\",\"room\":\"%s\"}", name);
        if (i < 20) {
            (void)expect_message(c, "joined");
        }
    }
    expect_error(c, "too_many_rooms");
    say(c, "{\"type\":\"join\",\"room\":\"room7\"}");
    expect_error(c, "bad_request");
    (void)feed_message("room7", "alice", "x", "");
    assert_string_equal(member(expect_message(c, "message"), "room"), "room7");
    say(c, "{\"type\":\"leave\",\"room\":\"room7\"}");
    (void)expect_message(c, "left");
    (void)feed_message("room7", "alice", "x", "");
    expect_no_message(c);
    client_free(c);
}

static void gateway__answers_requests_other_than_handshakes(void **state)
{
    (void)state;
    struct client *c[12];
    for (unsigned i = 0; i < 10; i++) {
        c[i] = client_open();
    }
    c[10] = client_dial();
    assert_true(c[10]->closed);
    assert_int_equal(c[10]->status, 503);
    for (unsigned i = 0; i < 11; i++) {
        client_free(c[i]);
    }
    struct client other = {0};
    const struct ws_client_events events = {
        .data = &other, .opened = on_opened, .message = on_message, .closed = on_client_closed};
    assert_int_equal(ws_client_dial(http, "127.0.0.1", http_server_port(node.http), "/chat", "irc",
                                    &events, &other.ws, NULL),
                     0);
    RUN_UNTIL(other.closed);
    assert_int_equal(other.status, 400);
}

static void client__that_floods_is_rejected_and_then_disconnected(void **state)
{
    (void)state;
    struct client *c = client_open();
    for (int i = 0; i < 2000 && !c->closed; i++) {
        say(c, "{\"type\":\"ping\"}");
    }
    RUN_UNTIL(c->closed);
    bool refused = false;
    for (unsigned i = 0; i < c->n; i++) {
        const char *code = json_string_value(json_object_get(c->received[i], "code"));
        refused |= code != NULL && strcmp(code, "too_fast") == 0;
    }
    assert_true(refused);
    client_free(c);
}

static void gateway__stops_with_connections_and_submissions_open(void **state)
{
    (void)state;
    struct client *a = client_auth(1), *b = client_join("");
    (void)expect_message(b, "joined");
    hold = true;
    say(a, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\"}");
    RUN_UNTIL(n_pending == 1);
    (void)feed_message("room", "bob", "x", "");
    role_chat.stop(role, on_done, &stopped);
    RUN_UNTIL(stopped && a->closed && b->closed);
    pending_fold(&pending[0]);
    client_free(a);
    client_free(b);
    stopped = false;
    closed = false;
    http_server_close(node.http, on_done, &closed);
    RUN_UNTIL(closed);
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &node.http, NULL), 0);
    assert_int_equal(role_chat.start(&node, &role, NULL), 0); /* for teardown */
}

static void requests__with_a_cut_character_are_answered_with_their_nonce(void **state)
{
    (void)state;
    static const char *const cut[] = {"done \\ud83d", "\\ude00", "a\\u0000b", "cut \xf0\x9f"};
    struct client *c = client_auth(1);
    for (size_t i = 0; i < sizeof(cut) / sizeof(cut[0]); i++) {
        say(c, "{\"type\":\"send\",\"room\":\"room\",\"nonce\":\"n%zu\",\"text\":\"%s\"}", i,
            cut[i]);
        char nonce[8];
        (void)snprintf(nonce, sizeof(nonce), "n%zu", i);
        json_t *error = expect_message(c, "error");
        assert_string_equal(member(error, "code"), "bad_text");
        assert_string_equal(member(error, "nonce"), nonce);
    }
    say(c, "{\"type\":\"\xff\",\"nonce\":\"n\"}");
    expect_error(c, "bad_json");
    say(c, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"\\u200b\"}");
    expect_error(c, "bad_text");
    client_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(requests__with_a_cut_character_are_answered_with_their_nonce),
        GATEWAY_TEST(room__shows_all_clients_the_same_events),
        GATEWAY_TEST(send__is_acknowledged_with_its_offset_and_shown),
        GATEWAY_TEST(reader__is_logged_out_when_its_token_is_revoked),
        GATEWAY_TEST(revocation__visits_no_room_or_connection_of_others),
        GATEWAY_TEST(send__is_refused_once_its_token_is_revoked),
        GATEWAY_TEST(auth__waits_for_a_token_that_another_node_created),
        GATEWAY_TEST(join__of_an_unknown_room_waits_for_no_other_node),
        GATEWAY_TEST(auth__with_an_unknown_token_is_refused_once_the_node_has_caught_up),
        GATEWAY_TEST(auth__without_the_leader_condemns_no_new_token),
        GATEWAY_TEST(send__stored_twice_counts_once),
        GATEWAY_TEST(send__outlives_its_connection),
        GATEWAY_TEST(requests__that_are_malformed_get_an_error_and_the_connection_stays),
        GATEWAY_TEST(message__above_16_kib_ends_the_connection),
        GATEWAY_TEST(join__shows_history_oldest_first),
        GATEWAY_TEST(history__is_delayed_when_an_address_exceeds_its_budget),
        GATEWAY_TEST(resume__from_the_view_continues_live_without_gap_or_repetition),
        GATEWAY_TEST(resume__from_the_ring_has_every_kind_of_event),
        GATEWAY_TEST(resume__from_the_view_has_every_kind_of_event),
        GATEWAY_TEST(resume__ahead_of_this_node_waits_until_its_view_has_passed),
        GATEWAY_TEST(resume__from_before_the_kept_history_reports_it),
        GATEWAY_TEST(slow_reader__is_dropped_and_resumes_at_its_position),
        GATEWAY_TEST(follows__are_sampled_apart_from_messages_and_all_reach_other_readers),
        GATEWAY_TEST(connection__may_be_in_many_rooms_and_leave_them),
        GATEWAY_TEST(gateway__answers_requests_other_than_handshakes),
        GATEWAY_TEST(client__that_floods_is_rejected_and_then_disconnected),
        GATEWAY_TEST(gateway__stops_with_connections_and_submissions_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
