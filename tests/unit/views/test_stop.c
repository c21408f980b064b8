/* Folds that fail, crash or hang, with a log in memory. Crashes happen in child processes. */
#include "feed.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <uv.h>

#include "../run_until.h"
#include "base/env_uv.h"
#include "fake_log.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/lifecycle/lifecycle.h"
#include "views/priv.h"
#include "views/snapshot/priv.h"
#include "views/snapshot/refold.h"

#define EXIT_STOPPED 42

static uv_loop_t loop;
static struct env *env;
static struct views *views;
static char dir[64];
static struct view_submit submits[8];
static unsigned n_submits, n_answers;
static int64_t n_events;
static const char *defect; /* of the fold at offset 1; NULL: none */
static timer_t cpu_timer;

__typeof__(timer_create) __real_timer_create, __wrap_timer_create;
int __wrap_timer_create(clockid_t clock, struct sigevent *event, timer_t *ret_timer)
{
    assert_int_equal(clock, CLOCK_THREAD_CPUTIME_ID); /* waiting must not count */
    assert_int_equal(__real_timer_create(clock, event, ret_timer), 0);
    cpu_timer = *ret_timer;
    return 0;
}

/* Each millisecond counts as a second. It gives up long after it should have been aborted. */
static void spin(void)
{
    const struct itimerspec fast = {.it_value.tv_nsec = 1000000, .it_interval.tv_nsec = 1000000};
    struct itimerspec before;
    assert_int_equal(timer_settime(cpu_timer, 0, &fast, &before), 0);
    assert_int_equal(before.it_interval.tv_sec, 1);
    while (clock() < 60 * CLOCKS_PER_SEC) {
        for (volatile unsigned i = 0; i < 10000000; i++) {}
    }
}

static void pass_cpu_seconds(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        (void)raise(SIGVTALRM);
    }
}

/* The defect strikes after the record has made its changes. */
__typeof__(record_fold) __real_record_fold, __wrap_record_fold;
int __wrap_record_fold(const struct view_ops *ops, void *state, struct fold_txn *txn,
                       struct fold_record *record, struct view_event *event, struct error *err)
{
    int rc = __real_record_fold(ops, state, txn, record, event, err);
    if (defect == NULL || record->offset != 1) {
        return rc;
    }
    if (strcmp(defect, "abort") == 0) {
        abort();
    }
    if (strcmp(defect, "spin") == 0) {
        spin();
    }
    if (strcmp(defect, "refold") == 0 && txn->views != views) {
        abort();
    }
    if (strcmp(defect, "kill") == 0) {
        (void)raise(SIGKILL);
    }
    return strcmp(defect, "fail") == 0 ? error_set(err, WEIR_ECORRUPT, "made to fail") : rc;
}

static int check_unknown_token(void)
{
    struct account_identity identity;
    const uint8_t random[ACCOUNT_RANDOM_SIZE] = {0};
    uint8_t hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX];
    account_token_make("bob", random, token, hash);
    return accounts_by_token(views, token, &identity);
}

static void on_event(void *data, const struct view_event *event)
{
    (void)data;
    assert_int_equal(event->offset, n_events++);
    assert_int_equal(check_unknown_token(), WEIR_EAUTH); /* listeners see revocations */
    if (defect != NULL && strcmp(defect, "listener") == 0 && event->offset == 1) {
        abort();
    }
}

static void open_views(void)
{
    static struct view_listener listener = {.event = on_event};
    n_events = n_submits = n_answers = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    fake_log_open(env);
    assert_int_equal(views_open(env, fake_log_client(), dir, &views, NULL), 0);
    views_listen(views, VIEW_ACCOUNTS, &listener);
    RUN_UNTIL(views_ready(views));
}

static int setup(void **state)
{
    (void)state;
    defect = "fail";
    make_folder(dir);
    open_views();
    return 0;
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

static int teardown(void **state)
{
    bool is_closed = false;
    (void)state;
    RUN_UNTIL(views->in_client == 0);
    views_close(views, on_closed, &is_closed);
    RUN_UNTIL(is_closed);
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    remove_folder(dir);
    return 0;
}

static void on_answer(struct view_submit *req, int status, enum verdict verdict)
{
    (void)req;
    (void)status;
    (void)verdict;
    n_answers++;
}

static int submit(enum view_topic topic, const char *name, const ProtobufCMessage *m)
{
    int rc = views_submit_message(views, topic, name, m, &submits[n_submits], on_answer);
    n_submits += rc == 0;
    return rc;
}

static int create_user(const char *name)
{
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    m.name = m.display_name = message_text(name);
    return submit(VIEW_ACCOUNTS, name, &m.base);
}

static void create_three_users(void)
{
    assert_int_equal(create_user("alice"), 0);
    assert_int_equal(create_user("bob"), 0);
    assert_int_equal(create_user("carol"), 0);
    RUN_UNTIL(n_answers == n_submits);
}

static void failed_fold__stops_at_its_record_and_is_tried_again(void **state)
{
    struct account_user user;
    struct view_catch_up wait = {0};
    const uint64_t resets = views_resets(views, VIEW_CHAT);
    (void)state;
    create_three_users();
    assert_int_equal(views_next_stop(views, NULL)->offset, 1);
    assert_int_equal(accounts_user(views, "alice", &user), 0);
    assert_int_equal(accounts_user(views, "bob", &user), WEIR_ENOTFOUND);
    assert_int_equal(accounts_user(views, "carol", &user), WEIR_ENOTFOUND);
    assert_int_equal(create_user("dave"), WEIR_EUNAVAILABLE);
    assert_int_equal(views_catch_up(views, VIEW_ACCOUNTS, "bob", &wait, NULL), WEIR_EUNAVAILABLE);
    assert_int_equal(check_unknown_token(), WEIR_EUNAVAILABLE);
    assert_false(views_ready(views));
    assert_true(views_running_are_current(views));

    defect = NULL;
    RUN_UNTIL(views_next_stop(views, NULL) == NULL);
    assert_int_equal(n_events, 3);
    assert_int_equal(accounts_user(views, "bob", &user), 0);
    assert_true(views_current(views));
    assert_int_equal(views_resets(views, VIEW_CHAT), resets);
}

static void claim(const char *channel)
{
    Weir__SessionClaim m = WEIR__SESSION_CLAIM__INIT;
    m.node = message_text("n1");
    m.broadcast_id = n_submits + 1;
    assert_int_equal(submit(VIEW_LIFECYCLE, channel, &m.base), 0);
    RUN_UNTIL(n_answers == n_submits);
}

static void failed_fold__leaves_nothing_in_memory_and_repeats_no_version(void **state)
{
    (void)state;
    claim("river");
    const uint64_t version = lifecycle_live(views, "river")->version;
    claim("lake");
    assert_null(lifecycle_live(views, "lake"));
    assert_true(lifecycle_live(views, "river")->version > version);
    assert_false(views_caught_up(views, VIEW_LIFECYCLE, "river"));
    assert_true(views_current(views));
}

static void screen(const char *key, Weir__AccountsRecord__BodyCase body)
{
    struct view_partition *p = view_partition_get(views, VIEW_ACCOUNTS, 0);
    const unsigned tag = (unsigned)body << 3 | 2;
    const uint8_t value[] = {(uint8_t)(tag | 0x80), (uint8_t)(tag >> 7), 0};
    const struct batch_record record = {.offset = {view_screened_end(p)},
                                        .key = (const uint8_t *)key,
                                        .key_len = (int32_t)strlen(key),
                                        .value = value,
                                        .value_len = sizeof(value)};
    withheld_screen(p, &record, 1);
}

static void stopped_accounts__withhold_what_unfolded_records_may_hide(void **state)
{
    (void)state;
    create_three_users();
    screen("river", WEIR__ACCOUNTS_RECORD__BODY_SUSPENSION);
    for (unsigned i = 0; i < 300; i++) {
        char name[NAME_LEN_MAX + 1];
        (void)snprintf(name, sizeof(name), "boat%u", i);
        screen(name, WEIR__ACCOUNTS_RECORD__BODY_STREAM_KEY_SET);
        assert_non_null(views_withhold(views, name));
    }
    screen("lake", WEIR__ACCOUNTS_RECORD__BODY_TOKEN_ISSUE);
    assert_non_null(views_withhold(views, "river"));
    assert_false(views_withhold_relays(views));
    screen("*", WEIR__ACCOUNTS_RECORD__BODY_RELAY_REVOKE);
    assert_true(views_withhold_relays(views));
    assert_null(views_withhold(views, "lake"));
    screen("*", WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_SET);
    assert_non_null(views_withhold(views, "lake"));
}

/* --- Crashes --- */

/* Two batches with the same offsets, two at one offset, a long load, and then other work. */
static void fold_slowly(void)
{
    static const int64_t batch_sizes[] = {3, 3, 1, 1};
    for (unsigned i = 0; i < 4; i++) {
        struct crash_site site = {&views->crashes, VIEW_CHAT, i, .offset = 0};
        (void)crash_site_set(&site);
        for (; site.offset < batch_sizes[i]; site.offset++) {
            pass_cpu_seconds(20);
        }
        (void)crash_site_set(NULL);
    }
    (void)crash_site_set(&(struct crash_site){&views->crashes, .is_load = true});
    pass_cpu_seconds(100);
    (void)crash_site_set(NULL);
    pass_cpu_seconds(100);
}

__typeof__(weir_consumer_resume) __wrap_weir_consumer_resume;
void __wrap_weir_consumer_resume(struct weir_consumer *c)
{
    (void)c;
}

static void on_refolded(void *data, struct views *folded, const struct view_event *event)
{
    (void)data;
    (void)folded;
    assert_int_equal(event->offset, 0);
}

static bool on_progress(void *data, int64_t next)
{
    (void)data;
    (void)next;
    return true;
}

static int refold_two_users(void)
{
    static struct snapshots no_snapshots;
    struct view_partition *p = view_partition_get(views, VIEW_ACCOUNTS, 0);
    struct refold *refold = NULL;
    struct error err = {0};
    char path[sizeof(dir) + 8];
    (void)snprintf(path, sizeof(path), "%s/refold", dir);
    const struct refold_options options = {
        .topic = VIEW_ACCOUNTS, .dir = path, .event = on_refolded, .progress = on_progress};
    assert_int_equal(create_user("alice"), 0);
    assert_int_equal(create_user("bob"), 0);
    RUN_UNTIL(n_answers == n_submits);
    assert_null(views_next_stop(views, NULL));

    consume_stop_partition(p); /* the fake log allows one consumer */
    p->loading = true;
    views->snapshots = &no_snapshots;
    assert_int_equal(refold_start(views, &options, &refold, NULL), 0);
    views->snapshots = NULL;
    RUN_UNTIL(refold_resume(refold, &err) != 0);
    refold_free(refold);
    return strstr(err.text, "accounts/0 at offset 1: the node has crashed") != NULL ? EXIT_STOPPED
                                                                                    : 0;
}

/* It flushes nothing, so each process folds the same three records. */
static void run_as_child(const char *version)
{
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    crash_marks_install(version);
    open_views();
    if (strcmp(defect, "refold") == 0) {
        _exit(refold_two_users());
    }
    if (strcmp(defect, "slow") == 0) {
        fold_slowly();
    }
    create_three_users();
    const struct view_stop *stop = views_next_stop(views, NULL);
    _exit(stop != NULL && stop->offset == 1 && n_events == 1 ? EXIT_STOPPED : 0);
}

/* The signal that has ended it, or its exit code. */
static int run_child(const char *version, const char *its_defect)
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        (void)execl("/proc/self/exe", "child", dir, version, its_defect, NULL);
        _exit(1);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status);
}

static void two_crashes__stop_the_partition_until_another_version_runs(void **state)
{
    (void)state;
    make_folder(dir);
    assert_int_equal(run_child("1", "kill"), SIGKILL);
    assert_int_equal(run_child("1", "kill"), SIGKILL);
    assert_int_equal(run_child("1", "abort"), SIGABRT);
    assert_int_equal(run_child("1", "listener"), SIGABRT);
    assert_int_equal(run_child("1", "abort"), EXIT_STOPPED);
    assert_int_equal(run_child("2", "none"), 0);
    remove_folder(dir);
}

static void endless_fold__counts_as_a_crash_but_slow_ones_do_not(void **state)
{
    (void)state;
    make_folder(dir);
    assert_int_equal(run_child("1", "slow"), 0);
    assert_int_equal(run_child("1", "spin"), SIGABRT);
    assert_int_equal(run_child("1", "spin"), SIGABRT);
    assert_int_equal(run_child("1", "spin"), EXIT_STOPPED);
    remove_folder(dir);
}

static void two_crashes_of_a_refold__stop_only_the_refold(void **state)
{
    (void)state;
    make_folder(dir);
    assert_int_equal(run_child("1", "refold"), SIGABRT);
    assert_int_equal(run_child("1", "refold"), SIGABRT);
    assert_int_equal(run_child("1", "refold"), EXIT_STOPPED);
    remove_folder(dir);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(failed_fold__stops_at_its_record_and_is_tried_again),
        TEST(failed_fold__leaves_nothing_in_memory_and_repeats_no_version),
        TEST(stopped_accounts__withhold_what_unfolded_records_may_hide),
        cmocka_unit_test(two_crashes__stop_the_partition_until_another_version_runs),
        cmocka_unit_test(endless_fold__counts_as_a_crash_but_slow_ones_do_not),
        cmocka_unit_test(two_crashes_of_a_refold__stop_only_the_refold),
    };
    if (argc == 4) {
        (void)snprintf(dir, sizeof(dir), "%s", argv[1]);
        defect = argv[3];
        run_as_child(argv[2]);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
