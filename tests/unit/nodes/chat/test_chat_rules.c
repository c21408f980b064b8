/* Decisions of a room's owner. */
#include "gateway.h"

#include <string.h>

#include "records.h"

static void ban__silences_from_its_offset_on_and_unban_ends_it(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *bob = client_auth(2), *reader = client_join("");
    (void)expect_message(reader, "joined");
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\",\"reason\":\"spam\",\"nonce\":"
               "\"b\"}");
    assert_string_equal(member(expect_message(owner, "ack"), "nonce"), "b");
    json_t *ban = expect_message(reader, "ban");
    assert_string_equal(member(ban, "user"), "bob");
    assert_string_equal(member(ban, "by"), "owner");
    assert_int_equal(number(ban, "until"), 0);
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"n\"}");
    assert_non_null(strstr(member(expect_message(bob, "error"), "message"), "spam"));
    (void)feed_message("room", "bob", "not through this gateway", "");
    expect_no_message(reader);
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"owner\"}");
    expect_error(owner, "forbidden");
    say(owner, "{\"type\":\"unban\",\"room\":\"room\",\"user\":\"bob\"}");
    (void)expect_message(owner, "ack");
    (void)expect_message(reader, "unban");
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"thanks\"}");
    int64_t offset = number(expect_message(bob, "ack"), "offset");
    (void)expect_message(reader, "message");
    say(owner, "{\"type\":\"delete\",\"room\":\"room\",\"offset\":%lld}", (long long)offset);
    (void)expect_message(owner, "ack");
    assert_int_equal(number(expect_message(reader, "deleted"), "target"), offset);
    say(owner, "{\"type\":\"delete\",\"room\":\"room\",\"offset\":9999}");
    expect_error(owner, "not_found");
    client_free(owner);
    client_free(bob);
    client_free(reader);
}

static void ban__shorter_than_the_present_one_is_refused(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *reader = client_join("");
    (void)expect_message(reader, "joined");
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\"}");
    (void)expect_message(owner, "ack");
    (void)expect_message(reader, "ban");
    say(owner,
        "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\",\"seconds\":5,\"nonce\":\"n\"}");
    json_t *error = expect_message(owner, "error");
    assert_string_equal(member(error, "code"), "already_banned");
    assert_string_equal(member(error, "nonce"), "n");
    expect_no_message(reader);
    say(owner, "{\"type\":\"unban\",\"room\":\"room\",\"user\":\"alice\"}");
    expect_error(owner, "not_found");
    client_free(owner);
    client_free(reader);
}

static void bans__are_listed_for_the_owner(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *bob = client_auth(2);
    now_ms = env_wall_ms(env);
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\",\"reason\":\"\\\"spam\\\"\"}");
    (void)expect_message(owner, "ack");
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"alice\",\"seconds\":3600}");
    (void)expect_message(owner, "ack");
    say(owner, "{\"type\":\"bans\",\"room\":\"room\",\"limit\":1,\"nonce\":\"n\"}");
    json_t *bans = expect_message(owner, "bans");
    assert_string_equal(member(bans, "nonce"), "n");
    assert_string_equal(member(bans, "next"), "alice");
    const json_t *items = json_object_get(bans, "items");
    assert_int_equal(json_array_size(items), 1);
    assert_int_equal(number(json_array_get(items, 0), "until"), now_ms + 3600000);
    say(owner, "{\"type\":\"bans\",\"room\":\"room\",\"after\":\"alice\"}");
    bans = expect_message(owner, "bans");
    assert_string_equal(member(bans, "next"), "");
    items = json_object_get(bans, "items");
    assert_int_equal(json_array_size(items), 1);
    assert_string_equal(member(json_array_get(items, 0), "user"), "bob");
    assert_string_equal(member(json_array_get(items, 0), "reason"), "\"spam\"");
    assert_string_equal(member(json_array_get(items, 0), "by"), "owner");
    say(owner, "{\"type\":\"bans\",\"room\":\"room\",\"after\":\"A!\"}");
    expect_error(owner, "bad_request");
    say(bob, "{\"type\":\"bans\",\"room\":\"room\"}");
    expect_error(bob, "forbidden");
    client_free(owner);
    client_free(bob);
}

static void restore__is_rejected_until_every_node_supports_it(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *reader = client_join("");
    (void)expect_message(reader, "joined");
    int64_t offset = feed_message("room", "bob", "fine", "");
    (void)expect_message(reader, "message");
    say(owner, "{\"type\":\"delete\",\"room\":\"room\",\"offset\":%lld}", (long long)offset);
    (void)expect_message(owner, "ack");
    (void)expect_message(reader, "deleted");
    say(owner, "{\"type\":\"restore\",\"room\":\"room\",\"offset\":%lld}", (long long)offset);
    expect_error(owner, "unavailable");
    feed_rules(VIEW_CHAT, VIEW_RULES_2);
    say(owner, "{\"type\":\"restore\",\"room\":\"room\",\"offset\":%lld}", (long long)offset + 1);
    expect_error(owner, "not_found");
    say(owner, "{\"type\":\"restore\",\"room\":\"room\",\"offset\":%lld}", (long long)offset);
    (void)expect_message(owner, "ack");
    json_t *restored = expect_message(reader, "restored");
    assert_int_equal(number(restored, "target"), offset);
    assert_string_equal(member(restored, "text"), "fine");
    say(owner, "{\"type\":\"restore\",\"room\":\"room\",\"offset\":%lld}", (long long)offset);
    expect_error(owner, "not_found");
    client_free(owner);
    client_free(reader);
}

static void slow_mode__delays_everyone_but_the_owner(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *bob = client_auth(2), *reader = client_join("");
    assert_int_equal(number(expect_message(reader, "joined"), "slow"), 0);
    now_ms = env_wall_ms(env) - 10000; /* the gateway uses its own clock */
    say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":3600,\"nonce\":\"s\"}");
    json_t *ack = expect_message(owner, "ack"), *slow = expect_message(reader, "slow");
    assert_string_equal(member(ack, "nonce"), "s");
    assert_int_equal(number(ack, "offset"), number(slow, "offset"));
    assert_int_equal(number(slow, "seconds"), 3600);
    assert_string_equal(member(slow, "by"), "owner");
    (void)feed_message("room", "bob", "the first", "");
    (void)expect_message(reader, "message");
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"n\"}");
    json_t *error = expect_message(bob, "error");
    assert_string_equal(member(error, "code"), "slow_mode");
    assert_string_equal(member(error, "nonce"), "n");
    assert_in_range(number(error, "seconds"), 1, 3600);
    (void)feed_message("room", "bob", "not through this gateway", "");
    expect_no_message(reader);
    struct client *late = client_join("");
    assert_int_equal(number(expect_message(late, "joined"), "slow"), 3600);
    say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":0}");
    (void)expect_message(owner, "ack");
    assert_int_equal(number(expect_message(reader, "slow"), "seconds"), 0);
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"n\"}");
    (void)expect_message(bob, "ack");
    (void)expect_message(reader, "message");
    client_free(owner);
    client_free(bob);
    client_free(reader);
    client_free(late);
}

static void slow_mode__does_not_apply_to_the_owner(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *reader = client_join("");
    (void)expect_message(reader, "joined");
    say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":3600}");
    (void)expect_message(owner, "ack");
    (void)expect_message(reader, "slow");
    (void)feed_message("room", "owner", "one", "");
    (void)expect_message(reader, "message");
    say(owner, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"two\"}");
    (void)expect_message(owner, "ack");
    assert_string_equal(member(expect_message(reader, "message"), "text"), "two");
    client_free(owner);
    client_free(reader);
}

static void slow_mode__decided_by_the_view_returns_the_remaining_wait(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *bob = client_auth(2);
    say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":60}");
    (void)expect_message(owner, "ack");
    hold = true;
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"n\"}");
    RUN_UNTIL(n_pending == 2);
    (void)feed_message("room", "bob", "through another gateway", "");
    pending_fold(&pending[1]);
    json_t *error = expect_message(bob, "error");
    assert_string_equal(member(error, "code"), "slow_mode");
    assert_string_equal(member(error, "nonce"), "n");
    assert_int_equal(number(error, "seconds"), 60 - CHAT_RATE_MS / 1000);
    client_free(owner);
    client_free(bob);
}

static void slow_mode__accepts_whole_seconds_up_to_an_hour(void **state)
{
    (void)state;
    static const char *const wrong[] = {"-1", "3601", "1.5", "\"5\"", "null"};
    struct client *owner = client_auth(0);
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":%s}", wrong[i]);
        expect_error(owner, "bad_request");
    }
    say(owner, "{\"type\":\"slow\",\"room\":\"room\"}");
    expect_error(owner, "bad_request");
    client_free(owner);
}

static void rules__are_decided_by_the_log_while_the_gateways_clock_is_behind(void **state)
{
    (void)state;
    struct client *owner = client_auth(0), *bob = client_auth(2);
    now_ms = env_wall_ms(env) + 3600000;
    config.chat_rate_ms = 0;
    say(owner, "{\"type\":\"ban\",\"room\":\"room\",\"user\":\"bob\",\"seconds\":60}");
    (void)expect_message(owner, "ack");
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"n\"}");
    expect_error(bob, "banned");
    assert_int_equal(n_pending, 2); /* the log decides */
    now_ms += 60000;
    say(owner, "{\"type\":\"slow\",\"room\":\"room\",\"seconds\":5}");
    (void)expect_message(owner, "ack");
    (void)feed_message("room", "bob", "through another gateway", "");
    now_ms += 5000;
    say(bob, "{\"type\":\"send\",\"room\":\"room\",\"text\":\"x\",\"nonce\":\"m\"}");
    (void)expect_message(bob, "ack");
    client_free(owner);
    client_free(bob);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(ban__silences_from_its_offset_on_and_unban_ends_it),
        GATEWAY_TEST(ban__shorter_than_the_present_one_is_refused),
        GATEWAY_TEST(bans__are_listed_for_the_owner),
        GATEWAY_TEST(restore__is_rejected_until_every_node_supports_it),
        GATEWAY_TEST(slow_mode__delays_everyone_but_the_owner),
        GATEWAY_TEST(slow_mode__does_not_apply_to_the_owner),
        GATEWAY_TEST(slow_mode__decided_by_the_view_returns_the_remaining_wait),
        GATEWAY_TEST(rules__are_decided_by_the_log_while_the_gateways_clock_is_behind),
        GATEWAY_TEST(slow_mode__accepts_whole_seconds_up_to_an_hour),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
