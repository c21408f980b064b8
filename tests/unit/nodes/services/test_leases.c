/* Which records revoke an admission at a home, with real views and the real decision. */
#include <stdio.h>
#include <string.h>

#include "../../views/feed.h"
#include "base/env_loop.h"
#include "nodes/services/relays/leases.h"
#include "nodes/site/audience/right.h"
#include "views/record.h"

#define NOBODY   (-1)
#define KEYS_MAX 1000
#define NEVER_MS INT64_MAX

static struct env_loop *loop;
static struct feed feed;
static struct config config = {.secret = "a secret of the cluster"};
static struct node node = {.config = &config};
static struct leases *leases;
static struct rights_answer answer;
static char river[] = "river", ann[] = "ann", anna[] = "anna";

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return (uint64_t)feed.now_ms * 1000000;
}

__typeof__(env_wall_ms) __wrap_env_wall_ms;
int64_t __wrap_env_wall_ms(struct env *env)
{
    (void)env;
    return feed.now_ms;
}

__typeof__(node_serves_channel) __wrap_node_serves_channel;
bool __wrap_node_serves_channel(const struct node *n, const char *channel)
{
    (void)n;
    (void)channel;
    return true;
}

static void submit(enum view_topic topic, const ProtobufCMessage *body)
{
    struct bytes packed;
    char key[RECORD_KEY_MAX];
    bytes_init(&packed, RECORD_BYTES_MAX);
    record_pack(topic, river, body, &packed, key);
    assert_int_equal(feed_raw(&feed, topic, packed.data, packed.len), VERDICT_OK);
    bytes_close(&packed);
}

/* The hash of the log-in is the name. */
static void sign_up(char *name, int64_t expires_ms)
{
    uint8_t hash[ACCOUNT_HASH_SIZE] = {0};
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__TokenIssue token = WEIR__TOKEN_ISSUE__INIT;
    memcpy(hash, name, strlen(name) + 1);
    user.name = user.display_name = token.user = name;
    token.token_hash = (ProtobufCBinaryData){sizeof(hash), hash};
    token.n_scopes = 1;
    token.scopes = (char *[]){message_text("session")};
    token.expires_ms = expires_ms;
    submit(VIEW_ACCOUNTS, &user.base);
    submit(VIEW_ACCOUNTS, &token.base);
}

static void log_out(char *name)
{
    Weir__SessionsEnd m = WEIR__SESSIONS_END__INIT;
    m.user = name;
    submit(VIEW_ACCOUNTS, &m.base);
}

static void set_audience(enum audience_level level)
{
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.channel = river;
    m.level = level;
    m.tier = 1;
    submit(VIEW_ACCOUNTS, &m.base);
}

static bool admits(void *ticket, int64_t wall_ms)
{
    return watch_admits_at(&node, river, &(uint64_t){WATCH_LIVE}, ticket, wall_ms);
}

static struct rights_grant ask_until(const char *user, int64_t expires_ms)
{
    char text[WATCH_TICKET_SIZE];
    struct watch_ticket ticket = {.kind = WATCH_TICKET_LOGIN, .expires_ms = expires_ms};
    (void)snprintf(ticket.user, sizeof(ticket.user), "%s", user);
    ticket.proof = load_be64((const uint8_t *)ticket.user);
    watch_ticket_write(&config, river, &ticket, text);
    return lease_decide(leases_use(leases, river), user, admits, text);
}

static uint16_t admit(const char *user)
{
    const struct rights_grant grant = ask_until(user, NEVER_MS);
    assert_true(grant.is_admitted);
    assert_in_range(grant.leased_ms, RIGHTS_LEASED_MS_MAX / 2, RIGHTS_LEASED_MS_MAX);
    return grant.holder;
}

static void expect_revoked(int holder)
{
    lease_report(leases_use(leases, river), answer.cursor, &answer);
    assert_int_equal(answer.n_revoked == 0, holder == NOBODY);
    for (size_t i = 0; i < answer.n_revoked; i++) {
        assert_int_equal(answer.revoked[i], holder);
    }
}

static int setup(void **state)
{
    Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
    (void)state;
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    feed_open_topics(&feed, (uint32_t[VIEW_TOPICS]){1, 1, 1, 1, 1});
    feed_rules(&feed, VIEW_ACCOUNTS, VIEW_RULES_NEWEST);
    feed_rules(&feed, VIEW_CHAT, VIEW_RULES_NEWEST);
    node.env = env_loop_env(loop);
    node.views = feed.views;
    sign_up(river, 0);
    sign_up(ann, 0);
    channel.name = channel.owner = river;
    submit(VIEW_ACCOUNTS, &channel.base);
    set_audience(AUDIENCE_USERS);
    leases = leases_new(node.env, node.views, KEYS_MAX);
    expect_revoked(RIGHTS_EVERYBODY); /* for the cursor of another lease */
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    leases_free(leases);
    feed_close(&feed);
    env_loop_free(loop);
    return 0;
}

static void log_out__revokes_only_its_user(void **state)
{
    (void)state;
    const uint16_t holder = admit(ann);
    const uint16_t owner = admit(river);
    sign_up(anna, 0);
    (void)admit(anna);
    expect_revoked(NOBODY);
    log_out(ann);
    expect_revoked(holder);
    assert_false(ask_until(ann, NEVER_MS).is_admitted);
    log_out(river);
    expect_revoked(owner);
}

static void audience__revokes_everybody(void **state)
{
    (void)state;
    const uint16_t holder = admit(ann);
    const uint16_t other = admit(river);
    set_audience(AUDIENCE_INVITED);
    expect_revoked(holder == other ? holder : RIGHTS_EVERYBODY);
}

static void ban__revokes_by_a_key_that_was_absent_in_another_topic(void **state)
{
    Weir__RoleSet role = WEIR__ROLE_SET__INIT;
    Weir__ChatBan ban = WEIR__CHAT_BAN__INIT;
    (void)state;
    role.channel = role.by = ban.by = river;
    role.user = ban.user = ann;
    role.role = message_text("moderator");
    submit(VIEW_ACCOUNTS, &role.base);
    set_audience(AUDIENCE_INVITED);
    const uint16_t holder = admit(ann);
    submit(VIEW_CHAT, &ban.base);
    expect_revoked(holder);
}

static void change_without_a_write__revokes_everybody(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_LEDGER, VIEW_RULES_NEWEST);
    expect_revoked(RIGHTS_EVERYBODY);
}

static void lease__ends_before_the_ticket_and_the_login(void **state)
{
    (void)state;
    sign_up(anna, feed.now_ms + 60000);
    assert_in_range(ask_until(anna, NEVER_MS).leased_ms, 15000, 60000);
    assert_in_range(ask_until(ann, feed.now_ms + 20000).leased_ms, 5000, 20000);
    const struct rights_grant last = ask_until(ann, feed.now_ms + 1000);
    assert_true(last.is_admitted);
    assert_int_equal(last.leased_ms, 0);
}

static void keys__are_watched_for_the_longest_lease(void **state)
{
    (void)state;
    const uint16_t holder = admit(ann);
    (void)admit(river);
    feed.now_ms += RIGHTS_LEASED_MS_MAX;
    leases_expire(leases);
    log_out(ann);
    expect_revoked(holder);
    feed.now_ms++;
    leases_expire(leases);
    log_out(river);
    expect_revoked(NOBODY);
}

static void relay_that_is_far_behind__revokes_everybody(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= RIGHTS_REVOKED_MAX; i++) {
        (void)admit(river);
        set_audience(i % 2 == 0 ? AUDIENCE_INVITED : AUDIENCE_USERS);
    }
    expect_revoked(RIGHTS_EVERYBODY);
}

static void full_table__admits_without_a_lease(void **state)
{
    (void)state;
    leases_free(leases);
    leases = leases_new(node.env, node.views, 4);
    const struct rights_grant grant = ask_until(ann, NEVER_MS);
    assert_true(grant.is_admitted);
    assert_int_equal(grant.leased_ms, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(log_out__revokes_only_its_user),
        TEST(audience__revokes_everybody),
        TEST(ban__revokes_by_a_key_that_was_absent_in_another_topic),
        TEST(change_without_a_write__revokes_everybody),
        TEST(lease__ends_before_the_ticket_and_the_login),
        TEST(keys__are_watched_for_the_longest_lease),
        TEST(relay_that_is_far_behind__revokes_everybody),
        TEST(full_table__admits_without_a_lease),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
