/* Where the bridge's walks begin after a restart. */
#include <string.h>
#include <sys/param.h>

#include "../two_nodes.h"
#include "nodes/api/bridge/position.h"
#include "nodes/api/homes.h"
#include "nodes/api/subject.h"
#include "proto/ledger.pb-c.h"
#include "views/ledger/ledger.h"
#include "views/outbox.h"
#include "views/priv.h"

#define EVENTS (BRIDGE_POSITION_STEP + 2)

/* These names are in the stores of running sites. */
static const char *const notes[] = {"bridge accounts/0 chat 0/1", "bridge ledger/0 chat 0/1",
                                    "bridge ledger/0 accounts 0/1", "bridge chat/0"};
static const enum view_topic sources[] = {VIEW_ACCOUNTS, VIEW_LEDGER, VIEW_CHAT};
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static struct node *const node = &nodes[0];
static struct api api;
static struct view_listener listener;
static int64_t lowest_read[VIEW_TOPICS]; /* since the bridge's start */
static unsigned n_copied, n_posted;

__typeof__(outbox_from) __real_outbox_from, __wrap_outbox_from;
int __wrap_outbox_from(struct views *views, enum view_topic topic, uint32_t partition,
                       int64_t number, Weir__ChatRecord **ret_record)
{
    lowest_read[topic] = MIN(lowest_read[topic], number);
    return __real_outbox_from(views, topic, partition, number, ret_record);
}

__typeof__(ledger_entry_from) __real_ledger_entry_from, __wrap_ledger_entry_from;
int __wrap_ledger_entry_from(struct views *views, uint32_t partition, int64_t offset,
                             struct ledger_entry *ret_entry)
{
    lowest_read[VIEW_LEDGER] = MIN(lowest_read[VIEW_LEDGER], offset);
    return __real_ledger_entry_from(views, partition, offset, ret_entry);
}

/* --- The node --- */

static void count_copy(void *data, const struct view_event *event)
{
    const Weir__ChatRecord *r = event->record;
    (void)data;
    n_copied += event->verdict == VERDICT_OK && r->body_case != WEIR__CHAT_RECORD__BODY_RAID;
}

static void start_bridge(void)
{
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        lowest_read[t] = INT64_MAX;
    }
    listener = (struct view_listener){.event = count_copy};
    views_listen(node->views, VIEW_CHAT, &listener);
    assert_int_equal(api_subject_bridge.start(&api, NULL), 0);
}

static void stop_bridge(void)
{
    api_subject_bridge.stop(&api);
    RUN_UNTIL(api.n_holds == 0 && api.n_waiting == 0 && api.n_local_steps == 0);
    views_unlisten(&listener);
}

static void restart_views(void)
{
    char dir[64];
    bool is_closed = false;
    (void)snprintf(dir, sizeof(dir), "%s", node->views->dir);
    views_close(node->views, set_flag, &is_closed);
    RUN_UNTIL(is_closed);
    assert_int_equal(views_open(node->env, fake_log_client(), dir, &node->views, NULL), 0);
    RUN_UNTIL(views_ready(node->views));
}

/* As when the log no longer has the view's offset. */
static void fold_chat_again(void)
{
    assert_int_equal(view_wipe(view_partition_get(node->views, VIEW_CHAT, 0), NULL), 0);
    node->views->damaged = true;
    RUN_UNTIL(!node->views->damaged && views_ready(node->views));
}

/* --- Events --- */

static void submit(enum view_topic topic, const char *key, const ProtobufCMessage *message)
{
    assert_int_equal(two_nodes_submit(topic, key, message), VERDICT_OK);
}

static void create_user(char *name)
{
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    user.name = user.display_name = name;
    submit(VIEW_ACCOUNTS, name, &user.base);
}

static void grant(char *user)
{
    Weir__SubscriptionGrant m = WEIR__SUBSCRIPTION_GRANT__INIT;
    Weir__Posting postings[2] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[2] = {&postings[0], &postings[1]};
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.user = r.idempotency_key = user;
    m.by = r.channel = message_text("demo");
    m.tier = m.months = 1;
    postings[0].account = message_text("provider:manual");
    postings[0].amount_minor = -500;
    postings[1].account = message_text("channel:demo");
    postings[1].amount_minor = 500;
    r.body_case = WEIR__LEDGER_RECORD__BODY_GRANT;
    r.grant = &m;
    r.postings = list;
    r.n_postings = 2;
    submit(VIEW_LEDGER, "demo", &r.base);
}

/* Each of `n` new users follows, subscribes and raids. */
static void post_events(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        char name[16];
        Weir__FollowSet follow = WEIR__FOLLOW_SET__INIT;
        Weir__ChatRaid raid = WEIR__CHAT_RAID__INIT;
        (void)snprintf(name, sizeof(name), "user%u", n_posted);
        create_user(name);
        follow.user = raid.by = name;
        follow.channel = raid.channel = message_text("demo");
        follow.follow = true;
        submit(VIEW_ACCOUNTS, name, &follow.base);
        grant(name);
        submit(VIEW_CHAT, name, &raid.base);
        n_posted += COUNT(sources);
    }
}

static bool has_stored_all(void)
{
    for (size_t i = 0; i < COUNT(notes); i++) {
        if (views_note(node->views, notes[i]) < BRIDGE_POSITION_STEP) {
            return false;
        }
    }
    return true;
}

static int setup(void **state)
{
    Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
    (void)state;
    two_nodes_open(VIEW_RULES_12); /* follows are in the outbox of `accounts` */
    api = (struct api){.node = node};
    list_init(&api.waiting);
    assert_int_equal(http_server_new(node->env, "127.0.0.1", 0, &node->http, NULL), 0);
    assert_int_equal(calls_start(node, NULL), 0);
    api_serve_steps(&api);
    n_copied = n_posted = 0;
    channel.name = channel.owner = message_text("demo");
    create_user(channel.owner);
    submit(VIEW_ACCOUNTS, "demo", &channel.base);
    post_events(EVENTS);
    start_bridge();
    RUN_UNTIL(n_copied == n_posted && has_stored_all());
    return 0;
}

static int teardown(void **state)
{
    bool is_closed = false;
    (void)state;
    stop_bridge();
    calls_stop(node);
    http_server_close(node->http, set_flag, &is_closed);
    RUN_UNTIL(is_closed);
    two_nodes_close();
    return 0;
}

/* --- Tests --- */

static void restart__continues_at_the_positions_and_misses_nothing(void **state)
{
    (void)state;
    stop_bridge();
    restart_views();
    post_events(2);
    start_bridge();
    RUN_UNTIL(n_copied == n_posted);
    for (size_t i = 0; i < COUNT(sources); i++) {
        assert_in_range(lowest_read[sources[i]], BRIDGE_POSITION_STEP, 2 * EVENTS);
    }
}

static void replaced_view__makes_the_next_start_walk_everything(void **state)
{
    (void)state;
    stop_bridge();
    fold_chat_again();
    start_bridge();
    RUN_UNTIL(has_stored_all());
    for (size_t i = 0; i < COUNT(sources); i++) {
        assert_int_equal(lowest_read[sources[i]], 0);
    }
}

static void position_from_before_a_replaced_view__is_not_stored(void **state)
{
    struct bridge_position position = {.name = "a test"};
    (void)state;
    assert_int_equal(bridge_position_load(&position, node->views), 0);
    assert_int_equal(bridge_position_store(&position, node->views, 100), 100);
    fold_chat_again();
    assert_int_equal(bridge_position_store(&position, node->views, 200), 0);
    assert_int_equal(views_note(node->views, position.name), 0);
    assert_int_equal(bridge_position_store(&position, node->views, 70), 70);
    assert_int_equal(views_note(node->views, position.name), 70);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(restart__continues_at_the_positions_and_misses_nothing),
        TEST(replaced_view__makes_the_next_start_walk_everything),
        TEST(position_from_before_a_replaced_view__is_not_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
