/* Sources that lose one track, and what their sessions do. */
#include "nodes/ingest/advice.h"
#include "nodes/ingest/session_priv.h"
#include "session_world.h"

#define HOUR_MS 3600000U

/* A camera sends one track steadily. The other one comes for `burst_ms` of each `period_ms`, from
 * the start of each connection. Returns the reconnects in an hour. */
static unsigned count_reconnects(enum watchdog_kind kind, unsigned burst_ms, unsigned period_ms)
{
    struct watchdog dog = {0};
    unsigned n = 0;
    for (unsigned ms = 0, connected_ms = 0; ms < HOUR_MS; ms += WATCHDOG_TICK_MS) {
        if (watchdog_is_overdue(&dog, 0)) {
            watchdog_reconnect(&dog);
            connected_ms = ms;
            n++;
        }
        if ((ms - connected_ms) % period_ms < burst_ms) {
            watchdog_see_frame(&dog, kind);
        }
        watchdog_see_frame(&dog, kind == WATCHDOG_VIDEO ? WATCHDOG_AUDIO : WATCHDOG_VIDEO);
        watchdog_tick(&dog);
    }
    return n;
}

static void camera__is_reconnected_only_while_that_helps(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < WATCHDOG_KINDS; kind++) {
        assert_int_equal(count_reconnects(kind, 0, HOUR_MS), 0);
        assert_int_equal(count_reconnects(kind, 1, 60000), 0);
        assert_int_equal(count_reconnects(kind, 5000, 30000), 1);
        assert_int_equal(count_reconnects(kind, 4000, HOUR_MS), 5);
        assert_int_equal(count_reconnects(kind, 300000, HOUR_MS), 11);
    }
}

static void sends(unsigned seconds, bool has_video, bool has_audio)
{
    static const uint8_t config[] = {0xaf, 0, 0x11, 0x90};
    static const uint8_t frame[] = {0xaf, 1, 0x21, 2, 3};
    for (unsigned i = 0; i < 2 * seconds; i++) {
        encoder_sends(has_video ? "frame" : "other");
        if (has_audio) {
            session_media(w.session, RTMP_AUDIO, w.timestamp_ms, config, sizeof(config));
            session_media(w.session, RTMP_AUDIO, w.timestamp_ms, frame, sizeof(frame));
        }
        w.timestamp_ms += 500;
        w.channel.end_us += (int64_t)SECOND_US / 2;
        virtual_env_run(&w.env, SECOND_US / 2);
    }
}

static bool is_bad(const char *code)
{
    struct health_figures figures;
    struct advice all[ADVICE_CODES];
    health_read(&w.session->health, w.session->health.now_ms, &figures);
    for (unsigned i = advice_give(&figures, all); i > 0; i--) {
        if (strcmp(all[i - 1].code, code) == 0) {
            return all[i - 1].level == ADVICE_BAD;
        }
    }
    return false;
}

static void encoder__gets_advice_and_stays_live_without_a_backup(void **state)
{
    (void)state;
    goes_live();
    sends(3, true, true);
    sends(14, false, false);
    assert_false(is_bad("no_video") || is_bad("sound"));
    sends(14, false, true);
    assert_true(is_bad("no_video") && !is_bad("sound"));
    assert_true(session_on_standby(w.session, "alice", RANK_PLACEHOLDER, false));
    assert_true(session_on_standby(w.session, "alice", RANK_PULL, false));
    sends(14, true, false);
    assert_true(!is_bad("no_video") && is_bad("sound"));
    assert_true(w.finishes == 0 && w.aborted == 0);
}

static void yields_to_backup(void)
{
    goes_live();
    sends(3, true, true);
    sends(11, false, true);
    assert_true(session_on_standby(w.session, "alice", RANK_BACKUP, false));
    assert_int_equal(w.finishes, 0);
    sends(2, false, true);
    assert_true(session_on_standby(w.session, "alice", RANK_BACKUP, false));
    assert_int_equal(w.finishes, 1);
    w.feed.finished(w.feed.data);
    assert_false(session_on_standby(w.session, "alice", RANK_BACKUP, false));
}

static void encoder__ranks_below_its_backup_until_the_track_returns(void **state)
{
    (void)state;
    yields_to_backup();
    sends(15, false, true);
    assert_true(w.waiting_rank < RANK_BACKUP);
    sends(1, true, true);
    assert_int_equal(w.waiting_rank, RANK_PRIMARY);
}

static void encoder__continues_without_video_if_the_backup_is_gone(void **state)
{
    (void)state;
    yields_to_backup();
    w.turn = true;
    sends(5, false, true);
    assert_int_equal(w.claims, 1);
    sends(6, false, true);
    assert_int_equal(w.claims, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(camera__is_reconnected_only_while_that_helps),
        TEST(encoder__gets_advice_and_stays_live_without_a_backup),
        TEST(encoder__ranks_below_its_backup_until_the_track_returns),
        TEST(encoder__continues_without_video_if_the_backup_is_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
