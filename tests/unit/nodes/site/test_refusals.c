/* What visitors are told while the view with their rights is being built. */
#include "../../views/feed.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/admission/watcher.h"
#include "views/priv.h"

static struct feed feed;
static struct config config;
static struct node node = {.config = &config};
static int last_status;
static char channel[] = "ada";

__typeof__(env_wall_ms) __wrap_env_wall_ms;
int64_t __wrap_env_wall_ms(struct env *env)
{
    (void)env;
    return feed.now_ms;
}

__typeof__(http_respond) __wrap_http_respond;
void __wrap_http_respond(struct http_exchange *ex, int status, const char *content_type,
                         const char *headers, struct http_body *body)
{
    (void)ex;
    (void)content_type;
    (void)headers;
    http_body_unref(body);
    last_status = status;
}

static void create_channel(void)
{
    Weir__AccountsRecord m = WEIR__ACCOUNTS_RECORD__INIT;
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__ChannelCreate created = WEIR__CHANNEL_CREATE__INIT;
    user.name = user.display_name = created.name = created.owner = channel;
    m.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    m.user_create = &user;
    assert_int_equal(feed_accounts(&feed, &m), VERDICT_OK);
    m.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE;
    m.channel_create = &created;
    assert_int_equal(feed_accounts(&feed, &m), VERDICT_OK);
}

static void set_audience(enum audience_level level)
{
    Weir__AccountsRecord m = WEIR__ACCOUNTS_RECORD__INIT;
    Weir__AudienceSet set = WEIR__AUDIENCE_SET__INIT;
    set.channel = channel;
    set.level = level;
    set.tier = 1;
    m.body_case = WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_SET;
    m.audience_set = &set;
    assert_int_equal(feed_accounts(&feed, &m), VERDICT_OK);
}

static void expect(int status, enum watcher_verdict verdict)
{
    watch_refuse(&node, NULL, channel);
    assert_int_equal(last_status, status);
    assert_int_equal(watcher_check(&node, channel, "ticket"), verdict);
}

static void subscribers__are_not_refused_while_the_ledger_is_built_again(void **state)
{
    (void)state;
    feed_open(&feed);
    node.views = feed.views;
    feed_rules(&feed, VIEW_ACCOUNTS, VIEW_RULES_15);
    feed_rules(&feed, VIEW_LEDGER, VIEW_RULES_9);
    create_channel();
    set_audience(AUDIENCE_SUBSCRIBERS);
    expect(403, WATCHER_REFUSED);
    consume_build_again(view_partition_get(feed.views, VIEW_LEDGER, 0));
    expect(503, WATCHER_UNDECIDED);
    set_audience(AUDIENCE_USERS);
    expect(403, WATCHER_REFUSED);
    set_audience(AUDIENCE_SUBSCRIBERS);
    feed.next[VIEW_LEDGER] = 0;
    feed_rules(&feed, VIEW_LEDGER, VIEW_RULES_9);
    expect(403, WATCHER_REFUSED);
    feed_close(&feed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subscribers__are_not_refused_while_the_ledger_is_built_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
