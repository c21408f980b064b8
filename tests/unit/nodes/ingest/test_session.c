/* A session with simulated RTMP, feed and views: when an encoder must use another server. */
#include "nodes/ingest/session_priv.h"
#include "nodes/runtime/log_allowance.h"
#include "session_world.h"

#include "base/metrics.h"

static void stalled_encoder__commits_its_frames_before_the_placeholder_starts(void **state)
{
    (void)state;
    goes_live();
    runs(2, true);
    assert_true(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    assert_int_equal(w.finishes, 0);
    virtual_env_run(&w.env, 2 * SECOND_US);
    assert_true(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    assert_true(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    assert_int_equal(w.finishes, 1);
    w.feed.finished(w.feed.data);
    assert_false(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    assert_false(w.stream->closed);
}

/* The other brokers are still silent for a moment after a split. */
static void committed_claim__ends_the_cut_off(void **state)
{
    (void)state;
    while (!w.reach.cut_off) {
        (void)reach_check(&w.reach, UINT64_MAX);
    }
    goes_live();
    assert_true(reach_check(&w.reach, UINT64_MAX));
    assert_false(w.reach.cut_off);
}

static void cut_off_node__notifies_its_encoders_and_closes(void **state)
{
    (void)state;
    goes_live();
    runs(5, true);
    assert_int_equal(w.frames, 5);
    session_on_cut_off(w.session);
    session_on_cut_off(w.session);
    assert_int_equal(w.aborted, 1);
    assert_non_null(strstr(w.text, "cut off"));
    expect_close();
}

static void cut_off_node__rejects_encoders_waiting_for_their_session(void **state)
{
    (void)state;
    encoder_sends("publish");
    assert_non_null(w.submit_cb);
    session_on_cut_off(w.session);
    session_on_cut_off(w.session);
    assert_int_equal(w.rejected, 1);
    assert_non_null(strstr(w.text, "cut off"));
    expect_close();
    assert_int_equal(w.accepted, 0);
}

static void cut_off_node__rejects_encoders_waiting_for_their_key(void **state)
{
    (void)state;
    w.key_status = WEIR_EAUTH;
    encoder_sends("publish");
    assert_null(w.submit_cb);
    assert_int_equal(w.authenticated, 0);
    session_on_cut_off(w.session);
    assert_int_equal(w.rejected, 1);
    expect_close();
}

static void encoder__without_a_key_is_rejected_at_once(void **state)
{
    (void)state;
    w.key = "";
    encoder_sends("publish");
    assert_int_equal(w.rejected, 1);
    assert_non_null(strstr(w.text, "No stream key"));
    expect_close();
    assert_int_equal(w.claims, 0);
}

static void encoder__with_a_malformed_key_is_rejected_at_once(void **state)
{
    (void)state;
    w.key = "alice";
    encoder_sends("publish");
    assert_int_equal(w.rejected, 1);
    assert_non_null(strstr(w.text, "Wrong stream key"));
    assert_string_equal(w.refusal, ""); /* strangers can't write to a channel */
    expect_close();
}

static void cut_off_node__sends_no_error_before_a_publish_request(void **state)
{
    (void)state;
    session_on_cut_off(w.session);
    virtual_env_run(&w.env, SECOND_US);
    assert_int_equal(w.rejected + w.aborted, 0);
    assert_false(w.stream->closed);
}

static void session__continues_while_its_media_is_stored(void **state)
{
    (void)state;
    goes_live();
    runs(50, false); /* the first segment is held back, and the machine is slow */
    runs(1, true);
    runs(55, false);
    runs(100, true);
    assert_int_equal(w.aborted, 0);
    assert_false(w.stream->closed);
}

static void encoder__that_reads_no_answers_is_disconnected(void **state)
{
    (void)state;
    goes_live();
    runs(5, true);
    assert_false(w.stream->closed);
    w.stream->queued = 1 << 20;
    encoder_sends("frame");
    assert_true(w.stream->closed);
}

static void silent_encoder__is_notified(void **state)
{
    (void)state;
    goes_live();
    runs(5, true);
    virtual_env_run(&w.env, 14 * SECOND_US);
    assert_int_equal(w.aborted, 0);
    virtual_env_run(&w.env, 2 * SECOND_US);
    assert_int_equal(w.aborted, 1);
    assert_non_null(strstr(w.text, "15 seconds"));
    assert_true(w.stream->closed);
}

static int64_t late_ms(void)
{
    return metric_value(metric_time_counter("weir_ingest_late_seconds_total", "", ""));
}

static void stalled_session__stays_and_is_reported_while_its_encoder_sends(void **state)
{
    (void)state;
    int64_t before_ms = late_ms();
    goes_live();
    runs(10, true);
    assert_true(w.reports == 0 && late_ms() == before_ms);
    runs(300, false);
    assert_int_equal(w.aborted, 0);
    assert_in_range(w.reports, 95, 100);
    assert_in_range(late_ms() - before_ms, 296000, 299000);
    w.reports = 0;
    virtual_env_run(&w.env, 10 * SECOND_US);
    assert_int_equal(w.reports, 0);
}

static void full_disk__is_shown_to_the_owner_until_parts_are_stored(void **state)
{
    (void)state;
    w.free_bytes = 101u << 20;
    goes_live();
    runs(10, true);
    runs(100, false);
    assert_int_equal(w.session->gap, GAP_NO_SPACE);
    runs(2, true);
    assert_int_equal(w.session->gap, GAP_NONE);
    assert_string_equal(w.refusal, "");
    assert_int_equal(w.aborted, 0);
}

static void measure_disk(uint64_t free_mib, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        log_allowance_tick(&(struct log_space){.free_bytes = free_mib << 20U,
                                               .limit_bytes = 256U << 20U,
                                               .reserved_bytes = 900U << 10U});
    }
}

static void fold_a_megabyte_of_gaps(void)
{
    for (unsigned i = 0; i < 5000; i++) {
        log_allowance_count_part();
    }
}

static void full_log__ends_a_stream_after_its_allowance_and_the_notice(void **state)
{
    (void)state;
    goes_live();
    measure_disk(0, 1000);
    runs(1, true);
    fold_a_megabyte_of_gaps();
    measure_disk(100, 1000);
    measure_disk(0, LOG_ALLOWANCE_NOTICE_S);
    runs(1, true);
    assert_int_equal(w.aborted, 0);
    measure_disk(0, 1);
    runs(1, true);
    measure_disk(512, 1);
    assert_int_equal(w.aborted, 1);
    assert_non_null(strstr(w.refusal, "disk is full"));
    assert_false(log_allowance_is_spent());
}

static void full_log__refuses_an_encoder_without_any_record(void **state)
{
    (void)state;
    fold_a_megabyte_of_gaps();
    measure_disk(0, 1000);
    encoder_sends("publish");
    measure_disk(512, 1);
    assert_true(w.rejected == 1 && w.claims == 0);
    assert_non_null(strstr(w.text, "disk is full"));
    assert_string_equal(w.refusal, "");
}

static void encoder__is_disconnected_after_a_minute_without_media(void **state)
{
    (void)state;
    goes_live();
    runs(5, true);
    for (unsigned i = 0; i < 60; i++) {
        assert_int_equal(w.aborted, 0);
        encoder_sends("other message");
        virtual_env_run(&w.env, SECOND_US);
    }
    assert_true(w.aborted == 1 && w.reports == 0);
}

static void refused_encoder__is_reported(void **state)
{
    (void)state;
    encoder_sends("publish");
    session_on_cut_off(w.session);
    assert_true(w.rejected == 1 && w.reports == 1);
}

static void returning_encoder__counts_the_time_in_which_it_was_refused(void **state)
{
    (void)state;
    int64_t before_ms = late_ms();
    w.channel.part_ms = 5000;
    w.reach = (struct reach){.cut_off_from_ms = 8000, .cut_off_until_ms = 68000};
    goes_live();
    assert_int_equal(late_ms() - before_ms, 60000);
}

static void stalled_session__yields_to_its_backup_before_it_releases_the_encoder(void **state)
{
    (void)state;
    goes_live();
    runs(10, false);
    assert_true(session_on_standby(w.session, "alice", RANK_BACKUP, false));
    w.decision = FAILOVER_RELEASE_ENCODER;
    runs(1, false);
    assert_false(session_on_standby(w.session, "alice", RANK_BACKUP, false));
    assert_int_equal(w.aborted, 0);
    w.decision = FAILOVER_RELEASE_ENCODER;
    runs(1, false);
    assert_int_equal(w.aborted, 1);
}

static void
a_claim__follows_the_session_that_is_known_and_is_made_again_behind_another(void **state)
{
    (void)state;
    w.channel.session_epoch = EPOCH - 20;
    encoder_sends("publish");
    assert_int_equal(w.follows, lifecycle_claim_follows(&w.channel));
    w.channel.session_epoch = EPOCH - 10; /* another session was faster */
    complete_claim(VERDICT_FENCED);
    virtual_env_run(&w.env, SECOND_US);
    assert_int_equal(w.rejected, 0);
    assert_int_equal(w.claims, 2);
    assert_int_equal(w.follows, lifecycle_claim_follows(&w.channel));
    w.channel.session_epoch = EPOCH;
    (void)snprintf(w.channel.session_node, sizeof(w.channel.session_node), "n1");
    fold_claim();
    assert_int_equal(w.accepted, 1);
}

static void claim__that_is_stored_twice_is_no_takeover(void **state)
{
    (void)state;
    goes_live();
    w.feed.failed(w.feed.data, WEIR_EFENCED, "");
    w.turn = true;
    runs(1, false);
    w.channel.session_epoch++; /* the first copy, of which a node that is no home gets no event */
    (void)snprintf(w.channel.session_node, sizeof(w.channel.session_node), "n1");
    complete_claim(VERDICT_FENCED);
    runs(1, false);
    assert_int_equal(w.aborted, 0);
    assert_int_equal(w.claims, 3);
}

static void session_start__is_not_retried_for_a_rejected_encoder(void **state)
{
    (void)state;
    encoder_sends("publish");
    session_on_cut_off(w.session);
    complete_claim(VERDICT_FENCED);
    expect_close();
    assert_int_equal(w.claims, 1);
}

static void encoder__is_disconnected_when_its_key_is_replaced(void **state)
{
    (void)state;
    goes_live();
    session_on_key(w.session, "bob");
    session_on_key(w.session, "alice"); /* the record that assigned the key */
    assert_int_equal(w.aborted, 0);
    w.key_status = WEIR_EAUTH;
    session_on_key(w.session, "alice");
    assert_int_equal(w.aborted, 1);
    assert_non_null(strstr(w.text, "key was replaced"));
    expect_close();
}

static void encoder__is_rejected_for_a_minute_after_an_operator_ended_its_broadcast(void **state)
{
    (void)state;
    w.last = (struct lifecycle_broadcast){
        .id = 1, .reason = "operator", .ended_ms = env_wall_ms(&w.env.base) - 59000};
    encoder_sends("publish");
    assert_int_equal(w.rejected, 1);
    assert_non_null(strstr(w.text, "operator"));
    expect_close();
}

static void encoder__may_return_at_once_after_ending_its_broadcast(void **state)
{
    (void)state;
    w.last = (struct lifecycle_broadcast){
        .id = 1, .reason = "unpublished", .ended_ms = env_wall_ms(&w.env.base) - 1000};
    goes_live();
}

static void encoder__may_return_a_minute_after_an_operator_ended_its_broadcast(void **state)
{
    (void)state;
    w.last = (struct lifecycle_broadcast){
        .id = 1, .reason = "operator", .ended_ms = env_wall_ms(&w.env.base) - 61000};
    goes_live();
}

static void session__passes_on_the_ladder_of_its_channel(void **state)
{
    (void)state;
    goes_live();
    assert_string_equal(w.options.ladder, "480p");
}

static void backup_waits(void)
{
    w.key = "live_alice_abcdefghijklmnopqrstuvwxyzabcdefghijklmnopq?backup";
    encoder_sends("publish");
    runs(3, true);
    assert_true(w.accepted == 1 && w.claims == 0 && w.frames == 0);
}

static void backup__starts_with_its_kept_key_frame_and_yields_to_the_primary(void **state)
{
    (void)state;
    backup_waits();
    w.turn = true;
    runs(1, false);
    fold_claim();
    assert_int_equal(w.frames, 1);
    w.turn = false;
    w.channel.session_epoch++; /* a primary claims */
    session_on_record(w.session, "alice");
    runs(3, true);
    assert_true(w.accepted == 1 && w.aborted == 0 && w.frames == 1);
}

static void backup__waits_again_when_its_claim_is_overtaken(void **state)
{
    (void)state;
    backup_waits();
    w.turn = true;
    runs(1, false);
    w.turn = false;
    complete_claim(VERDICT_FENCED);
    runs(3, true);
    assert_true(w.claims == 1 && w.aborted == 0);
}

static void backup__is_disconnected_when_an_operator_ends_the_broadcast(void **state)
{
    (void)state;
    backup_waits();
    broadcast_ends("timeout");
    assert_int_equal(w.aborted, 0);
    assert_int_equal(w.holds.channels.n, 0);
    broadcast_ends(LIFECYCLE_REASON_OPERATOR);
    assert_int_equal(w.holds.channels.n, 1);
    expect_close();
}

static void backup__is_disconnected_when_its_key_is_replaced(void **state)
{
    (void)state;
    backup_waits();
    w.key_status = WEIR_EAUTH;
    session_on_key(w.session, "alice");
    expect_close();
}

static void backup__waits_for_a_slow_claim(void **state)
{
    (void)state;
    backup_waits();
    w.turn = true;
    runs(100, false);
    assert_true(w.claims == 1 && w.aborted == 0 && w.reports > 30);
}

static void second_encoder__waits_and_is_reported(void **state)
{
    (void)state;
    w.is_taken = true;
    encoder_sends("publish");
    runs(30, true);
    assert_true(w.accepted == 1 && w.claims == 0 && w.aborted == 0);
    assert_non_null(strstr(w.refusal, "same stream key"));
    w.turn = true;
    runs(1, false);
    assert_int_equal(w.claims, 1);
}

static void second_encoder__waits_when_both_claim_at_once(void **state)
{
    (void)state;
    encoder_sends("publish");
    w.is_taken = true;
    complete_claim(VERDICT_FENCED);
    runs(5, true);
    assert_true(w.accepted == 1 && w.claims == 1);
}

static void second_encoder__keeps_waiting_when_the_first_reconnects(void **state)
{
    (void)state;
    w.is_taken = true;
    encoder_sends("publish");
    runs(5, true);
    w.channel.session_epoch++; /* a primary claims */
    session_on_record(w.session, "alice");
    runs(5, true);
    assert_true(w.aborted == 0 && w.claims == 0);
}

static void silent_encoder__yields_to_a_new_connection_before_a_waiting_one(void **state)
{
    (void)state;
    goes_live();
    virtual_env_run(&w.env, 3 * SECOND_US); /* it is slow to start */
    assert_true(session_on_standby(w.session, "alice", RANK_PRIMARY, true));
    runs(1, true);
    virtual_env_run(&w.env, SECOND_US / 2);
    assert_false(session_on_standby(w.session, "alice", RANK_PRIMARY, true));
    virtual_env_run(&w.env, 3 * SECOND_US);
    assert_true(session_on_standby(w.session, "alice", RANK_PRIMARY, false));
    virtual_env_run(&w.env, SECOND_US);
    assert_false(session_on_standby(w.session, "alice", RANK_PRIMARY, false));
    w.channel.session_epoch++; /* a primary claims */
    session_on_record(w.session, "alice");
    expect_close();
    assert_string_equal(w.refusal, "");
}

static void second_encoder__outlasts_any_end_but_that_of_an_operator(void **state)
{
    (void)state;
    w.is_taken = true;
    encoder_sends("publish");
    runs(3, true);
    broadcast_ends("unpublished");
    assert_true(w.accepted == 1 && w.aborted == 0);
    assert_int_equal(w.holds.channels.n, 0);
    broadcast_ends(LIFECYCLE_REASON_OPERATOR);
    assert_int_equal(w.holds.channels.n, 1);
    expect_close();
}

static void set_hold(void)
{
    int64_t now_ms = env_wall_ms(w.node.env);
    w.hold = (struct hold){.broadcast = 1, .ended_ms = now_ms - 600000, .tried_ms = now_ms};
    w.channel.broadcast.id = 2; /* a later stream, or the same after a division */
}

static void hold__applies_while_the_view_still_shows_its_stream(void **state)
{
    (void)state;
    set_hold();
    w.channel.session_ms = w.hold.ended_ms - 120000;
    encoder_sends("publish");
    assert_int_equal(w.rejected, 1);
    assert_int_equal(w.holds.channels.n, 1);
}

static void hold__is_ignored_during_a_later_broadcast(void **state)
{
    (void)state;
    set_hold();
    w.channel.session_ms = w.hold.ended_ms + 120000;
    goes_live();
}

static void hold__is_ignored_after_a_later_broadcast(void **state)
{
    (void)state;
    set_hold();
    w.last = (struct lifecycle_broadcast){
        .id = 2, .reason = "timeout", .ended_ms = w.hold.ended_ms + 120000};
    goes_live();
}

static void loses_channel_to(enum rank rank)
{
    rank_label(rank, "other", w.channel.encoder, sizeof(w.channel.encoder));
    w.channel.session_epoch++;
    session_on_record(w.session, "alice");
    w.turn = true;
}

static void is_displaced_by(enum rank rank)
{
    goes_live();
    runs(5, true);
    runs(1, false);
    loses_channel_to(rank);
}

static void displaced_primary__waits_behind_its_backup_until_its_path_passes(void **state)
{
    (void)state;
    is_displaced_by(RANK_BACKUP);
    w.decision = FAILOVER_RELEASE_ENCODER;
    runs(60, true);
    assert_true(w.claims == 1 && w.aborted == 0);
    w.passes_path_check = true;
    runs(1, true);
    assert_int_equal(w.claims, 2);
}

static void displaced_primary__claims_when_its_backup_stalls_too(void **state)
{
    (void)state;
    is_displaced_by(RANK_BACKUP);
    runs(9, false);
    assert_int_equal(w.claims, 1);
    runs(2, false);
    assert_int_equal(w.claims, 2);
}

static void displaced_primary__is_released_behind_a_placeholder(void **state)
{
    (void)state;
    is_displaced_by(RANK_PLACEHOLDER);
    runs(3, true);
    assert_true(w.reports > 0);
    w.decision = FAILOVER_RELEASE_ENCODER;
    runs(1, true);
    assert_true(w.claims == 1 && w.aborted == 1);
}

static void paused_primary__returns_without_a_path_check(void **state)
{
    (void)state;
    goes_live();
    runs(5, true);
    virtual_env_run(&w.env, 3 * SECOND_US);
    loses_channel_to(RANK_BACKUP);
    runs(1, true);
    assert_int_equal(w.claims, 2);
}

static void waiting_placeholder__ends_in_a_stall(void **state)
{
    (void)state;
    placeholder_waits();
    w.is_stalled = true;
    virtual_env_run(&w.env, SECOND_US);
    assert_true(w.closed == 1 && w.claims == 0 && w.ends == 0);
}

static void live_placeholder__outlasts_a_stall(void **state)
{
    (void)state;
    placeholder_waits();
    w.turn = true;
    virtual_env_run(&w.env, SECOND_US);
    fold_claim();
    w.is_stalled = true;
    virtual_env_run(&w.env, SECOND_US);
    assert_int_equal(w.closed, 0);
}

static void full_log__ends_a_placeholder_too(void **state)
{
    memcpy(w.channel.name, "alice", sizeof("alice"));
    live_placeholder__outlasts_a_stall(state);
    fold_a_megabyte_of_gaps();
    measure_disk(0, 1000);
    virtual_env_run(&w.env, 6 * (uint64_t)SECOND_US);
    measure_disk(512, 1);
    assert_int_equal(w.closed, 1);
    assert_string_equal(w.refusal, "");
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(waiting_placeholder__ends_in_a_stall),
        TEST(live_placeholder__outlasts_a_stall),
        TEST(displaced_primary__waits_behind_its_backup_until_its_path_passes),
        TEST(displaced_primary__claims_when_its_backup_stalls_too),
        TEST(displaced_primary__is_released_behind_a_placeholder),
        TEST(paused_primary__returns_without_a_path_check),
        TEST(committed_claim__ends_the_cut_off),
        TEST(cut_off_node__notifies_its_encoders_and_closes),
        TEST(stalled_encoder__commits_its_frames_before_the_placeholder_starts),
        TEST(cut_off_node__rejects_encoders_waiting_for_their_session),
        TEST(cut_off_node__rejects_encoders_waiting_for_their_key),
        TEST(cut_off_node__sends_no_error_before_a_publish_request),
        TEST(encoder__without_a_key_is_rejected_at_once),
        TEST(encoder__with_a_malformed_key_is_rejected_at_once),
        TEST(a_claim__follows_the_session_that_is_known_and_is_made_again_behind_another),
        TEST(claim__that_is_stored_twice_is_no_takeover),
        TEST(session_start__is_not_retried_for_a_rejected_encoder),
        TEST(encoder__is_disconnected_when_its_key_is_replaced),
        TEST(encoder__is_rejected_for_a_minute_after_an_operator_ended_its_broadcast),
        TEST(encoder__may_return_at_once_after_ending_its_broadcast),
        TEST(encoder__may_return_a_minute_after_an_operator_ended_its_broadcast),
        TEST(session__continues_while_its_media_is_stored),
        TEST(encoder__that_reads_no_answers_is_disconnected),
        TEST(session__passes_on_the_ladder_of_its_channel),
        TEST(backup__starts_with_its_kept_key_frame_and_yields_to_the_primary),
        TEST(backup__waits_again_when_its_claim_is_overtaken),
        TEST(backup__is_disconnected_when_an_operator_ends_the_broadcast),
        TEST(backup__is_disconnected_when_its_key_is_replaced),
        TEST(second_encoder__waits_and_is_reported),
        TEST(second_encoder__waits_when_both_claim_at_once),
        TEST(second_encoder__keeps_waiting_when_the_first_reconnects),
        TEST(silent_encoder__yields_to_a_new_connection_before_a_waiting_one),
        TEST(silent_encoder__is_notified),
        TEST(stalled_session__stays_and_is_reported_while_its_encoder_sends),
        TEST(full_disk__is_shown_to_the_owner_until_parts_are_stored),
        TEST(full_log__ends_a_stream_after_its_allowance_and_the_notice),
        TEST(full_log__ends_a_placeholder_too),
        TEST(full_log__refuses_an_encoder_without_any_record),
        TEST(encoder__is_disconnected_after_a_minute_without_media),
        TEST(refused_encoder__is_reported),
        TEST(returning_encoder__counts_the_time_in_which_it_was_refused),
        TEST(stalled_session__yields_to_its_backup_before_it_releases_the_encoder),
        TEST(backup__waits_for_a_slow_claim),
        TEST(second_encoder__outlasts_any_end_but_that_of_an_operator),
        TEST(hold__applies_while_the_view_still_shows_its_stream),
        TEST(hold__is_ignored_during_a_later_broadcast),
        TEST(hold__is_ignored_after_a_later_broadcast),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
