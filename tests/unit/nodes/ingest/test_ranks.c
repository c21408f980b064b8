/* Sessions of pulled sources and reruns: their order, their pause, and their end. */
#include "nodes/ingest/session_priv.h"
#include "session_world.h"

#define DAY_MS INT64_C(86400000)

static void publishes(enum rank rank)
{
    session_publish_trusted(w.session, "alice", rank);
    session_handled(w.session, NULL);
}

static void takes_its_turn(void)
{
    w.channel.session_epoch = EPOCH;
    w.turn = true;
    runs(1, false);
    fold_claim();
    w.turn = false;
    assert_true(session_is_live(w.session, "alice"));
}

static void expect_pause(void)
{
    assert_string_equal(w.text, HOLD_PAUSE_TEXT);
    assert_string_equal(w.refusal, HOLD_PAUSE_TEXT);
    expect_close();
}

/* Every other way to end a hold has happened since. */
static void ended_a_day_ago(void)
{
    int64_t ended_ms = env_wall_ms(w.node.env) - DAY_MS;
    w.session->publisher->configured_ms = ended_ms - 1;
    w.hold = (struct hold){.broadcast = 1, .key_id = 7, .ended_ms = ended_ms, .is_expired = true};
    w.last = (struct lifecycle_broadcast){.id = 2, .reason = "timeout", .ended_ms = ended_ms + 1};
}

static void ranks__take_the_channel_only_from_lower_ones(void **state)
{
    const enum rank order[] = {RANK_PLACEHOLDER, RANK_PULL, RANK_RERUN, RANK_BACKUP, RANK_PRIMARY};
    const struct standby standby = {.epoch = EPOCH, .holder = HOLDER_SENDS};
    (void)state;
    for (unsigned holder = 0; holder < 5; holder++) {
        rank_label(order[holder], "[pull] x", w.channel.encoder, sizeof(w.channel.encoder));
        for (unsigned i = 0; i < 5; i++) {
            assert_int_equal(standby_is_due(&standby, &w.node, &w.channel, order[i]), i > holder);
        }
    }
}

static void pull__yields_and_resumes_after_the_other_broadcast(void **state)
{
    (void)state;
    publishes(RANK_PULL);
    takes_its_turn();
    broadcast_ends("unpublished");
    runs(30, false);
    assert_true(w.aborted == 0 && w.claims == 1);
    takes_its_turn();
}

static void encoder__leaves_its_stream_to_the_highest_that_waits(void **state)
{
    (void)state;
    goes_live();
    assert_true(session_on_standby(w.session, "alice", RANK_RERUN, false));
    session_unpublish(w.session);
    session_handled(w.session, NULL);
    w.feed.finished(w.feed.data);
    assert_true(session_on_standby(w.session, "alice", RANK_PULL, false));
    assert_false(session_on_standby(w.session, "alice", RANK_RERUN, false));
    assert_int_equal(w.ends, 0);
    virtual_env_run(&w.env, 2 * SECOND_US); /* neither asks again */
    assert_int_equal(w.ends, 1);
}

static void rerun__is_paused_when_a_person_ends_the_broadcast(void **state)
{
    (void)state;
    publishes(RANK_RERUN);
    broadcast_ends(LIFECYCLE_REASON_OPERATOR);
    expect_pause();
}

static void pause__begins_before_the_hold_is_stored(void **state)
{
    (void)state;
    w.last = (struct lifecycle_broadcast){
        .id = 1, .reason = "operator", .ended_ms = env_wall_ms(w.node.env)};
    publishes(RANK_PULL);
    expect_pause();
}

static void pause__outlasts_slow_attempts_a_new_key_and_another_broadcast(void **state)
{
    (void)state;
    ended_a_day_ago();
    publishes(RANK_PULL);
    expect_pause();
}

static void pause__stops_a_waiting_session_that_has_missed_the_end(void **state)
{
    (void)state;
    publishes(RANK_RERUN);
    ended_a_day_ago();
    w.turn = true;
    runs(1, false);
    assert_int_equal(w.claims, 0);
    expect_pause();
}

static void pause__ends_when_streaming_is_allowed(void **state)
{
    (void)state;
    ended_a_day_ago();
    w.hold.is_lifted = true;
    publishes(RANK_RERUN);
    takes_its_turn();
}

static void pause__spares_what_is_set_up_later_unless_the_staff_has_just_acted(void **state)
{
    (void)state;
    ended_a_day_ago();
    w.hold.by_staff = true;
    w.session->publisher->configured_ms = w.hold.ended_ms + 1;
    publishes(RANK_PULL);
    takes_its_turn();
    assert_true(hold_pauses(&w.hold, w.hold.ended_ms + 1, w.hold.ended_ms + HOLD_MS_MIN - 1));
}

static void trusted_session__outlasts_a_new_key_but_no_suspension(void **state)
{
    (void)state;
    publishes(RANK_PULL);
    takes_its_turn();
    w.key_status = WEIR_EAUTH;
    session_on_key(w.session, "alice");
    assert_int_equal(w.aborted, 0);
    w.is_suspended = true;
    session_on_key(w.session, NULL);
    assert_non_null(strstr(w.text, "suspended"));
    expect_close();
}

static void trusted_session__ends_with_its_channel(void **state)
{
    (void)state;
    publishes(RANK_RERUN);
    w.is_deleted = true;
    session_on_key(w.session, "alice");
    assert_non_null(strstr(w.text, "deleted"));
    assert_string_equal(w.refusal, "");
    expect_close();
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(ranks__take_the_channel_only_from_lower_ones),
        TEST(pull__yields_and_resumes_after_the_other_broadcast),
        TEST(encoder__leaves_its_stream_to_the_highest_that_waits),
        TEST(rerun__is_paused_when_a_person_ends_the_broadcast),
        TEST(pause__begins_before_the_hold_is_stored),
        TEST(pause__outlasts_slow_attempts_a_new_key_and_another_broadcast),
        TEST(pause__stops_a_waiting_session_that_has_missed_the_end),
        TEST(pause__ends_when_streaming_is_allowed),
        TEST(pause__spares_what_is_set_up_later_unless_the_staff_has_just_acted),
        TEST(trusted_session__outlasts_a_new_key_but_no_suspension),
        TEST(trusted_session__ends_with_its_channel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
