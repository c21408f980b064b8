/* Views that hold only some partitions, with a log in memory. */
#include "feed.h"

#include <string.h>

#include <uv.h>

#include "../run_until.h"
#include "base/env_uv.h"
#include "fake_log.h"
#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

#define TEXT(s) ((char *)(uintptr_t)(s))
#define CHANNEL "demo"

static uv_loop_t loop;
static struct env *env;
static struct views *views;
static struct view_listener listener;
static char dir[64];
static enum view_hold lifecycle_hold;
static struct view_submit *asked; /* of another node */
static unsigned n_skipped;

static enum view_hold hold(void *data, enum view_topic topic, uint32_t partition)
{
    (void)data;
    (void)partition;
    return topic == VIEW_LIFECYCLE ? lifecycle_hold : VIEW_HELD;
}

static int ask_verdict(void *data, struct view_submit *req)
{
    (void)data;
    asked = req;
    return 0;
}

static void divide(enum view_hold to)
{
    static const struct view_division division = {.hold = hold, .ask_verdict = ask_verdict};
    lifecycle_hold = to;
    views_divide(views, &division);
}

static void on_event(void *data, const struct view_event *event)
{
    (void)data;
    (void)event;
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)data;
    (void)topic;
    (void)partition;
    n_skipped++;
}

static void open_views(enum view_hold with)
{
    assert_int_equal(views_open(env, fake_log_client(), dir, &views, NULL), 0);
    listener = (struct view_listener){.event = on_event, .skipped = on_skipped};
    views_listen(views, VIEW_LIFECYCLE, &listener);
    divide(with);
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

static void close_views(void)
{
    bool closed = false;
    views_close(views, on_closed, &closed);
    RUN_UNTIL(closed);
}

struct claim {
    struct view_submit submit;
    bool done;
    int status;
    enum verdict verdict;
};

static void on_claimed(struct view_submit *submit, int status, enum verdict verdict)
{
    struct claim *c = submit->data;
    c->done = true;
    c->status = status;
    c->verdict = verdict;
}

static void claim_begin(struct claim *c)
{
    Weir__SessionClaim body = WEIR__SESSION_CLAIM__INIT;
    body.node = TEXT("n1");
    body.broadcast_id = 0xabc;
    *c = (struct claim){.submit.data = c};
    assert_int_equal(
        views_submit_message(views, VIEW_LIFECYCLE, CHANNEL, &body.base, &c->submit, on_claimed),
        0);
}

/* The channel is live in a partition that is held. */
static int setup(void **state)
{
    struct claim c;
    (void)state;
    asked = NULL;
    n_skipped = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    make_folder(dir);
    fake_log_open(env);
    open_views(VIEW_HELD);
    RUN_UNTIL(views_ready(views));
    claim_begin(&c);
    RUN_UNTIL(c.done);
    assert_non_null(lifecycle_live(views, CHANNEL));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    close_views();
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    remove_folder(dir);
    return 0;
}

static void dropped_partition__has_no_state_and_is_folded_again_later(void **state)
{
    struct view_catch_up catch_up = {0};
    (void)state;
    divide(VIEW_NOT_HELD);
    assert_int_equal(n_skipped, 1);
    assert_null(lifecycle_live(views, CHANNEL));
    assert_int_equal(views_offset(views, VIEW_LIFECYCLE, 0), 0);
    assert_false(views_caught_up(views, VIEW_LIFECYCLE, CHANNEL));
    assert_int_equal(views_catch_up(views, VIEW_LIFECYCLE, CHANNEL, &catch_up, NULL),
                     WEIR_EUNAVAILABLE);
    assert_true(views_ready(views));

    divide(VIEW_HELD_ASIDE);
    assert_true(views_ready(views));
    RUN_UNTIL(views_caught_up(views, VIEW_LIFECYCLE, CHANNEL));
    assert_non_null(lifecycle_live(views, CHANNEL));
}

static void undecided_partition__keeps_its_state_and_the_views_unready(void **state)
{
    (void)state;
    close_views();
    open_views(VIEW_UNDECIDED);
    RUN_UNTIL(views_caught_up(views, VIEW_ACCOUNTS, CHANNEL));
    assert_false(views_ready(views));
    assert_int_equal(views_offset(views, VIEW_LIFECYCLE, 0), 1);
    divide(VIEW_HELD);
    RUN_UNTIL(views_ready(views));
}

static void submit__gets_the_verdict_from_another_node(void **state)
{
    struct claim c;
    (void)state;
    divide(VIEW_NOT_HELD);
    claim_begin(&c);
    RUN_UNTIL(asked != NULL);
    assert_int_equal(asked->offset, 1);
    assert_false(c.done);
    views_submit_decided(asked, 0, VERDICT_FENCED, 7);
    assert_int_equal(c.verdict, VERDICT_FENCED);
    assert_int_equal(c.submit.detail, 7);
    assert_int_equal(views_offset(views, VIEW_LIFECYCLE, 0), 0);
}

static void waiting_submit__moves_to_another_node_when_the_partition_is_dropped(void **state)
{
    struct claim c = {.submit.data = &c};
    (void)state;
    assert_int_equal(views_await(views, VIEW_LIFECYCLE, 0, 1, &c.submit, on_claimed), 0);
    assert_false(c.done);
    divide(VIEW_NOT_HELD);
    assert_ptr_equal(asked, &c.submit);
    assert_int_equal(views_await(views, VIEW_LIFECYCLE, 0, 1, &c.submit, on_claimed),
                     WEIR_EUNAVAILABLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(dropped_partition__has_no_state_and_is_folded_again_later,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(undecided_partition__keeps_its_state_and_the_views_unready,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(submit__gets_the_verdict_from_another_node, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            waiting_submit__moves_to_another_node_when_the_partition_is_dropped, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
