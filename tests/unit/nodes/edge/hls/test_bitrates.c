/* The peak and average bitrates of master playlists. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "../edge_node.h"

#define LIVE       "master.m3u8"
#define RECORDED   "vod/" BROADCAST ".m3u8"
#define CLIP       BROADCAST "/clip-0000000000000007/master.m3u8"
#define CAP_KBIT   800 /* that feed_start declares for the lower rendition */
#define STILL_KBIT 640 /* instead, beside a source that needs less */

enum { SOURCE, LOWER };

static void add_segment(uint32_t rendition, uint64_t msn, uint32_t n_parts, uint32_t kbit)
{
    for (uint32_t i = 0; i < n_parts; i++) {
        Weir__PartCommitted m = feed_part_of(&f, rendition, msn, i);
        m.last = i + 1 == n_parts;
        m.size = kbit * (FEED_PART_US / 1000) / 8;
        assert_int_equal(feed_part_record(&f, &m), VERDICT_OK);
    }
}

static void add_to_both(uint64_t from, uint64_t to, uint32_t source_kbit, uint32_t lower_kbit)
{
    for (uint64_t msn = from; msn < to; msn++) {
        add_segment(SOURCE, msn, 4, source_kbit);
        add_segment(LOWER, msn, 4, lower_kbit);
    }
}

static void begin(uint32_t rules)
{
    feed_rules(&f, rules);
    feed_live(&f);
    assert_int_equal(feed_start(&f, LOWER, 0, false), VERDICT_OK);
}

static long attribute(const char *master, unsigned variant, const char *name)
{
    const char *text = get(master, 200);
    for (unsigned i = 0; i <= variant; i++) {
        assert_has(text, name);
        text = strstr(text, name) + strlen(name);
    }
    return strtol(text, NULL, 10);
}

static void assert_kbit(const char *master, unsigned variant, long peak, long average)
{
    assert_int_equal(attribute(master, variant, ":BANDWIDTH="), 1000 * peak);
    assert_int_equal(attribute(master, variant, "AVERAGE-BANDWIDTH="), 1000 * average);
}

static void live_slides__exceed_the_lower_quality_within_a_first_estimate(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    add_to_both(0, 3, 200, 40);
    assert_kbit(LIVE, SOURCE, STILL_KBIT * 11 / 10, 200);
    assert_kbit(LIVE, LOWER, STILL_KBIT, 40);
}

static void live_motion__keeps_the_cap(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    add_to_both(0, 3, 600, 300);
    assert_kbit(LIVE, LOWER, CAP_KBIT, 300);
}

static void live_peak__outlasts_the_window(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    add_to_both(0, 1, 4000, 900);
    add_to_both(1, 20, 200, 40);
    assert_kbit(LIVE, SOURCE, 4000, 390);
    assert_kbit(LIVE, LOWER, 900, 83);
    assert_false(has(get(LIVE, 200), "SCORE"));
}

static void paused_rendition__averages_at_most_the_source(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    assert_int_equal(feed_pause(&f, LOWER), VERDICT_OK);
    add_segment(SOURCE, 0, 4, 200);
    assert_kbit(LIVE, LOWER, STILL_KBIT, 200);
}

static void small_recorded_source__has_its_own_rates_and_the_best_score(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    char hevc[] = "hvc1.1.6.L93.B0,mp4a.40.2"; /* so that some players need the larger quality */
    Weir__RenditionStart source = feed_start_of(&f, SOURCE, 0);
    source.codecs = hevc;
    assert_int_equal(feed_start_record(&f, &source), VERDICT_OK);
    add_to_both(0, 3, 200, 400);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_kbit(RECORDED, SOURCE, 200, 200);
    assert_kbit(RECORDED, LOWER, 400, 400);
    assert_true(attribute(RECORDED, SOURCE, "SCORE=") > attribute(RECORDED, LOWER, "SCORE="));
}

static void short_segment__counts_with_its_neighbour(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    add_to_both(0, 1, 1000, 40);
    add_segment(SOURCE, 1, 1, 6000);
    assert_kbit(RECORDED, SOURCE, 2000, 2000);
    assert_kbit(LIVE, SOURCE, 2600, 2000);
}

static void short_segment__is_folded_as_before_until_the_upgrade(void **state)
{
    (void)state;
    begin(VIEW_RULES_14);
    add_to_both(0, 1, 1000, 40);
    add_segment(SOURCE, 1, 1, 6000);
    assert_kbit(RECORDED, SOURCE, 6000, 2000);
    assert_kbit(LIVE, SOURCE, 2600, 2000);
}

static void clip__has_the_rates_of_its_own_segments(void **state)
{
    (void)state;
    begin(VIEW_RULES_15);
    add_to_both(0, 2, 4000, 900);
    add_to_both(2, 4, 200, 40);
    add_to_both(4, 6, 400, 80);
    add_to_both(6, 20, 4000, 900);
    assert_int_equal(feed_clip(&f, 7, 4000, 12000), VERDICT_OK);
    assert_kbit(CLIP, SOURCE, 400, 300);
    assert_kbit(CLIP, LOWER, 80, 60);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, edge_setup, edge_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(live_slides__exceed_the_lower_quality_within_a_first_estimate),
        TEST(live_motion__keeps_the_cap),
        TEST(live_peak__outlasts_the_window),
        TEST(paused_rendition__averages_at_most_the_source),
        TEST(small_recorded_source__has_its_own_rates_and_the_best_score),
        TEST(short_segment__counts_with_its_neighbour),
        TEST(short_segment__is_folded_as_before_until_the_upgrade),
        TEST(clip__has_the_rates_of_its_own_segments),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
