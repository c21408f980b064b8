/* The fold of tasks that are not about recordings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lifecycle_feed.h"

static struct lifecycle_feed f;

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_RULES_7);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static int64_t claim(void)
{
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_CLAIM, 0), VERDICT_OK);
    return f.next - 1;
}

static int copy_due(void *due_ms, const Weir__Task *task)
{
    *(int64_t *)due_ms = task->due_ms;
    return 0;
}

/* -1: there is no task. */
static int64_t due_ms(void)
{
    int64_t due = -1;
    (void)task_find(f.views, TASK_MAIL, FEED_CHANNEL, FEED_BROADCAST, copy_due, &due);
    return due;
}

static void new_kinds__wait_for_their_level(void **state)
{
    (void)state;
    for (enum task_kind kind = TASK_MAIL; kind < TASK_KINDS; kind++) {
        assert_int_equal(feed_task(&f, kind, TASK_CLAIM, 0), VERDICT_MALFORMED);
    }
    feed_rules(&f, VIEW_RULES_8);
    for (enum task_kind kind = TASK_MAIL; kind < TASK_KINDS; kind++) {
        enum verdict expected = kind < TASK_DELETE_USER ? VERDICT_OK : VERDICT_MALFORMED;
        assert_int_equal(feed_task(&f, kind, TASK_CLAIM, 0), expected);
    }
    feed_rules(&f, VIEW_RULES_9);
    for (enum task_kind kind = TASK_DELETE_USER; kind < TASK_KINDS; kind++) {
        enum verdict expected = kind < TASK_REMIND ? VERDICT_OK : VERDICT_MALFORMED;
        assert_int_equal(feed_task(&f, kind, TASK_CLAIM, 0), expected);
    }
    feed_rules(&f, VIEW_RULES_10);
    for (enum task_kind kind = TASK_REMIND; kind < TASK_KINDS; kind++) {
        enum verdict expected = kind < TASK_DELIVER_FOLLOWS ? VERDICT_OK : VERDICT_MALFORMED;
        assert_int_equal(feed_task(&f, kind, TASK_CLAIM, 0), expected);
    }
    feed_rules(&f, VIEW_RULES_14);
    for (enum task_kind kind = TASK_DELIVER_FOLLOWS; kind < TASK_KINDS; kind++) {
        enum verdict expected = kind < TASK_LADDER ? VERDICT_OK : VERDICT_MALFORMED;
        assert_int_equal(feed_task(&f, kind, TASK_CLAIM, 0), expected);
    }
    assert_int_equal(feed_task(&f, TASK_KINDS, TASK_CLAIM, 0), VERDICT_MALFORMED);
}

static void claim__excludes_others_until_its_lease_ends(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_8);
    int64_t first = claim();
    f.now_ms = due_ms() - 1;
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_CLAIM, 0), VERDICT_FENCED);
    f.now_ms = due_ms();
    int64_t second = claim();
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_PROGRESS, first), VERDICT_FENCED);
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_DONE, first), VERDICT_FENCED);
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_DONE, second), VERDICT_OK);
    assert_int_equal(due_ms(), -1);
}

static void failures__double_the_pause_up_to_a_limit(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_8);
    for (int64_t i = 0, pause_ms = 1000; i < 12; i++) {
        int64_t epoch = claim(), failed_ms = f.now_ms;
        assert_int_equal(feed_task(&f, TASK_MAIL, TASK_FAILED, epoch), VERDICT_OK);
        assert_int_equal(due_ms() - failed_ms, pause_ms);
        f.now_ms = due_ms();
        pause_ms = pause_ms < 512000 ? 2 * pause_ms : pause_ms;
    }
}

static void request__creates_a_task_once(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_8);
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_PROGRESS, 0), VERDICT_FENCED);
    assert_int_equal(due_ms(), -1);
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_REQUEST, 0), VERDICT_OK);
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_REQUEST, 0), VERDICT_EXISTS);
    assert_int_equal(feed_task(&f, TASK_MAIL, TASK_REFUSED, claim()), VERDICT_OK);
    assert_int_equal(due_ms(), -1);
}

static void failures_of_a_source__do_not_double_the_pause(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_14);
    for (unsigned i = 0; i < 12; i++) {
        assert_int_equal(feed_task(&f, TASK_PULL, TASK_CLAIM, 0), VERDICT_OK);
        assert_int_equal(feed_task(&f, TASK_PULL, TASK_FAILED, f.next - 1), VERDICT_OK);
        f.now_ms += 1000;
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(new_kinds__wait_for_their_level),
        TEST(claim__excludes_others_until_its_lease_ends),
        TEST(failures__double_the_pause_up_to_a_limit),
        TEST(request__creates_a_task_once),
        TEST(failures_of_a_source__do_not_double_the_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
