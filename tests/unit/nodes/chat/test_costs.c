/* The work that the gateway saves: repeated checks, writes in busy rooms, and general JSON. */
#include "gateway.h"

#include "nodes/chat/chat_priv.h"
#include "nodes/runtime/json/load.h"
#include "nodes/runtime/json/out.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "records.h"
#include "views/accounts/audience.h"
#include "views/accounts/private.h"
#include "views/accounts/private_complete.h"
#include "views/priv.h"
#include "views/record.h"

#define ALICE   1
#define HOUR_MS 3600000

static unsigned n_reads, n_lifecycle_reads;
static int64_t ahead_ms;
static uint64_t frozen_ns; /* 0: the clock runs */
static struct client *alice;
static Weir__ChatRecord *sent;

__typeof__(views_read_begin) __real_views_read_begin, __wrap_views_read_begin;
__typeof__(env_wall_ms) __real_env_wall_ms, __wrap_env_wall_ms;
__typeof__(env_now_ns) __real_env_now_ns, __wrap_env_now_ns;

int __wrap_views_read_begin(struct views *views, enum view_topic topic, uint32_t partition,
                            struct fold_txn **ret_txn)
{
    n_reads += topic == VIEW_ACCOUNTS || topic == VIEW_LIFECYCLE;
    n_lifecycle_reads += topic == VIEW_LIFECYCLE;
    return __real_views_read_begin(views, topic, partition, ret_txn);
}

static bool is_folding_private;

__typeof__(views_caught_up) __real_views_caught_up, __wrap_views_caught_up;
bool __wrap_views_caught_up(const struct views *views, enum view_topic topic, const char *key)
{
    bool is_behind = is_folding_private && topic == VIEW_PRIVATE;
    return !is_behind && __real_views_caught_up(views, topic, key);
}

int64_t __wrap_env_wall_ms(struct env *of)
{
    return __real_env_wall_ms(of) + ahead_ms;
}

uint64_t __wrap_env_now_ns(struct env *of)
{
    return frozen_ns != 0 ? frozen_ns : __real_env_now_ns(of);
}

static void feed_body(enum view_topic topic, const char *name, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes record;
    bytes_init(&record, RECORD_BYTES_MAX);
    record_pack(topic, name, body, &record, key);
    (void)feed_packed(topic, record.data, record.len);
    bytes_close(&record);
}

static void send_text(void)
{
    say(alice, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"hello\"}");
}

static const Weir__ChatMessage *next_message(void)
{
    send_text();
    (void)expect_message(alice, "ack");
    weir__chat_record__free_unpacked(sent, NULL);
    sent = weir__chat_record__unpack(NULL, pending[n_pending - 1].n, pending[n_pending - 1].value);
    return sent->message;
}

static void expect_refusal(const char *code)
{
    send_text();
    expect_error(alice, code);
}

/* Alice is in no room, so nothing but the checks of her next message can stop her. */
static int setup(void **state)
{
    ahead_ms = 0;
    (void)gateway_setup(state);
    config.chat_rate_ms = 0;
    feed_rules(VIEW_ACCOUNTS, VIEW_RULES_NEWEST);
    feed_rules(VIEW_PRIVATE, VIEW_RULES_NEWEST);
    feed_rules(VIEW_LIFECYCLE, VIEW_RULES_NEWEST);
    alice = client_auth(ALICE);
    (void)next_message();
    return 0;
}

static int teardown(void **state)
{
    frozen_ns = 0;
    weir__chat_record__free_unpacked(sent, NULL);
    sent = NULL;
    client_free(alice);
    return gateway_teardown(state);
}

static void follow(const char *user, bool on)
{
    static int64_t version;
    Weir__FollowerChange m = WEIR__FOLLOWER_CHANGE__INIT;
    m.user = mutable(user);
    m.since_ms = on ? now_ms : 0;
    m.version = version += 2;
    feed_body(VIEW_LIFECYCLE, "room", &m.base);
}

static void suspend(const char *name, bool of_channel, bool on)
{
    Weir__Suspension m = WEIR__SUSPENSION__INIT;
    m.name = mutable(name);
    m.of_channel = of_channel;
    m.on = on;
    feed_body(VIEW_ACCOUNTS, name, &m.base);
}

static void checks__are_read_again_only_after_a_record_about_the_sender(void **state)
{
    (void)state;
    follow("bob", true);
    n_reads = 0;
    assert_int_equal(next_message()->follows_ms, 0);
    assert_int_equal(n_reads, 0);
    follow("alice", true);
    n_reads = 0;
    int64_t since_ms = now_ms;
    assert_int_equal(next_message()->follows_ms, since_ms);
    assert_int_equal(next_message()->follows_ms, since_ms);
    assert_int_not_equal(n_reads, 0);
    follow("alice", false);
    assert_int_equal(next_message()->follows_ms, 0);
}

static void follow__is_read_for_a_message_but_not_for_a_claim(void **state)
{
    (void)state;
    feed_rules(VIEW_CHAT, VIEW_RULES_NEWEST);
    follow("alice", true);
    int64_t since_ms = now_ms;
    n_lifecycle_reads = 0;
    say(alice, "{\"type\":\"watch\",\"room\":\"room\"}");
    expect_error(alice, "not_found");
    assert_int_equal(n_lifecycle_reads, 0);
    assert_int_equal(next_message()->follows_ms, since_ms);
    assert_int_not_equal(n_lifecycle_reads, 0);
}

static void revoke_token(void)
{
    uint8_t hash[ACCOUNT_HASH_SIZE];
    Weir__TokenRevoke m = WEIR__TOKEN_REVOKE__INIT;
    account_secret_hash(tokens[ALICE], hash);
    m.user = mutable("alice");
    m.token_hash = (ProtobufCBinaryData){sizeof(hash), hash};
    feed_body(VIEW_ACCOUNTS, m.user, &m.base);
}

static void revocation__stops_the_next_message(void **state)
{
    (void)state;
    revoke_token();
    expect_refusal("bad_token");
}

static void unknown_token__is_refused_as_such_while_private_is_stopped(void **state)
{
    struct stop_state *stop = &view_partition_get(node.views, VIEW_PRIVATE, 0)->stop;
    (void)state;
    revoke_token();
    stop->is_stopped = true;
    node.views->n_stopped[VIEW_PRIVATE] = 1;
    say(alice, "{\"type\":\"auth\",\"token\":\"%s\"}", tokens[ALICE]);
    expect_error(alice, "bad_token");
    stop->is_stopped = false;
    node.views->n_stopped[VIEW_PRIVATE] = 0;
}

static void revocation__counts_in_a_rebuild_without_events(void **state)
{
    (void)state;
    view_partition_get(node.views, VIEW_ACCOUNTS, 0)->notified++;
    revoke_token();
    expect_refusal("bad_token");
}

static void expiry__stops_the_next_message_of_a_second_login(void **state)
{
    (void)state;
    uint8_t random[ACCOUNT_RANDOM_SIZE] = {1}, hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    Weir__TokenIssue m = WEIR__TOKEN_ISSUE__INIT;
    account_token_make("bob", random, token, hash);
    m.user = mutable("bob");
    m.token_hash = (ProtobufCBinaryData){sizeof(hash), hash};
    m.expires_ms = env_wall_ms(env) + HOUR_MS;
    feed_body(VIEW_ACCOUNTS, m.user, &m.base);
    say(alice, "{\"type\":\"auth\",\"token\":\"%s\"}", token);
    (void)expect_message(alice, "authed");
    assert_string_equal(next_message()->user, "bob");
    ahead_ms = HOUR_MS;
    expect_refusal("bad_token");
}

static void suspension__of_channel_owner_or_sender_stops_the_next_message(void **state)
{
    (void)state;
    for (int of_channel = 0; of_channel <= 1; of_channel++) {
        const char *name = of_channel ? "room" : "owner";
        suspend(name, of_channel, true);
        expect_refusal("room_not_found");
        suspend(name, of_channel, false);
        (void)next_message();
    }
    suspend("alice", false, true);
    expect_refusal("bad_token");
}

static void ban__stops_the_next_message(void **state)
{
    (void)state;
    Weir__ChatBan m = WEIR__CHAT_BAN__INIT;
    m.user = mutable("alice");
    m.by = mutable("owner");
    feed_body(VIEW_CHAT, "room", &m.base);
    expect_refusal("banned");
}

static void audience__stops_the_next_message(void **state)
{
    (void)state;
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.channel = mutable("room");
    m.level = AUDIENCE_INVITED;
    m.tier = 1;
    feed_body(VIEW_ACCOUNTS, m.channel, &m.base);
    send_text();
    (void)expect_message(alice, "error");
}

static void roles_and_colours__alter_the_next_message(void **state)
{
    (void)state;
    Weir__RoleSet given = WEIR__ROLE_SET__INIT;
    given.channel = mutable("room");
    given.user = mutable("alice");
    given.by = mutable("owner");
    given.role = mutable("vip");
    feed_body(VIEW_ACCOUNTS, "room", &given.base);
    assert_string_equal(next_message()->role, "vip");
    given.role = mutable("");
    feed_body(VIEW_ACCOUNTS, "room", &given.base);
    assert_string_equal(next_message()->role, "");

    Weir__ChannelTransfer transfer = WEIR__CHANNEL_TRANSFER__INIT;
    transfer.name = given.channel;
    transfer.owner = given.user;
    feed_body(VIEW_ACCOUNTS, "room", &transfer.base);
    assert_string_equal(next_message()->role, "owner");

    Weir__PrivateChatter preferences = WEIR__PRIVATE_CHATTER__INIT;
    preferences.color = mutable("#112233");
    feed_body(VIEW_PRIVATE, "alice", &preferences.base);
    assert_string_equal(next_message()->color, "#112233");
}

static void preferences__are_not_replaced_from_an_incomplete_view(void **state)
{
    (void)state;
    is_folding_private = true;
    say(alice, "{\"type\":\"mute\",\"user\":\"bob\"}");
    expect_error(alice, "unavailable");
    is_folding_private = false;
}

static bool is_sent_at_once(const struct room *room, uint64_t after_ms)
{
    frozen_ns += after_ms * 1000000;
    (void)feed_message("room", "bob", "hello", "");
    return room->passing;
}

static void room__waits_for_a_tick_only_while_it_is_busy(void **state)
{
    (void)state;
    struct client *reader = client_join("");
    (void)expect_message(reader, "joined");
    const struct room *room = room_find(role, "room", 0);
    frozen_ns = env_now_ns(env);
    for (unsigned i = 0; i < 20; i++) {
        assert_true(is_sent_at_once(room, 50));
        (void)expect_message(reader, "message");
    }
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(is_sent_at_once(room, 1), i < 8);
        (void)expect_message(reader, "message");
    }
    unsigned n_waiting = 1;
    while (!is_sent_at_once(room, 1)) {
        assert_true(++n_waiting < config.chat_ring_messages / 4);
    }
    for (; n_waiting > 0; n_waiting--) {
        (void)expect_message(reader, "message");
    }
    assert_true(is_sent_at_once(room, 50));
    client_free(reader);
}

static void compare_parsers(const char *text, size_t n)
{
    json_t *ours = json_load_request(text, n, NULL);
    json_t *general = json_loadb(text, n, JSON_REJECT_DUPLICATES, NULL);
    assert_true(ours == general || json_equal(ours, general));
    json_decref(ours);
    json_decref(general);
}

static void request__is_parsed_as_by_jansson_with_any_byte_changed(void **state)
{
    (void)state;
    for (size_t at = 0, n = 1; at < n; at++) {
        char text[] = "{\"a\":\"on \xc3\xa4\", \"b\" :\"\",\"\":\"xu0000\"}";
        n = sizeof(text);
        compare_parsers(text, at);
        for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
            text[at] = (char)byte;
            compare_parsers(text, n - 1);
            compare_parsers(text, n);
        }
    }
}

static void numbers__are_written_up_to_their_limits(void **state)
{
    (void)state;
    struct bytes out;
    bytes_init(&out, 100);
    json_put_number(&out, "a", INT64_MIN);
    json_put_number(&out, "b", 0);
    json_put_number(&out, "c", INT64_MAX);
    bytes_put_u8(&out, '\0');
    assert_string_equal((char *)out.data,
                        ",\"a\":-9223372036854775808,\"b\":0,\"c\":9223372036854775807");
    bytes_close(&out);
}

static bool is_incomplete;

__typeof__(private_is_complete) __wrap_private_is_complete;
bool __wrap_private_is_complete(const struct views *views)
{
    (void)views;
    return !is_incomplete;
}

static void incomplete_view__stops_the_next_message(void **state)
{
    (void)state;
    is_incomplete = true;
    expect_refusal("unavailable");
    is_incomplete = false;
    (void)next_message();
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(checks__are_read_again_only_after_a_record_about_the_sender),
        TEST(follow__is_read_for_a_message_but_not_for_a_claim),
        TEST(revocation__stops_the_next_message),
        TEST(unknown_token__is_refused_as_such_while_private_is_stopped),
        TEST(revocation__counts_in_a_rebuild_without_events),
        TEST(expiry__stops_the_next_message_of_a_second_login),
        TEST(suspension__of_channel_owner_or_sender_stops_the_next_message),
        TEST(ban__stops_the_next_message),
        TEST(audience__stops_the_next_message),
        TEST(roles_and_colours__alter_the_next_message),
        TEST(preferences__are_not_replaced_from_an_incomplete_view),
        TEST(room__waits_for_a_tick_only_while_it_is_busy),
        cmocka_unit_test(request__is_parsed_as_by_jansson_with_any_byte_changed),
        cmocka_unit_test(numbers__are_written_up_to_their_limits),
        TEST(incomplete_view__stops_the_next_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
