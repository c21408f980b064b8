/* A session while the log has no quorum, or is slow. */
#include "nodes/services/relays/relays.h"
#include "session_world.h"

static bool has_leaders;

__typeof__(relays_video_is_confirmed) __wrap_relays_video_is_confirmed;
bool __wrap_relays_video_is_confirmed(struct node_relays *relays, const char *channel)
{
    (void)relays;
    (void)channel;
    return has_leaders;
}

static bool resume(void *data, struct session *newer)
{
    (void)data;
    return session_resume(w.session, newer);
}

static void encoder_returns(void)
{
    const struct session_owner owner = {.holds = &w.holds, .reach = &w.reach, .resume = resume};
    struct session *newer = NULL;
    w.stream = virtual_stream_new(&w.env);
    w.timestamp_ms = 0;
    assert_int_equal(rtmp_session_new(&w.node, &owner, &w.stream->base, &newer), 0);
    encoder_sends("publish");
    session_kill(newer);
}

static void loses_quorum(void)
{
    goes_live();
    runs(5, true);
    w.reach.lacks_quorum = w.channel.journal.is_open = true;
}

static void silence__releases_the_encoder_and_takes_it_back_without_a_claim(void **state)
{
    (void)state;
    loses_quorum();
    session_on_silence(w.session);
    assert_int_equal(w.aborted, 0); /* its homes still publish */
    runs(4, false);
    session_on_silence(w.session);
    virtual_env_run(&w.env, 2 * SECOND_US);
    assert_true(w.aborted == 1 && w.stream->closed);
    encoder_returns();
    w.frames = 0;
    runs(50, false);
    session_on_silence(w.session);
    assert_true(w.frames == 50 && w.claims == 1 && w.finishes == 0 && w.aborted == 1);
    runs(11, false);
    session_on_silence(w.session);
    assert_int_equal(w.aborted, 2);
    encoder_returns();
    runs(120, false);
    session_on_silence(w.session);
    assert_int_equal(w.aborted, 2);
}

static void next_outage__releases_a_returned_encoder_at_once(void **state)
{
    (void)state;
    loses_quorum();
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    encoder_returns();
    w.reach.lacks_quorum = false;
    runs(2, true);
    w.reach.lacks_quorum = true;
    runs(4, false);
    session_on_silence(w.session);
    assert_int_equal(w.aborted, 1);
}

static void lost_connection__keeps_its_worker_until_the_quorum_returns(void **state)
{
    (void)state;
    loses_quorum();
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    virtual_env_run(&w.env, 60 * SECOND_US);
    assert_int_equal(w.finishes, 0);
    w.reach.lacks_quorum = false;
    virtual_env_run(&w.env, SECOND_US);
    assert_int_equal(w.finishes, 1);
}

static void session__stops_after_its_time_without_a_quorum(void **state)
{
    (void)state;
    w.config.n_nodes = 3;
    w.config.media_no_quorum_ms = 300000;
    goes_live();
    has_leaders = true; /* only the disks are slow */
    runs(300, true);
    has_leaders = false;
    runs(290, true);
    assert_int_equal(w.aborted, 0);
    runs(11, true);
    assert_non_null(strstr(w.text, "servers are down"));
}

static void disconnected_encoder__leaves_no_session_to_resume(void **state)
{
    (void)state;
    loses_quorum();
    assert_false(session_disconnect(w.session, "bob"));
    assert_true(session_disconnect(w.session, "alice"));
    expect_close();
}

static void parked_session__ends_with_its_slot(void **state)
{
    (void)state;
    loses_quorum();
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    session_on_displaced(w.session);
    expect_close();
}

static void parked_session__yields_to_a_backup_but_not_to_the_placeholder(void **state)
{
    (void)state;
    loses_quorum();
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    assert_true(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    assert_false(session_on_standby(w.session, "alice", RANK_BACKUP, false));
    w.reach.lacks_quorum = false;
    virtual_env_run(&w.env, 3 * SECOND_US);
    assert_false(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
}

static void proper_end__waits_for_its_backlog(void **state)
{
    (void)state;
    loses_quorum();
    w.rtmp.unpublish(w.rtmp.data);
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    virtual_env_run(&w.env, 120 * SECOND_US);
    assert_true(w.closed == 0 && w.ends == 0);
    w.feed.finished(w.feed.data);
    assert_int_equal(w.ends, 1);
}

static void stops_on_slow_log(void)
{
    goes_live();
    runs(5, true);
    w.config.media_grace_ms = 30000;
    w.is_log_slow = true;
    w.rtmp.unpublish(w.rtmp.data);
    encoder_sends("unpublish");
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    virtual_env_run(&w.env, SECOND_US);
    assert_int_equal(w.finishes, 0);
}

static void slow_log__takes_a_restarted_encoder_back_without_a_claim(void **state)
{
    (void)state;
    stops_on_slow_log();
    encoder_returns();
    w.frames = 0;
    runs(20, true);
    assert_true(w.frames == 20 && w.claims == 1 && w.finishes == 0 && w.ends == 0);
}

static void slow_log__ends_the_broadcast_after_a_few_seconds(void **state)
{
    (void)state;
    stops_on_slow_log();
    assert_true(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    virtual_env_run(&w.env, 5 * SECOND_US);
    assert_int_equal(w.finishes, 1);
    w.feed.finished(w.feed.data);
    assert_int_equal(w.ends, 1);
}

static void slow_log__does_not_delay_an_encoder_at_another_node(void **state)
{
    (void)state;
    stops_on_slow_log();
    assert_false(session_on_standby(w.session, "alice", RANK_PRIMARY, true));
    virtual_env_run(&w.env, SECOND_US / 2);
    assert_int_equal(w.finishes, 1);
}

static void slow_log__keeps_the_end_if_the_session_must_go(void **state)
{
    for (unsigned cause = 0; cause < 3; cause++) {
        stops_on_slow_log();
        if (cause == 0) {
            session_on_displaced(w.session);
        } else if (cause == 1) {
            assert_true(session_disconnect(w.session, "alice"));
        } else {
            session_hand_over(w.session, 0);
        }
        assert_int_equal(w.finishes, 1);
        w.feed.finished(w.feed.data);
        assert_int_equal(w.ends, 1);
        assert_int_equal(teardown(state), 0);
        assert_int_equal(setup(state), 0);
    }
}

static void slow_log__does_not_delay_a_backup(void **state)
{
    (void)state;
    goes_live();
    runs(5, true);
    w.is_log_slow = true;
    assert_true(session_on_standby(w.session, "alice", RANK_BACKUP, false));
    virtual_stream_read(w.stream, NULL, 0, WEIR_ECLOSED);
    assert_int_equal(w.finishes, 1);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(slow_log__takes_a_restarted_encoder_back_without_a_claim),
        TEST(slow_log__ends_the_broadcast_after_a_few_seconds),
        TEST(slow_log__does_not_delay_an_encoder_at_another_node),
        TEST(slow_log__keeps_the_end_if_the_session_must_go),
        TEST(slow_log__does_not_delay_a_backup),
        TEST(proper_end__waits_for_its_backlog),
        TEST(silence__releases_the_encoder_and_takes_it_back_without_a_claim),
        TEST(next_outage__releases_a_returned_encoder_at_once),
        TEST(parked_session__yields_to_a_backup_but_not_to_the_placeholder),
        TEST(parked_session__ends_with_its_slot),
        TEST(lost_connection__keeps_its_worker_until_the_quorum_returns),
        TEST(session__stops_after_its_time_without_a_quorum),
        TEST(disconnected_encoder__leaves_no_session_to_resume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
