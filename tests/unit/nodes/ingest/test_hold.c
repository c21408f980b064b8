/* How long an ended broadcast keeps its encoder out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "nodes/services/encoders/hold_watch.h"
#include "nodes/site/hold.h"
#include "views/accounts/private.h"
#include "views/accounts/private_complete.h"
#include "virtual_env.h"

#define MINUTE_MS INT64_C(60000)

static struct {
    struct virtual_env env;
    struct node node;
    struct account_channel channel;
    struct hold hold;
    struct setting_value stored, attempts;
    int64_t available_since_ms;
    unsigned records;
    bool is_caught_up; /* the partitions of the hold; others never are */
    bool is_incomplete;
    uint32_t own_level, lowest_level;
} w;

__typeof__(channel_setting_get) __wrap_channel_setting_get;
void __wrap_channel_setting_get(const struct node *node, const struct channel_setting *setting,
                                const char *channel, struct setting_value *ret_value)
{
    (void)node;
    (void)channel;
    *ret_value = setting == &hold_setting ? w.stored : w.attempts;
}

__typeof__(channel_setting_store) __wrap_channel_setting_store;
void __wrap_channel_setting_store(const struct node *node, const struct channel_setting *setting,
                                  const char *channel, const struct setting_value *value)
{
    (void)node;
    (void)channel;
    assert_ptr_equal(setting, &hold_attempts_setting);
    w.attempts = *value;
    w.records++;
}

__typeof__(views_ready) __wrap_views_ready;
bool __wrap_views_ready(const struct views *views)
{
    (void)views;
    return false;
}

__typeof__(views_caught_up) __wrap_views_caught_up;
bool __wrap_views_caught_up(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return w.is_caught_up;
}

__typeof__(views_support) __wrap_views_support;
bool __wrap_views_support(const struct views *views, enum view_topic topic, const char *key,
                          uint32_t level)
{
    (void)views;
    (void)topic;
    (void)key;
    return w.own_level >= level;
}

__typeof__(private_at_level) __wrap_private_at_level;
bool __wrap_private_at_level(const struct views *views, uint32_t level)
{
    (void)views;
    return w.lowest_level >= level;
}

__typeof__(private_is_complete) __wrap_private_is_complete;
bool __wrap_private_is_complete(const struct views *views)
{
    (void)views;
    return !w.is_incomplete;
}

static void end_broadcast(bool by_staff)
{
    w.hold = (struct hold){.broadcast = w.hold.broadcast + 1,
                           .key_id = hold_key_id(&w.channel),
                           .ended_ms = env_wall_ms(w.node.env),
                           .by_staff = by_staff};
    hold_encode(&w.hold, &w.stored);
}

static bool is_refused_after(int64_t pause_ms)
{
    struct hold hold;
    virtual_env_run(&w.env, (uint64_t)pause_ms * 1000);
    assert_true(hold_get(&w.node, "alice", &hold));
    return hold_attempt(&w.node, &hold, &w.channel, w.available_since_ms);
}

static void restart_after(int64_t pause_ms)
{
    virtual_env_run(&w.env, (uint64_t)pause_ms * 1000);
    w.available_since_ms = env_wall_ms(w.node.env);
}

static int setup(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    virtual_env_init(&w.env);
    w.node.env = &w.env.base;
    end_broadcast(false);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    virtual_env_close(&w.env);
    return 0;
}

static void hold__outlasts_growing_pauses(void **state)
{
    (void)state;
    for (int64_t first_ms = 1000; first_ms <= 30000; first_ms += 1000) {
        for (int64_t percent = 150; percent <= 200; percent += 25) {
            int64_t pause_ms = first_ms;
            end_broadcast(false);
            for (int i = 0; i < 25; i++) {
                assert_true(is_refused_after(pause_ms));
                pause_ms = MIN(pause_ms * percent / 100, 15 * MINUTE_MS);
            }
            assert_true(is_refused_after(2 * pause_ms)); /* one attempt is lost */
            assert_false(is_refused_after(35 * MINUTE_MS));
        }
    }
}

static void hold__ends_a_minute_after_frequent_attempts(void **state)
{
    (void)state;
    for (int i = 0; i < 1000; i++) {
        assert_true(is_refused_after(500));
    }
    assert_int_equal(w.records, 100);
    assert_false(is_refused_after(MINUTE_MS));
}

static void hold__outlasts_an_outage(void **state)
{
    (void)state;
    restart_after(10 * MINUTE_MS);
    assert_true(is_refused_after(5 * MINUTE_MS));
    restart_after(60 * MINUTE_MS);
    assert_false(is_refused_after(1000));
}

static void hold__does_not_return_during_the_next_broadcast(void **state)
{
    (void)state;
    assert_false(is_refused_after(MINUTE_MS));
    restart_after(MINUTE_MS);
    assert_false(is_refused_after(1000));
}

static void lapsed_hold__does_not_return_with_a_restart(void **state)
{
    (void)state;
    struct hold_watch watch = {.node = &w.node};
    hold_watch_add(&watch, "alice");
    assert_true(is_refused_after(MINUTE_MS / 2));
    assert_true(is_refused_after(3 * MINUTE_MS / 2));
    restart_after(7 * MINUTE_MS);
    assert_int_equal(watch.channels.n, 0);
    assert_false(is_refused_after(1000));
}

static void hold__does_not_lapse_at_a_node_that_is_cut_off(void **state)
{
    (void)state;
    struct hold_watch watch = {.node = &w.node};
    hold_watch_add(&watch, "alice");
    for (int second = 0; second < 300; second++) {
        restart_after(1000);
        watch.available_since_ms = w.available_since_ms;
    }
    assert_true(is_refused_after(2 * MINUTE_MS));
    hold_watch_close(&watch);
}

static void hold__ends_when_it_is_lifted(void **state)
{
    (void)state;
    assert_true(is_refused_after(6000));
    w.hold.is_lifted = true;
    hold_encode(&w.hold, &w.stored);
    assert_false(is_refused_after(0));
}

static void new_key__ends_a_hold_but_not_the_minute_of_the_staff(void **state)
{
    (void)state;
    w.channel.key_hash[0]++;
    assert_false(is_refused_after(0));
    end_broadcast(true);
    w.channel.key_hash[0]++;
    assert_true(is_refused_after(59000));
    assert_false(is_refused_after(1000));
}

static void version_1__is_read_and_written_and_nothing_shorter(void **state)
{
    (void)state;
    struct hold hold;
    struct setting_value written;
    w.stored = (struct setting_value){.text = "1 f000000000000001 1000 abc 1 0 "};
    w.attempts = (struct setting_value){.text = "1 f000000000000001 3000 2000 1 "};
    assert_true(hold_get(&w.node, "alice", &hold));
    assert_true(hold.ended_ms == 0x1000 && hold.key_id == 0xabc && hold.by_staff);
    assert_true(hold.tried_ms == 0x3000 && hold.longest_pause_ms == 0x2000 && hold.is_expired);
    hold_encode(&hold, &written);
    assert_string_equal(written.text, w.stored.text);
    for (size_t n = strlen(written.text); n-- > 0;) {
        w.stored.text[n] = '\0';
        assert_false(hold_get(&w.node, "alice", &hold));
    }
    w.stored = (struct setting_value){.text = "2 1 1000 abc 1 0 "};
    assert_false(hold_get(&w.node, "alice", &hold));
}

static void starting_node__waits_only_for_a_hold_that_can_exist(void **state)
{
    (void)state;
    w.own_level = w.lowest_level = VIEW_RULES_9;
    assert_false(hold_is_known(&w.node, "alice"));
    w.is_caught_up = true;
    assert_true(hold_is_known(&w.node, "alice"));
    w.own_level = VIEW_RULES_10;
    assert_false(hold_is_known(&w.node, "alice"));
    w.lowest_level = VIEW_RULES_10;
    assert_true(hold_is_known(&w.node, "alice"));
}

static void restart__holds_for_only_one_pause(void **state)
{
    (void)state;
    restart_after(30 * MINUTE_MS);
    assert_false(is_refused_after(30 * MINUTE_MS));
    end_broadcast(false);
    restart_after(3 * MINUTE_MS);
    assert_false(is_refused_after(4 * MINUTE_MS));
    end_broadcast(false);
    restart_after(30 * MINUTE_MS);
    assert_true(is_refused_after(15 * MINUTE_MS));
}

static void hold__is_missing_only_for_a_recent_later_end(void **state)
{
    (void)state;
    int64_t at_ms = w.hold.ended_ms;
    assert_false(hold_is_missing(&w.node, "alice", w.hold.broadcast, at_ms + 1));
    assert_false(hold_is_missing(&w.node, "alice", 7, at_ms - 1));
    assert_true(hold_is_missing(&w.node, "alice", 7, at_ms + 1));
    w.stored.text[0] = '\0';
    assert_true(hold_is_missing(&w.node, "alice", 7, at_ms));
    assert_false(hold_is_missing(&w.node, "alice", 7, at_ms - 35 * MINUTE_MS));
}

static void hold__is_unknown_in_an_incomplete_view(void **state)
{
    (void)state;
    w.is_caught_up = true;
    assert_true(hold_is_known(&w.node, "alice"));
    w.is_incomplete = true;
    assert_false(hold_is_known(&w.node, "alice"));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(hold__outlasts_growing_pauses),
        TEST(hold__ends_a_minute_after_frequent_attempts),
        TEST(hold__outlasts_an_outage),
        TEST(hold__does_not_return_during_the_next_broadcast),
        TEST(lapsed_hold__does_not_return_with_a_restart),
        TEST(hold__does_not_lapse_at_a_node_that_is_cut_off),
        TEST(hold__ends_when_it_is_lifted),
        TEST(new_key__ends_a_hold_but_not_the_minute_of_the_staff),
        TEST(version_1__is_read_and_written_and_nothing_shorter),
        TEST(starting_node__waits_only_for_a_hold_that_can_exist),
        TEST(restart__holds_for_only_one_pause),
        TEST(hold__is_missing_only_for_a_recent_later_end),
        cmocka_unit_test_setup_teardown(hold__is_unknown_in_an_incomplete_view, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
