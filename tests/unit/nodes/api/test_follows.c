/* The tasks of follows: the move out of `accounts`, deliveries, checks and forgetting. */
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
static int64_t ahead_ms, era;

__typeof__(follows_era) __wrap_follows_era;
int64_t __wrap_follows_era(const struct views *views, uint32_t partition)
{
    (void)views;
    (void)partition;
    return era;
}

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
    era = 0;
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

static void start_jobs(void)
{
    ahead_ms += LATER_MS;
    assert_int_equal(api_jobs_new(&api, &api.jobs, NULL), 0);
}

static void stop_jobs(void)
{
    api_jobs_stop(api.jobs);
    RUN_UNTIL(api.n_holds == 0);
    free(api.jobs);
}

static int64_t account_ms(const char *name)
{
    struct account_user user;
    assert_int_equal(accounts_user(node->views, name, &user), 0);
    return user.created_ms;
}

static void change(const char *channel, bool follow)
{
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    m.channel = message_text(channel);
    m.follow = follow;
    m.account_ms = account_ms("fan0");
    (void)accounts_follow(node->views, "fan0", channel, &m.earlier_ms);
    submit(VIEW_LIFECYCLE, "fan0", &m.base);
}

static void changes_without_their_request__are_delivered(void **state)
{
    (void)state;
    raise_rules();
    start_jobs();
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
    stop_jobs();
}

/* --- Checks --- */

static void deliver(const char *user, const char *channel, int64_t since_ms, int64_t version)
{
    Weir__FollowerChange m = WEIR__FOLLOWER_CHANGE__INIT;
    m.user = message_text(user);
    m.since_ms = since_ms;
    m.version = version;
    submit(VIEW_LIFECYCLE, channel, &m.base);
}

static void provisional_follow__ends_without_a_decision(void **state)
{
    (void)state;
    raise_rules();
    start_jobs();
    deliver("fan1", "mara", 100, follows_provisional_version(1));
    ahead_ms += LATER_MS;
    RUN_UNTIL(task_id(TASK_CHECK_FOLLOWER) == 0 && task_id(TASK_DELIVER_FOLLOWS) == 0);
    stop_jobs();
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "mara"), 0);
}

/* An import leaves a follow on the user's side only, without a delivery. */
static void import(const char *user, int64_t of_account_ms, char *channel)
{
    Weir__FollowsImport m = WEIR__FOLLOWS_IMPORT__INIT;
    int64_t since_ms = 100;
    m.account_ms = of_account_ms;
    m.names = &channel;
    m.since_ms = &since_ms;
    m.n_names = m.n_since_ms = 1;
    submit(VIEW_LIFECYCLE, user, &m.base);
}

static bool is_swept(void)
{
    struct follows_sweep sweep;
    assert_int_equal(follows_sweep_get(node->views, "follows_0", &sweep), 0);
    return sweep.era == era && sweep.is_done && task_id(TASK_SWEEP_FOLLOWS) == 0;
}

static void sweep_in_next_era(void)
{
    era++;
    start_jobs();
    RUN_UNTIL(is_swept() && task_id(TASK_DELIVER_FOLLOWS) == 0);
    stop_jobs();
}

static void new_era__makes_both_sides_agree(void **state)
{
    char channel[16];
    (void)state;
    raise_rules();
    for (unsigned i = 1; i <= 70; i++) {
        (void)snprintf(channel, sizeof(channel), "channel%u", i);
        import("fan0", account_ms("fan0"), channel);
    }
    import("deleted", 1, channel);
    deliver("deleted", channel, 100, follows_version(1));
    sweep_in_next_era();
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel0"), FANS);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel1"), 1);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel9"), 1);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, channel), 1);
    assert_int_equal(count(FOLLOWS_OF_USER, "deleted"), 0);
    deliver("fan1", "mara", 100, follows_version(1));
    sweep_in_next_era();
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "mara"), 0);
}

/* --- Ended follows --- */

static int count_one(void *n, const char *other, int64_t ended_ms)
{
    (void)other;
    (void)ended_ms;
    ++*(unsigned *)n;
    return 0;
}

static unsigned count_ended(enum follow_side side, const char *owner)
{
    unsigned n = 0;
    assert_int_equal(follows_ended(node->views, side, owner, "", count_one, &n), 0);
    return n;
}

static int is_untried(void *data, const Weir__Task *task)
{
    (void)data;
    return task->failures == 0;
}

static void ended_follows__are_forgotten_once_accounts_has_dropped_them(void **state)
{
    Weir__FollowsDrop drop = WEIR__FOLLOWS_DROP__INIT;
    (void)state;
    raise_rules();
    change("channel0", false);
    for (unsigned i = 0; i <= FOLLOWS_RECORD_MAX; i++) {
        char user[16];
        (void)snprintf(user, sizeof(user), "deleted%u", i);
        deliver(user, "mara", 0, follows_version(1));
    }
    start_jobs();
    RUN_UNTIL(task_id(TASK_DELIVER_FOLLOWS) == 0);
    stop_jobs();
    assert_int_equal(count_ended(FOLLOWS_OF_CHANNEL, "mara"), FOLLOWS_RECORD_MAX + 1);

    ahead_ms += 2 * FOLLOWS_DAY_MS;
    start_jobs();
    RUN_UNTIL(tasks_each(node->views, TASK_FORGET_FOLLOWS, is_untried, NULL) == 0);
    stop_jobs();
    assert_int_equal(count_ended(FOLLOWS_OF_CHANNEL, "mara"), 0);
    assert_int_equal(count(FOLLOWS_OF_CHANNEL, "channel0"), FANS - 1);
    assert_int_equal(count_ended(FOLLOWS_OF_CHANNEL, "channel0"), 1);
    assert_int_equal(count_ended(FOLLOWS_OF_USER, "fan0"), 1);

    drop.user = message_text("fan0");
    submit(VIEW_ACCOUNTS, drop.user, &drop.base);
    start_jobs();
    RUN_UNTIL(task_id(TASK_FORGET_FOLLOWS) == 0);
    stop_jobs();
    assert_int_equal(count_ended(FOLLOWS_OF_CHANNEL, "channel0"), 0);
    assert_int_equal(count_ended(FOLLOWS_OF_USER, "fan0"), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(move__survives_the_end_of_its_node_at_any_step),
        TEST(restore__makes_the_import_run_again),
        TEST(changes_without_their_request__are_delivered),
        TEST(provisional_follow__ends_without_a_decision),
        TEST(new_era__makes_both_sides_agree),
        TEST(ended_follows__are_forgotten_once_accounts_has_dropped_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
