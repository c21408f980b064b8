/* Rates, and requests that use a nonce again. */
#include "gateway.h"

#include "nodes/chat/admission/pace.h"
#include "records.h"
#include "views/receipts/receipts.h"

#define REQUEST(type) "{\"type\":\"" type "\",\"room\":\"room\",\"nonce\":\"%s\""
#define BAN           REQUEST("ban") ",\"user\":\"bob\"}"
#define UNBAN         REQUEST("unban") ",\"user\":\"bob\"}"
#define SEND          REQUEST("send") ",\"text\":\"%s\"%s}"
#define RANDOM_NONCE  "5f1c9a0e7d3b8246"

static struct client *owner, *alice;

static int setup_unfinalized(void **state)
{
    (void)gateway_setup(state);
    now_ms = env_wall_ms(env);
    config.chat_rate_ms = 0;
    feed_rules(VIEW_CHAT, VIEW_RULES_15);
    owner = client_auth(0);
    alice = client_auth(1);
    return 0;
}

static int setup(void **state)
{
    (void)setup_unfinalized(state);
    feed_rules(VIEW_CHAT, VIEW_RULES_16);
    return 0;
}

static int teardown(void **state)
{
    client_free(owner);
    client_free(alice);
    return gateway_teardown(state);
}

static int64_t expect_action(struct client *c)
{
    json_t *ack = expect_message(c, "ack");
    assert_null(json_object_get(ack, "repeated"));
    return number(ack, "offset");
}

static void expect_repetition(struct client *c, int64_t offset)
{
    json_t *ack = expect_message(c, "ack");
    assert_true(is_true(ack, "repeated"));
    assert_int_equal(number(ack, "offset"), offset);
}

static bool bob_is_banned(void)
{
    struct chat_ban ban;
    return chat_ban_of(node.views, "room", "bob", now_ms, &ban) == 0;
}

/* Returns the offset of the ban. */
static int64_t ban_and_unban(const char *ban_nonce, const char *unban_nonce)
{
    say(owner, BAN, ban_nonce);
    int64_t offset = expect_action(owner);
    assert_true(bob_is_banned());
    say(owner, UNBAN, unban_nonce);
    (void)expect_action(owner);
    return offset;
}

/* --- Requests --- */

static void repeated_ban__does_not_override_an_unban(void **state)
{
    (void)state;
    int64_t offset = ban_and_unban("b", "u");
    say(owner, BAN, "b");
    expect_repetition(owner, offset);
    assert_int_equal(n_pending, 2);
    (void)feed_packed(VIEW_CHAT, pending[0].value, pending[0].n); /* through a lagging gateway */
    assert_false(bob_is_banned());
}

static void constant_nonce__lets_each_other_request_act(void **state)
{
    (void)state;
    (void)ban_and_unban("same", "same");
    say(owner, BAN, "same");
    (void)expect_action(owner);
    hold = true;
    say(owner, UNBAN, "same");
    say(owner, BAN, "same");
    RUN_UNTIL(n_pending == 5);
    pending_fold(&pending[3]);
    pending_fold(&pending[4]);
    assert_true(bob_is_banned());
}

static void counter_of_a_released_program__marks_no_request(void **state)
{
    (void)state;
    for (int start = 0; start < 2; start++) {
        (void)ban_and_unban("?1", "?2");
        (void)ban_and_unban("1", "2");
        (void)ban_and_unban("a10", "a11");
    }
}

static void receipt__lasts_longer_for_a_random_nonce(void **state)
{
    (void)state;
    now_ms -= (int64_t)RECEIPT_SHORT_S * 2000;
    int64_t offset = ban_and_unban(RANDOM_NONCE, "");
    (void)ban_and_unban("same", "");
    now_ms = env_wall_ms(env);
    (void)ban_and_unban("same", "");
    say(owner, BAN, RANDOM_NONCE);
    expect_repetition(owner, offset);
}

static void refused_request__is_judged_again(void **state)
{
    (void)state;
    say(owner, UNBAN, "u");
    expect_error(owner, "not_found");
    (void)ban_and_unban("b", "u");
}

static void repetition__waits_for_what_other_nodes_have_acknowledged(void **state)
{
    (void)state;
    (void)ban_and_unban("same", "same");
    say(owner, BAN, "same");
    (void)expect_action(owner);
    hold_catch_up = true;
    say(owner, BAN, "same");
    RUN_UNTIL(catching_up != NULL);
    (void)feed_packed(VIEW_CHAT, pending[1].value, pending[1].n); /* the unban */
    caught_up(0);
    (void)expect_action(owner);
    assert_true(bob_is_banned());
}

static void unfinalized_cluster__keeps_the_earlier_verdicts(void **state)
{
    (void)state;
    (void)ban_and_unban("b", "u");
    (void)ban_and_unban("b", "u");
    say(alice, SEND, "n", "one", "");
    int64_t offset = expect_action(alice);
    say(alice, SEND, "n", "two", "");
    expect_repetition(alice, offset);
    const struct pace_sender sender = {"owner", "room", ACCOUNT_OWNER};
    assert_int_equal(pace_advised(role, &sender).burst, 1);
}

/* --- Messages --- */

static void expect_only_equal_message(int64_t offset)
{
    static const char *const others[][2] = {
        {"two", ""}, {"one", ",\"style\":\"action\""}, {"one", ",\"reply_to\":1"}};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        say(alice, SEND, "n", others[i][0], others[i][1]);
        expect_error(alice, "nonce_used");
    }
    say(alice, SEND, "n", "one", "");
    expect_repetition(alice, offset);
}

static void used_nonce__refuses_another_message_of_its_author(void **state)
{
    (void)state;
    say(alice, SEND, "n", "one", "");
    int64_t offset = expect_action(alice);
    expect_only_equal_message(offset);
    say(owner, SEND, "n", "two", "");
    (void)expect_action(owner);
    say(owner, REQUEST("delete") ",\"offset\":%lld}", "d", (long long)offset);
    (void)expect_action(owner);
    expect_only_equal_message(offset);
}

static void erased_text__is_recognised_only_for_a_while(void **state)
{
    (void)state;
    say(alice, SEND, "n", "one", "");
    int64_t offset = expect_action(alice);
    say(alice, REQUEST("delete") ",\"offset\":%lld}", "n", (long long)offset);
    (void)expect_action(alice);
    expect_only_equal_message(offset);
    now_ms += (int64_t)RECEIPT_SHORT_S * 1000;
    say(alice, SEND, "n", "one", "");
    expect_error(alice, "nonce_used");
}

static void held_message__keeps_its_nonce(void **state)
{
    (void)state;
    say(owner, REQUEST("set") ",\"setting\":\"hold_first\",\"value\":1}", "");
    int64_t held = expect_action(owner) + 1;
    for (int i = 0; i < 2; i++) {
        say(alice, SEND, "n", "one", "");
        expect_error(alice, "held");
        say(alice, SEND, "n", "two", "");
        expect_error(alice, "nonce_used");
    }
    say(owner, REQUEST("review") ",\"target\":%lld,\"allow\":true}", "", (long long)held);
    expect_only_equal_message(expect_action(owner));
}

/* --- Rates --- */

/* Returns the number of messages that pass at once. */
static unsigned count_burst(const char *room, enum account_role in_room)
{
    const struct pace_sender sender = {"alice", room, in_room};
    unsigned n = 0;
    for (; pace_message_wait_ms(role, &sender) == 0; n++) {
        pace_count_message(role, &sender, 0);
    }
    return n;
}

static void node__counts_for_each_room_and_role_and_in_total(void **state)
{
    (void)state;
    config.chat_rate_ms = 3600000;
    ((struct chat *)role)->hash_seed = 1; /* no two of these share a slot */
    assert_int_equal(count_burst("a", ACCOUNT_NONE), 1);
    assert_int_equal(count_burst("b", ACCOUNT_NONE), 1);
    assert_in_range(count_burst("a", ACCOUNT_MODERATOR), CHAT_TEAM_MESSAGES, 150);
    unsigned n = count_burst("c", ACCOUNT_VIP);
    n += count_burst("d", ACCOUNT_VIP);
    n += count_burst("e", ACCOUNT_VIP);
    assert_in_range(n, CHAT_TEAM_MESSAGES / 2, 2 * CHAT_TEAM_MESSAGES);
}

static int is_there(void *data, const struct chat_item *item)
{
    (void)data;
    (void)item;
    return 1;
}

static void fold__has_a_higher_limit_for_the_team(void **state)
{
    (void)state;
    say(owner, SEND, "", "first", "");
    (void)expect_action(owner);
    Weir__ChatRecord *r = weir__chat_record__unpack(NULL, pending[0].n, pending[0].value);
    char *nonce = r->message->nonce;
    r->message->nonce = mutable("");
    for (unsigned i = 0; i < 2 * CHAT_TEAM_MESSAGES; i++) {
        int64_t offset = feed(VIEW_CHAT, &r->base);
        bool is_kept = chat_at(node.views, "room", offset, is_there, NULL) == 1;
        assert_true(i >= CHAT_TEAM_MESSAGES || is_kept);
        assert_true(i < CHAT_TEAM_MESSAGES + 10 || !is_kept);
    }
    r->message->nonce = nonce;
    weir__chat_record__free_unpacked(r, NULL);
}

static void messages_in_flight__keep_no_other_request_out(void **state)
{
    (void)state;
    hold = true;
    for (unsigned i = 0; i <= CHAT_SENDS_PER_CONN_MAX; i++) {
        say(alice, SEND, "", "waits", "");
        say(owner, SEND, "", "waits", "");
    }
    expect_error(alice, "busy");
    say(owner, BAN, "b");
    RUN_UNTIL(n_pending == 2 * CHAT_SENDS_PER_CONN_MAX + 2);
    pending_fold(&pending[n_pending - 1]);
    for (unsigned i = 0; i + 1 < n_pending; i++) {
        pending_fold(&pending[i]);
    }
    assert_true(bob_is_banned());
}

static void too_many_messages__get_their_nonce_and_keep_no_ban_out(void **state)
{
    const unsigned n = 4 * CHAT_COMMANDS_PER_S_MAX;
    (void)state;
    for (unsigned i = 0; i < n; i++) {
        say(owner, SEND, "n", "", "");
    }
    say(owner, BAN, "b");
    for (unsigned i = 0; i < n; i++) {
        assert_string_equal(member(expect_message(owner, "error"), "nonce"), "n");
    }
    (void)expect_action(owner);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(repeated_ban__does_not_override_an_unban),
        TEST(constant_nonce__lets_each_other_request_act),
        TEST(counter_of_a_released_program__marks_no_request),
        TEST(receipt__lasts_longer_for_a_random_nonce),
        TEST(refused_request__is_judged_again),
        TEST(repetition__waits_for_what_other_nodes_have_acknowledged),
        cmocka_unit_test_setup_teardown(unfinalized_cluster__keeps_the_earlier_verdicts,
                                        setup_unfinalized, teardown),
        TEST(used_nonce__refuses_another_message_of_its_author),
        TEST(erased_text__is_recognised_only_for_a_while),
        TEST(held_message__keeps_its_nonce),
        TEST(node__counts_for_each_room_and_role_and_in_total),
        TEST(fold__has_a_higher_limit_for_the_team),
        TEST(messages_in_flight__keep_no_other_request_out),
        TEST(too_many_messages__get_their_nonce_and_keep_no_ban_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
