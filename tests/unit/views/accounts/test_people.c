/* Roles, follows, invitations, sessions and deleted users in the accounts view. */
#include <string.h>

#include "../feed.h"
#include "views/accounts/accounts.h"

static struct feed f;

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_3);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static char *text(const char *s)
{
    return (char *)(uintptr_t)s;
}

#define RECORD(kind, CASE, TYPE, ...)                                                              \
    Weir__##TYPE m = __VA_ARGS__;                                                                  \
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;                                          \
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_##CASE;                                              \
    r.kind = &m;                                                                                   \
    return feed_accounts(&f, &r)

static enum verdict make_user(const char *name)
{
    RECORD(user_create, USER_CREATE, UserCreate,
           {PROTOBUF_C_MESSAGE_INIT(&weir__user_create__descriptor), text(name), text(name),
            text("c0ffee"), false});
}

static enum verdict make_channel(const char *name, const char *owner)
{
    RECORD(channel_create, CHANNEL_CREATE, ChannelCreate,
           {PROTOBUF_C_MESSAGE_INIT(&weir__channel_create__descriptor), text(name), text(owner),
            text("")});
}

static enum verdict give_role(const char *channel, const char *user, const char *role,
                              const char *by)
{
    RECORD(role_set, ROLE_SET, RoleSet,
           {PROTOBUF_C_MESSAGE_INIT(&weir__role_set__descriptor), text(channel), text(user),
            text(role), text(by), NULL});
}

static enum verdict follow(const char *user, const char *channel, bool on)
{
    RECORD(follow_set, FOLLOW_SET, FollowSet,
           {PROTOBUF_C_MESSAGE_INIT(&weir__follow_set__descriptor), text(user), text(channel), on});
}

static enum verdict delete_user(const char *user)
{
    RECORD(user_delete, USER_DELETE, UserDelete,
           {PROTOBUF_C_MESSAGE_INIT(&weir__user_delete__descriptor), text(user), text(user)});
}

static enum account_role role_of(const char *channel, const char *user)
{
    enum account_role role = ACCOUNT_NONE;
    assert_int_equal(accounts_role(f.views, channel, user, &role), 0);
    return role;
}

static void roles__are_the_highest_that_apply(void **state)
{
    (void)state;
    assert_int_equal(make_user("alice"), VERDICT_OK);
    assert_int_equal(make_channel("alice", "alice"), VERDICT_OK);
    assert_int_equal(give_role("alice", "bob", "moderator", "alice"), VERDICT_OK);
    assert_int_equal(role_of("alice", "alice"), ACCOUNT_OWNER);
    assert_int_equal(role_of("alice", "bob"), ACCOUNT_MODERATOR);
    assert_int_equal(role_of("alice", "carol"), ACCOUNT_NONE);
    assert_int_equal(role_of("", "bob"), ACCOUNT_NONE);
    assert_int_equal(give_role("alice", "bob", "", "alice"), VERDICT_OK);
    assert_int_equal(role_of("alice", "bob"), ACCOUNT_NONE);
    assert_int_equal(give_role("alice", "bob", "owner", "alice"), VERDICT_MALFORMED);
    assert_int_equal(give_role("alice", "bob", "operator", "alice"), VERDICT_MALFORMED);
    assert_int_equal(give_role("", "bob", "vip", "alice"), VERDICT_MALFORMED);
    assert_int_equal(give_role("", "bob", "staff", "carol"), VERDICT_OK);
    assert_int_equal(role_of("alice", "bob"), ACCOUNT_STAFF);
}

static void setup__makes_one_operator(void **state)
{
    (void)state;
    assert_int_equal(give_role("", "staff_member", "staff", "someone"), VERDICT_OK);
    assert_int_equal(give_role("", "alice", "operator", "setup"), VERDICT_OK);
    assert_int_equal(give_role("", "bob", "operator", "setup"), VERDICT_EXISTS);
    assert_int_equal(role_of("", "bob"), ACCOUNT_NONE);
    assert_int_equal(give_role("", "bob", "operator", "alice"), VERDICT_OK);
}

static void followers__are_counted_once_until_the_user_is_deleted(void **state)
{
    uint64_t n = 0;
    (void)state;
    assert_int_equal(make_user("alice"), VERDICT_OK);
    assert_int_equal(make_user("bob"), VERDICT_OK);
    assert_int_equal(follow("nobody", "alice", true), VERDICT_NOT_FOUND);
    assert_int_equal(follow("alice", "bob", true), VERDICT_OK);
    assert_int_equal(follow("alice", "bob", true), VERDICT_DUPLICATE);
    assert_int_equal(follow("bob", "bob", true), VERDICT_OK);
    assert_int_equal(accounts_followers(f.views, "bob", &n), 0);
    assert_int_equal(n, 2);
    assert_int_equal(follow("bob", "bob", false), VERDICT_OK);
    assert_int_equal(follow("bob", "bob", false), VERDICT_DUPLICATE);
    assert_int_equal(delete_user("alice"), VERDICT_OK);
    assert_int_equal(accounts_followers(f.views, "bob", &n), 0);
    assert_int_equal(n, 0);
    assert_int_equal(make_user("alice"), VERDICT_EXISTS);
}

static enum verdict use_invite(uint8_t hash[32], const char *user)
{
    RECORD(invite_use, INVITE_USE, InviteUse,
           {PROTOBUF_C_MESSAGE_INIT(&weir__invite_use__descriptor), .hash = {32, hash},
            .user = text(user)});
}

static enum verdict make_invite(uint8_t hash[32], int64_t expires_ms)
{
    RECORD(invite_create, INVITE_CREATE, InviteCreate,
           {PROTOBUF_C_MESSAGE_INIT(&weir__invite_create__descriptor), .hash = {32, hash},
            .by = text("alice"), .expires_ms = expires_ms, .channel = text("")});
}

static void invitation__lets_one_person_in_before_it_expires(void **state)
{
    uint8_t good[32] = "one", late[32] = "two", unknown[32] = "three";
    (void)state;
    f.now_ms = 1000;
    assert_int_equal(make_invite(good, 2000), VERDICT_OK);
    assert_int_equal(make_invite(late, 1500), VERDICT_OK);
    f.now_ms = 1600;
    assert_int_equal(use_invite(unknown, "bob"), VERDICT_NOT_FOUND);
    assert_int_equal(use_invite(late, "bob"), VERDICT_NOT_FOUND);
    assert_int_equal(use_invite(good, "bob"), VERDICT_OK);
    assert_int_equal(use_invite(good, "bob"), VERDICT_OK);
    assert_int_equal(use_invite(good, "carol"), VERDICT_EXISTS);
}

static enum verdict issue(const char *user, const char *scope, uint8_t n)
{
    static uint8_t hash[32];
    char *scopes[] = {text(scope)};
    memset(hash, n, sizeof(hash));
    RECORD(token_issue, TOKEN_ISSUE, TokenIssue,
           {PROTOBUF_C_MESSAGE_INIT(&weir__token_issue__descriptor),
            text(user),
            {32, hash},
            1,
            scopes,
            0,
            text(""),
            {0, NULL}});
}

static enum verdict end_sessions(const char *user, uint8_t keep)
{
    uint8_t hash[32];
    memset(hash, keep, sizeof(hash));
    RECORD(
        sessions_end, SESSIONS_END, SessionsEnd,
        {PROTOBUF_C_MESSAGE_INIT(&weir__sessions_end__descriptor), text(user), {32, hash}, false});
}

static unsigned n_tokens(const char *user)
{
    struct account_user u;
    assert_int_equal(accounts_user(f.views, user, &u), 0);
    return u.n_tokens;
}

static void log_ins__end_together_and_replace_the_oldest(void **state)
{
    (void)state;
    assert_int_equal(make_user("alice"), VERDICT_OK);
    assert_int_equal(issue("alice", "chat", 1), VERDICT_OK);
    for (uint8_t i = 2; i <= ACCOUNT_TOKENS_MAX + 5; i++) {
        f.now_ms++;
        assert_int_equal(issue("alice", ACCOUNT_SESSION, i), VERDICT_OK);
    }
    assert_int_equal(n_tokens("alice"), ACCOUNT_TOKENS_MAX);
    assert_int_equal(issue("alice", "chat", 200), VERDICT_LIMIT);
    assert_int_equal(end_sessions("alice", ACCOUNT_TOKENS_MAX + 5), VERDICT_OK);
    assert_int_equal(n_tokens("alice"), 2); /* the program's, and the log-in that stays */
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(roles__are_the_highest_that_apply),
        TEST(setup__makes_one_operator),
        TEST(followers__are_counted_once_until_the_user_is_deleted),
        TEST(invitation__lets_one_person_in_before_it_expires),
        TEST(log_ins__end_together_and_replace_the_oldest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
