/* The tasks of follows: the move out of `accounts`, and deliveries that a request has left. */
#include "../two_nodes.h"
#include "nodes/api/follows/mover.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "views/accounts/restored.h"
#include "views/follows/follows.h"

#define CHANNELS (FOLLOWS_RECORD_MAX + 2) /* of one user */
#define FANS     3                        /* follow the first channel */
#define LATER_MS 60000                    /* more than a lease, and than any pause */

static struct node *const node = &nodes[0];
static struct api api;
static int64_t ahead_ms;

__typeof__(env_wall_ms) __real_env_wall_ms, __wrap_env_wall_ms;
int64_t __wrap_env_wall_ms(struct env *env)
{
    return __real_env_wall_ms(env) + ahead_ms;
}

static void submit(enum view_topic topic, const char *key, const ProtobufCMessage *message)
{
    assert_int_equal(two_nodes_submit(topic, key, message), VERDICT_OK);
}

static void follow_earlier(unsigned fan, unsigned channel)
{
    char names[2][16];
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    (void)snprintf(names[0], sizeof(names[0]), "fan%u", fan);
    (void)snprintf(names[1], sizeof(names[1]), "channel%u", channel);
    m.user = user.name = user.display_name = names[0];
    m.channel = names[1];
    m.follow = true;
    if (channel == 0) {
        submit(VIEW_ACCOUNTS, m.user, &user.base);
    }
    submit(VIEW_ACCOUNTS, m.user, &m.base);
}

static void raise_rules(void)
{
    fake_log_rules("accounts", FOLLOWS_RULES);
    fake_log_rules("lifecycle", FOLLOWS_RULES);
    RUN_UNTIL(views_support_all(node->views, VIEW_ACCOUNTS, FOLLOWS_RULES) &&
              views_support_all(node->views, VIEW_LIFECYCLE, FOLLOWS_RULES));
}

static int setup(void **state)
{
    (void)state;
    two_nodes_open(VIEW_RULES_12);
    api = (struct api){.node = node};
    list_init(&api.waiting);
    for (unsigned fan = 0; fan < FANS; fan++) {
        follow_earlier(fan, 0);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    two_nodes_close();
    return 0;
}

static uint64_t count(enum follow_side side, const char *owner)
{
    uint64_t n = 0;
    assert_int_equal(follows_count(node->views, side, owner, &n), 0);
    return n;
}

static int stop_at_first(void *data, const struct follow_names *names, int64_t since_ms)
{
    (void)data;
    (void)names;
    (void)since_ms;
    return 1;
}

static bool has_earlier(void)
{
    const struct follow_names start = {0};
    return accounts_follows_after(node->views, FOLLOWS_OF_USER, 0, &start, stop_at_first, NULL) !=
           0;
}

static int keep_id(void *id, const Weir__Task *task)
{
    *(uint64_t *)id = task->broadcast_id;
    return 0;
}

/* The highest one; 0: there is no such task. */
static uint64_t task_id(enum task_kind kind)
{
    uint64_t id = 0;
    assert_int_equal(tasks_each(node->views, kind, keep_id, &id), 0);
    return id;
}

static void start_mover(void)
{
    ahead_ms += LATER_MS;
    assert_int_equal(follows_mover_new(&api, &api.follows_mover, NULL), 0);
}

static void stop_mover(void)
{
    follows_mover_stop(api.follows_mover);
    RUN_UNTIL(api.n_holds == 0);
    free(api.follows_mover);
}

/* --- The move --- */

static void expect_all_follows(void)
{
    assert_int_equal(count(FOLLOWS_OF_USER, "fan0"), CHANNELS);
    assert_int_equal(count(FOLLOWS_OF_USER, "fan2"), 1);
    for (unsigned i = 0; i < CHANNELS; i++) {
        char channel[16];
        int64_t of_user = 0, of_channel = 0;
        (void)snprintf(channel, sizeof(channel), "channel%u", i);
        assert_int_equal(count(FOLLOWS_OF_CHANNEL, channel), i == 0 ? FANS : 1);
        assert_int_equal(follows_since(node->views, FOLLOWS_OF_USER, "fan0", channel, &of_user), 0);
        assert_int_equal(
            follows_since(node->views, FOLLOWS_OF_CHANNEL, channel, "fan0", &of_channel), 0);
        assert_int_equal(of_user, of_channel);
    }
}

/* Each import gets further than the last. Each drop ends after its claim and one record. */
static void move__survives_the_end_of_its_node_at_any_step(void **state)
{
    (void)state;
    for (unsigned i = 1; i < CHANNELS; i++) {
        follow_earlier(0, i);
    }
    raise_rules();
    for (unsigned n_records = 1; has_earlier(); n_records *= 2) {
        bool drops = task_id(TASK_MOVE_FOLLOWS) > 1;
        unsigned end = fake_log.n_produced + (drops ? 2 : n_records);
        start_mover();
        RUN_UNTIL(fake_log.n_produced >= end || drops != (task_id(TASK_MOVE_FOLLOWS) > 1) ||
                  !has_earlier());
        stop_mover();
        expect_all_follows();
    }
}

/* As if the backup had the request to drop, but not the imports before it. */
static void restore__makes_the_import_run_again(void **state)
{
    Weir__TaskStep drop = WEIR__TASK_STEP__INIT;
    Weir__RestoreState restore = WEIR__RESTORE_STATE__INIT;
    (void)state;
    raise_rules();
    drop.kind = TASK_MOVE_FOLLOWS;
    drop.broadcast_id = 2;
    submit(VIEW_LIFECYCLE, "follows", &drop.base);
    restore.stage = RESTORE_HELD;
    restore.restored_ms = 1000;
    submit(VIEW_ACCOUNTS, RESTORE_STATE_KEY, &restore.base);
    start_mover();
    RUN_UNTIL(task_id(TASK_MOVE_FOLLOWS) > drop.broadcast_id || !has_earlier());
    stop_mover();
    start_mover();
    RUN_UNTIL(!has_earlier());
    stop_mover();
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel0"), FANS);
}

/* --- Deliveries --- */

static void change(const char *channel, bool follow)
{
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    m.channel = message_text(channel);
    m.follow = follow;
    m.account_ms = 1;
    (void)accounts_follow(node->views, "fan0", channel, &m.earlier_ms);
    submit(VIEW_LIFECYCLE, "fan0", &m.base);
}

static void changes_without_their_request__are_delivered(void **state)
{
    (void)state;
    raise_rules();
    assert_int_equal(api_jobs_new(&api, &api.jobs, NULL), 0);
    change("channel0", false);
    for (unsigned i = 1; i <= 70; i++) {
        char channel[16];
        (void)snprintf(channel, sizeof(channel), "channel%u", i);
        change(channel, true);
    }
    RUN_UNTIL(task_id(TASK_DELIVER_FOLLOWS) == 0);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel0"), FANS - 1);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel1"), 1);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel9"), 1);
    api_jobs_stop(api.jobs);
    RUN_UNTIL(api.n_holds == 0);
    free(api.jobs);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(move__survives_the_end_of_its_node_at_any_step),
        TEST(restore__makes_the_import_run_again),
        TEST(changes_without_their_request__are_delivered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
