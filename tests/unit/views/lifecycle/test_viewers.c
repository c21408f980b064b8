/* The number of viewers over the time of a broadcast. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lifecycle_feed.h"

#define MINUTE_MS 60000

static struct lifecycle_feed feed;
static struct lifecycle_viewers viewers;
static int64_t started_ms;

static int setup(void **state)
{
    (void)state;
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_3);
    started_ms = feed.now_ms;
    feed_live(&feed);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

/* A record at that time of the broadcast. */
static void report(int64_t at_ms, uint32_t now)
{
    char channel[] = FEED_CHANNEL, title[] = "A day";
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.title = title;
    m.viewers = now;
    r.channel = channel;
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_INFO;
    r.broadcast_info = &m;
    feed.now_ms = started_ms + at_ms;
    assert_int_equal(feed_record(&feed, &r), VERDICT_OK);
}

static void read_viewers(void)
{
    assert_int_equal(lifecycle_viewers(feed.views, FEED_CHANNEL, FEED_BROADCAST, &viewers), 0);
}

static void expect(const char *want)
{
    char got[512] = "";
    size_t n = 0;
    read_viewers();
    for (uint32_t i = 0; i < viewers.n; i++) {
        n += (size_t)snprintf(got + n, sizeof(got) - n, "%u ", viewers.figures[i]);
    }
    assert_string_equal(got, want);
}

static void viewers__have_one_figure_per_minute(void **state)
{
    (void)state;
    report(10000, 3);
    report(40000, 5);
    report(50000, 4);
    report(MINUTE_MS + 30000, 2);     /* 4 until then */
    report(4 * MINUTE_MS + 1000, 10); /* nothing changed for two minutes */
    report(3 * MINUTE_MS, 1);         /* the log's clock stepped back */
    expect("5 4 2 2 10 ");
    assert_int_equal(viewers.step_ms, MINUTE_MS);
    feed_reopen(&feed);
    expect("5 4 2 2 10 ");
}

static void viewers__last_until_the_end(void **state)
{
    (void)state;
    report(10000, 3);
    feed.now_ms = started_ms + 2 * MINUTE_MS;
    assert_int_equal(feed_part(&feed, 0, 0, 0, true), VERDICT_OK);
    expect("3 3 3 ");
    feed.now_ms = started_ms + 3 * MINUTE_MS;
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    report(9 * MINUTE_MS, 0); /* the writer noticed late */
    expect("3 3 3 3 ");
}

static void viewers__of_a_broadcast_that_nobody_watched_are_zero(void **state)
{
    (void)state;
    feed.now_ms = started_ms + MINUTE_MS;
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    expect("0 0 ");
    assert_int_equal(lifecycle_viewers(feed.views, FEED_CHANNEL, 77, &viewers), WEIR_ENOTFOUND);
    assert_int_equal(lifecycle_viewers(feed.views, "No!", 77, &viewers), WEIR_ENOTFOUND);
}

static void viewers__of_a_long_broadcast_have_longer_steps(void **state)
{
    const uint32_t minutes = 12 * 24 * 60, peak = 9000;
    (void)state;
    for (uint32_t i = 0; i < minutes; i += 5) {
        report((int64_t)i * MINUTE_MS, i == peak ? 1000000 : i);
    }
    read_viewers();
    assert_int_equal(viewers.step_ms, 16 * MINUTE_MS);
    assert_int_equal(viewers.n, minutes / 16);
    assert_int_equal(viewers.figures[peak / 16], 1000000);
    for (uint32_t i = 0; i < viewers.n; i++) {
        bool near = i == peak / 16 || viewers.figures[i] == 1000000 ||
                    (viewers.figures[i] <= i * 16 + 15 && viewers.figures[i] + 5 > i * 16 + 10);
        assert_true(near);
    }
}

/* Another hash needs another version of the view, so that nodes rebuild it. */
static void state__of_records_of_earlier_levels_is_unchanged(void **state)
{
    uint8_t hash[32];
    char hex[65];
    (void)state;
    feed_close(&feed);
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_2);
    feed_live(&feed);
    feed_segments(&feed, 0, 0, 5);
    assert_int_equal(feed_thumbnail(&feed, "0000000000000abc/t.jpg"), VERDICT_OK);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    assert_int_equal(feed_claim(&feed, "n2", FEED_BROADCAST + 1), VERDICT_OK);
    feed_hash(&feed, hash);
    for (unsigned i = 0; i < 32; i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", hash[i]);
    }
    assert_string_equal(hex, "c2f8878002a92a7373d79b3def661fdfd775956deacba54fa3130e35d53d22c9");
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(viewers__have_one_figure_per_minute),
        T(viewers__last_until_the_end),
        T(viewers__of_a_broadcast_that_nobody_watched_are_zero),
        T(viewers__of_a_long_broadcast_have_longer_steps),
        T(state__of_records_of_earlier_levels_is_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
