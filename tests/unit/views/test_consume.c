/* The views with a log in memory: topics created late, a failing store, offsets out of range,
 * closing at any time. */
#include "feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "../run_until.h"
#include "base/env_uv.h"
#include "fake_log.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/accounts/private.h"
#include "views/accounts/private_complete.h"
#include "views/priv.h"
#include "views/start/lag.h"
#include "views/store.h"

#define TEXT(s) ((char *)(uintptr_t)(s))

static uv_loop_t loop;
static struct env *env;
static struct views *views;
static struct view_listener listener;
static char dir[64];
static int64_t n_events; /* events of accounts records, each once and in order */
static bool done;
static int fail_writes; /* number of the store's next writes that fail */
static bool fail_after; /* they fail after writing */

int __real_view_store_write(struct view_store *s, struct error *err);
int __wrap_view_store_write(struct view_store *s, struct error *err);
int __wrap_view_store_write(struct view_store *s, struct error *err)
{
    int rc = fail_writes == 0 || fail_after ? __real_view_store_write(s, err) : 0;
    if (fail_writes > 0) {
        fail_writes--;
        return error_set(err, WEIR_EIO, "views: write: made to fail");
    }
    return rc;
}

static void on_event(void *data, const struct view_event *event)
{
    (void)data;
    assert_int_equal(event->offset, n_events);
    n_events++;
}

static void open_views(void)
{
    struct error err;
    if (views_open(env, fake_log_client(), dir, &views, &err) != 0) {
        fail_msg("%s", err.text);
    }
    listener.event = on_event;
    views_listen(views, VIEW_ACCOUNTS, &listener);
}

static void on_done(void *data)
{
    *(bool *)data = true;
}

static void close_views(void)
{
    done = false;
    views_close(views, on_done, &done);
    RUN_UNTIL(done);
}

static int setup(void **state)
{
    (void)state;
    n_events = 0;
    fail_writes = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    make_folder(dir);
    fake_log_open(env);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    remove_folder(dir);
    return 0;
}

struct made {
    struct view_submit submit;
    bool done;
    int status;
    enum verdict verdict;
};

static void on_made(struct view_submit *submit, int status, enum verdict verdict)
{
    struct made *m = submit->data;
    m->done = true;
    m->status = status;
    m->verdict = verdict;
}

static void make_user(struct made *m, const char *name)
{
    Weir__UserCreate u = WEIR__USER_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct bytes b;
    u.name = u.display_name = TEXT(name);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    r.user_create = &u;
    bytes_init(&b, 1024);
    message_pack(&b, &r.base);
    memset(m, 0, sizeof(*m));
    m->submit.data = m;
    assert_int_equal(views_submit(views, VIEW_ACCOUNTS, name, b.data, b.len, &m->submit, on_made),
                     0);
    bytes_close(&b);
}

static void submit__returns_the_verdict_of_its_own_record(void **state)
{
    struct made a, b;
    (void)state;
    open_views();
    make_user(&a, "alice");
    make_user(&b, "alice");
    RUN_UNTIL(a.done && b.done);
    assert_int_equal(a.status, 0);
    assert_int_equal(a.verdict, VERDICT_OK);
    assert_int_equal(a.submit.offset, 0);
    assert_int_equal(b.verdict, VERDICT_EXISTS);
    assert_int_equal(b.submit.offset, 1);
    close_views();
}

static void topics__that_are_created_late_are_requested_again(void **state)
{
    struct account_user u;
    (void)state;
    fake_log.no_topics = true;
    open_views();
    RUN_UNTIL(views_offset(views, VIEW_ACCOUNTS, 0) == 0 && fake_log.n_consumers == 0);
    assert_int_equal(accounts_user(views, "alice", &u), WEIR_EUNAVAILABLE);
    assert_false(views_ready(views));
    fake_log.no_topics = false;
    RUN_UNTIL(views_ready(views));
    assert_int_equal(accounts_user(views, "alice", &u), WEIR_ENOTFOUND);
    close_views();
}

static void fail_once(bool after)
{
    struct made m;
    struct account_user u;
    open_views();
    RUN_UNTIL(views_ready(views));
    make_user(&m, "alice");
    RUN_UNTIL(m.done);
    fail_writes = 1;
    fail_after = after;
    make_user(&m, "bob");
    RUN_UNTIL(m.done);
    assert_int_equal(m.status, 0);
    assert_int_equal(m.verdict, VERDICT_OK);
    make_user(&m, "carol");
    RUN_UNTIL(m.done);
    assert_int_equal(n_events, 3);
    assert_int_equal(accounts_user(views, "alice", &u), 0);
    assert_int_equal(accounts_user(views, "bob", &u), 0);
    close_views();
}

static void store__that_fails_is_reopened_and_repeats_no_event(void **state)
{
    (void)state;
    fail_once(false);
}

static void store__that_fails_after_writing_loses_no_event(void **state)
{
    (void)state;
    fail_once(true);
}

static void offset_out_of_range__is_retried(void **state)
{
    struct made m;
    (void)state;
    open_views();
    make_user(&m, "alice");
    RUN_UNTIL(m.done);
    close_views();
    fake_log.range = true;
    unsigned before = fake_log.n_consumers;
    open_views();
    assert_int_equal(views_offset(views, VIEW_ACCOUNTS, 0), 1);
    RUN_UNTIL(fake_log.n_consumers >= before + 6); /* some were restarted */
    assert_int_equal(views_offset(views, VIEW_ACCOUNTS, 0), 1);
    fake_log.range = false;
    make_user(&m, "bob");
    RUN_UNTIL(m.done);
    assert_int_equal(m.verdict, VERDICT_OK);
    assert_int_equal(n_events, 2);
    close_views();
}

static void lost_records__stop_the_fold_until_a_replica_has_them(void **state)
{
    struct made m;
    (void)state;
    open_views();
    make_user(&m, "alice");
    RUN_UNTIL(m.done);
    close_views();
    fake_log.is_lost = true;
    open_views();
    RUN_UNTIL(views_running_are_ready(views));
    assert_non_null(strstr(views_stop_of(views, VIEW_ACCOUNTS, 0)->text, "lost records"));
    assert_int_equal(views_offset(views, VIEW_ACCOUNTS, 0), 1);
    fake_log.is_lost = false;
    RUN_UNTIL(views_next_stop(views, NULL) == NULL);
    close_views();
}

static void close__answers_waiting_requests(void **state)
{
    struct made waiting, folded;
    (void)state;
    open_views();
    RUN_UNTIL(views_ready(views));
    make_user(&folded, "alice");
    RUN_UNTIL(folded.done);
    fake_log.hold_records = true;
    make_user(&waiting, "bob");
    RUN_UNTIL(fake_log.n_produced == 2);
    (void)uv_run(&loop, UV_RUN_ONCE);
    (void)uv_run(&loop, UV_RUN_ONCE);
    close_views();
    RUN_UNTIL(waiting.done);
    assert_int_not_equal(waiting.status, 0);
}

static void close__does_not_wait_for_requests_at_the_client(void **state)
{
    struct made m;
    (void)state;
    open_views();
    RUN_UNTIL(views_ready(views));
    fake_log.hold_acks = true;
    make_user(&m, "alice");
    RUN_UNTIL(fake_log.n_produced == 1);
    close_views();
    assert_false(m.done);
    fake_log.produce_status = WEIR_ECLOSED; /* like weir_client_free */
    fake_log_release();
    RUN_UNTIL(m.done);
    assert_int_equal(m.status, WEIR_ECLOSED);
}

struct caught_up {
    struct view_catch_up req;
    bool done;
    int status;
};

static void on_caught_up(struct view_catch_up *req, int status)
{
    struct caught_up *c = req->data;
    c->done = true;
    c->status = status;
}

static void catch_up(struct caught_up *c, const char *user)
{
    *c = (struct caught_up){.req.data = c};
    assert_int_equal(views_catch_up(views, VIEW_ACCOUNTS, user, &c->req, on_caught_up), 0);
}

static void catch_up__waits_for_what_was_acknowledged(void **state)
{
    struct made alice, bob;
    struct caught_up before, after;
    struct account_user u;
    (void)state;
    open_views();
    RUN_UNTIL(views_ready(views));
    make_user(&alice, "alice");
    RUN_UNTIL(alice.done);
    fake_log.hold_records = true;
    catch_up(&before, "alice");
    RUN_UNTIL(before.done);
    assert_int_equal(before.status, 0);
    make_user(&bob, "bob");
    catch_up(&after, "bob");
    for (unsigned i = 0; i < 4; i++) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    assert_false(after.done);
    assert_int_equal(accounts_user(views, "bob", &u), WEIR_ENOTFOUND);
    fake_log_release();
    RUN_UNTIL(after.done && bob.done);
    assert_int_equal(after.status, 0);
    assert_int_equal(accounts_user(views, "bob", &u), 0);
    close_views();
}

static void catch_up__ends_without_a_leader(void **state)
{
    struct caught_up refused, late, closed;
    (void)state;
    open_views();
    RUN_UNTIL(views_ready(views));
    fake_log.n_offsets = 0;
    fake_log.offsets_status = WEIR_ETIMEOUT;
    catch_up(&refused, "alice");
    RUN_UNTIL(refused.done);
    assert_int_equal(refused.status, WEIR_ETIMEOUT);
    fake_log.hold_offsets = true;
    catch_up(&late, "alice");
    RUN_UNTIL(late.done);
    assert_int_equal(late.status, WEIR_ETIMEOUT);
    catch_up(&closed, "alice");
    close_views();
    assert_true(closed.done);
    assert_int_equal(closed.status, WEIR_ECLOSED);
    fake_log_release(); /* the client answers what it still held */
    RUN_UNTIL(fake_log.n_offsets == 3);
}

static void start__lags_until_the_first_end_unless_the_log_is_silent(void **state)
{
    struct made alice;
    (void)state;
    fake_log.hold_records = true;
    open_views();
    assert_true(views_lag_since_start(views, VIEW_ACCOUNTS, "alice"));
    fake_log_release();
    make_user(&alice, "alice");
    RUN_UNTIL(alice.done && views_ready(views));
    assert_false(views_lag_since_start(views, VIEW_ACCOUNTS, "alice"));

    struct view_partition *p = view_partition_get(views, VIEW_ACCOUNTS, 0);
    views->ticks += 60000000 / VIEW_TICK_US;
    p->target = p->next + 1;
    assert_true(views_lag_since_start(views, VIEW_ACCOUNTS, "alice"));
    view_forget_target(p);
    assert_false(views_lag_since_start(views, VIEW_ACCOUNTS, "alice"));
    close_views();
}

static void lifecycle__is_not_caught_up_before_its_leader_answers(void **state)
{
    (void)state;
    fake_log.offsets_status = WEIR_ETIMEOUT;
    open_views();
    RUN_UNTIL(views_caught_up(views, VIEW_CHAT, "demo") && fake_log.n_offsets > 1);
    assert_false(views_caught_up(views, VIEW_LIFECYCLE, "demo"));
    fake_log.offsets_status = 0;
    RUN_UNTIL(views_caught_up(views, VIEW_LIFECYCLE, "demo"));
    close_views();
}

static void expect_complete(bool is_complete)
{
    Weir__PrivateRecord *record = NULL;
    struct private_place place = {0};
    const int walked = is_complete ? 0 : WEIR_EUNAVAILABLE;
    assert_int_equal(private_is_complete(views), is_complete);
    assert_int_equal(private_get(views, PRIVATE_BODY(EMAIL), "ann", &record),
                     is_complete ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE);
    assert_int_equal(private_each(views, PRIVATE_BODY(EMAIL), NULL, NULL), walked);
    assert_int_equal(private_slice(views, PRIVATE_BODY(EMAIL), &place, 1, NULL, NULL), walked);
}

static void restart_without_leader(void)
{
    const uint32_t ticks = views->ticks;
    RUN_UNTIL(views->ticks > ticks);
    close_views();
    fake_log.offsets_status = WEIR_ETIMEOUT;
    open_views();
    RUN_UNTIL(views_caught_up(views, VIEW_CHAT, "") && views_offset(views, VIEW_PRIVATE, 0) == 1);
}

static void private__of_another_version_is_unreadable_until_its_leaders_end(void **state)
{
    static const uint8_t key[] = {VIEW_STORE_META, 't', 'o', 'p', 'i', 'c', VIEW_PRIVATE};
    static const uint8_t version_4[] = {4, 0, 0, 0, 1, 0, 0, 0};
    (void)state;
    fake_log_rules("private", VIEW_RULES_NEWEST);
    open_views();
    expect_complete(false);
    RUN_UNTIL(views_ready(views));
    restart_without_leader();
    expect_complete(true);

    view_store_put(views->store, key, sizeof(key), version_4, sizeof(version_4));
    assert_int_equal(view_store_write(views->store, NULL), 0);
    for (unsigned i = 0; i < 2; i++) { /* the second start finds the present version */
        restart_without_leader();
        expect_complete(false);
    }
    fake_log.offsets_status = 0;
    RUN_UNTIL(views_ready(views));
    expect_complete(true);
    close_views();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(submit__returns_the_verdict_of_its_own_record, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(topics__that_are_created_late_are_requested_again, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(store__that_fails_is_reopened_and_repeats_no_event, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(store__that_fails_after_writing_loses_no_event, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(offset_out_of_range__is_retried, setup, teardown),
        cmocka_unit_test_setup_teardown(lost_records__stop_the_fold_until_a_replica_has_them, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(close__answers_waiting_requests, setup, teardown),
        cmocka_unit_test_setup_teardown(close__does_not_wait_for_requests_at_the_client, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(catch_up__waits_for_what_was_acknowledged, setup, teardown),
        cmocka_unit_test_setup_teardown(catch_up__ends_without_a_leader, setup, teardown),
        cmocka_unit_test_setup_teardown(start__lags_until_the_first_end_unless_the_log_is_silent,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(lifecycle__is_not_caught_up_before_its_leader_answers,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            private__of_another_version_is_unreadable_until_its_leaders_end, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
