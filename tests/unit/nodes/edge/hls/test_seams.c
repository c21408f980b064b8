/* Playlists of recordings over cuts and reconnects, and the playlists for TVs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "../edge_node.h"

#define MASTER   "vod/" BROADCAST ".m3u8"
#define FOLDER   "vod/" BROADCAST "/"
#define SOURCE   FOLDER "omit-all/source.m3u8"
#define LOWER    FOLDER "omit-all/360p.m3u8"
#define TIMELINE "/api/channels/demo/broadcasts/" BROADCAST "/timeline"
#define INIT_CRC 7

static void start(uint32_t rendition, uint64_t msn, uint32_t init_crc)
{
    Weir__RenditionStart m = feed_start_of(&f, rendition, msn);
    m.init_crc32c = init_crc;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
}

static void connect_encoder(uint64_t msn, uint32_t source_crc)
{
    assert_int_equal(feed_claim(&f, "n1", FEED_BROADCAST), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    start(0, msn, source_crc);
    start(1, msn, INIT_CRC);
}

/* Of both renditions. They begin `late_us` after the time of their number. */
static void add_segments(uint64_t msn, unsigned n, int64_t late_us)
{
    for (unsigned i = 0; i < 8 * n; i++) {
        Weir__PartCommitted m = feed_part_of(&f, i % 2, msn + (i / 8), i / 2 % 4);
        m.last = m.part == 3;
        m.size = i % 2 == 0 ? 1000 : 500;
        m.position = (uint64_t)m.part * m.size;
        m.start_us += late_us;
        assert_int_equal(feed_part_record(&f, &m), VERDICT_OK);
    }
}

static void go_live(uint32_t rules, unsigned n_segments)
{
    feed_rules(&f, rules);
    connect_encoder(0, INIT_CRC);
    add_segments(0, n_segments, 0);
}

static void cut(int64_t from_s, int64_t to_s)
{
    assert_int_equal(feed_cut(&f, from_s * 1000, to_s * 1000), VERDICT_OK);
}

static void end(void)
{
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
}

static void recording__omits_its_cuts(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 10);
    end();
    cut(0, 4);
    cut(8, 12);
    cut(18, 20);
    for (unsigned i = 0; i < 2; i++) {
        const char *text = get(i == 0 ? SOURCE : LOWER, 200);
        assert_int_equal(count_of(text, "#EXTINF"), 5);
        assert_false(has(text, "GAP") || has(text, "DISCONTINUITY"));
        assert_has(text, i == 0 ? "/source/seg-2.m4s" : "/360p/seg-2.m4s");
        assert_has(text, "/back-360000-after-3-0/seg-6.m4s");
        assert_has(text, "/back-360000/seg-8.m4s\n#EXT-X-ENDLIST");
    }
    assert_has(get(TIMELINE, 200),
               "\"omitted\":[{\"from_ms\":0,\"to_ms\":4000},{\"from_ms\":8000,\"to_ms\":12000},"
               "{\"from_ms\":18000,\"to_ms\":20000}]");
}

static void recording__keeps_its_positions_on_request(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 6);
    end();
    assert_has(get(MASTER, 200), BROADCAST "/source.m3u8\n");
    cut(4, 8);
    assert_has(get(MASTER, 200), "/omit-all/source.m3u8\n");
    assert_has(get(MASTER "?omit=none", 200), BROADCAST "/source.m3u8\n");
    const char *text = get(FOLDER "source.m3u8", 200);
    assert_int_equal(count_of(text, "#EXTINF"), 6);
    assert_int_equal(count_of(text, "#EXT-X-GAP"), 2);
    assert_false(has(text, "back-"));
    assert_has(get(MASTER "?omit=cuts", 400), "omit must be");
    get(FOLDER "omit-lost.5-3/source.m3u8", 404);
}

static void playlists__name_nothing_new_until_the_upgrade_is_finalized(void **state)
{
    (void)state;
    go_live(VIEW_RULES_15, 6);
    cut(4, 8);
    assert_has(get(TIMELINE, 200), "\"omitted\":[]");
    for (unsigned i = 0; i < 2; i++) {
        const char *text = get(i == 0 ? MASTER "?profile=tv" : "master.m3u8?profile=tv", 200);
        assert_has(text, "source.m3u8\n");
        assert_false(has(text, "I-FRAME") || has(text, "omit-"));
    }
    feed_rules(&f, VIEW_RULES_16);
    assert_has(get(MASTER, 200), "omit-");
}

static void dvr__only_grows_for_those_who_watch_it(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 8);
    cut(8, 10);
    assert_has(get(MASTER, 200), "/omit-lost.4-5/source.m3u8\n");
    assert_false(has(get(FOLDER "omit-lost.4-5/source.m3u8", 200), "GAP"));
    cut(2, 4);
    const char *text = get(FOLDER "omit-lost.4-5/source.m3u8", 200);
    assert_has(text, "#EXT-X-GAP\n#EXTINF:2.000000,\n../../../" BROADCAST "/source/seg-1.m4s");
    assert_has(text, "/back-180000-after-3-0/seg-5.m4s");
    assert_has(get(MASTER, 200), "/omit-lost.1-2.4-5/source.m3u8\n");
    assert_has(get(FOLDER "omit-lost.1-2.4-5/source.m3u8", 200),
               "/back-360000-after-3-180000/seg-5.m4s");
}

static void reconnect__is_a_discontinuity_only_with_another_encoding(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 2);
    connect_encoder(2, INIT_CRC);
    add_segments(2, 2, 1000);
    connect_encoder(4, INIT_CRC + 1);
    add_segments(4, 2, 1000);
    end();
    assert_has(get(MASTER, 200), "/omit-all/source.m3u8\n");
    for (unsigned i = 0; i < 2; i++) {
        const char *text = get(i == 0 ? SOURCE : LOWER, 200);
        assert_has(text, "/back-90-after-1-0/seg-2.m4s");
        assert_has(text, "/back-90/seg-3.m4s\n#EXT-X-DISCONTINUITY\n");
        assert_int_equal(count_of(text, "#EXT-X-DISCONTINUITY\n"), 1);
        assert_int_equal(count_of(text, "#EXT-X-MAP"), i == 0 ? 2 : 1);
    }
}

static void recording__continues_over_an_encoder_that_has_joined(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 2);
    assert_int_equal(feed_claim(&f, "n1", FEED_BROADCAST), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    for (uint32_t rendition = 0; rendition < 2; rendition++) {
        Weir__RenditionStart m = feed_start_of(&f, rendition, 2);
        m.init_crc32c = INIT_CRC;
        m.joins = true;
        assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    }
    add_segments(2, 2, 0);
    assert_false(has(get("source.m3u8", 200), "#EXT-X-DISCONTINUITY\n"));
    end();
    assert_has(get(MASTER, 200), "/omit-all/source.m3u8\n");
    assert_false(has(get(SOURCE, 200), "DISCONTINUITY"));
}

static void live_window__begins_behind_a_cut(void **state)
{
    (void)state;
    static const char *const names[] = {"source.m3u8", "source.video.m3u8", "source.audio.m3u8"};
    go_live(VIEW_RULES_16, 6);
    cut(4, 8);
    for (unsigned i = 0; i < 6; i++) {
        if (i == 3) {
            end();
        }
        const char *text = get(names[i % 3], 200);
        assert_has(text, "#EXT-X-MEDIA-SEQUENCE:4\n");
        assert_false(has(text, "GAP"));
    }
}

static void live_window__keeps_a_cut_until_the_upgrade_is_finalized(void **state)
{
    (void)state;
    go_live(VIEW_RULES_15, 6);
    cut(4, 8);
    assert_int_equal(count_of(get("source.m3u8", 200), "#EXT-X-GAP"), 2);
}

static void live_playlist__waits_for_a_segment_behind_a_cut(void **state)
{
    (void)state;
    static struct reply held;
    go_live(VIEW_RULES_16, 6);
    cut(8, 12);
    start_blocked(&held, "source.m3u8");
    assert_has(get("source.m3u8?_HLS_msn=5", 200), "#EXT-X-GAP");
    add_segments(6, 1, 0);
    run_until(&held.done);
    assert_has(held.text, "#EXT-X-MEDIA-SEQUENCE:6\n");
}

static void live_playlist__has_the_gaps_if_no_segment_follows_a_cut(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 6);
    cut(8, 12);
    assert_int_equal(count_of(get("source.m3u8", 200), "#EXT-X-GAP"), 1);
}

static void live_window__does_not_go_back_at_a_second_cut(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 6);
    cut(6, 10);
    assert_has(get("source.m3u8", 200), "#EXT-X-MEDIA-SEQUENCE:5\n");
    cut(10, 12);
    assert_has(get("source.m3u8?_HLS_msn=5", 200), "#EXT-X-MEDIA-SEQUENCE:5\n");
    end();
    assert_has(get("source.m3u8", 200), "#EXT-X-MEDIA-SEQUENCE:5\n");
}

static void clip__continues_over_a_cut(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 8);
    assert_int_equal(feed_clip(&f, 1, 2000, 14000), VERDICT_OK);
    cut(6, 10);
    const char *text = get(BROADCAST "/clip-0000000000000001/source.m3u8", 200);
    assert_has(text, "../source/back-360000-after-2-0/seg-5.m4s");
    assert_int_equal(count_of(text, "#EXTINF"), 4);
    assert_false(has(text, "DISCONTINUITY"));
    assert_has(get(BROADCAST "/clip-0000000000000001/master.m3u8?profile=tv", 200),
               "\nsource.video.m3u8\n");
}

static void tv__has_separate_audio_and_a_long_plain_window(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 70);
    const char *text = get("master.m3u8?profile=TV", 200);
    assert_has(text, "#EXT-X-VERSION:6\n");
    assert_has(text, "LANGUAGE=\"und\",DEFAULT=YES,AUTOSELECT=YES,URI=\"source.audio.m3u8\"");
    assert_has(text, ",AUDIO=\"audio\"\n360p.video.m3u8\n");
    assert_has(text, "CODECS=\"avc1.64001f\",RESOLUTION=640x360,URI=\"360p.tv-iframes.m3u8\"");
    assert_has(get("master.m3u8", 200), "\n360p.m3u8\n");
    assert_has(get("master.m3u8?profile=phone", 400), "profile must be");
    assert_int_equal(feed_part(&f, 0, 70, 0, false), VERDICT_OK);
    for (unsigned i = 0; i < 2; i++) {
        text = get("source.video.m3u8", 200);
        assert_has(text, "#EXT-X-VERSION:6\n");
        assert_has(text, BROADCAST "/source.video/seg-69.m4s\n");
        assert_int_equal(count_of(text, "#EXTINF"), 60);
        assert_false(has(text, "PART") || has(text, "SERVER-CONTROL") || has(text, "REPORT"));
        if (i == 0) {
            end();
        }
    }
    assert_has(text, "#EXT-X-ENDLIST");
}

static void iframes__have_the_segments_of_their_rendition(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 4);
    assert_has(get("master.m3u8", 200), ",URI=\"360p.iframes.m3u8\"\n");
    const char *text = get("source.iframes.m3u8", 200);
    assert_has(text, "#EXT-X-I-FRAMES-ONLY\n#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES");
    assert_has(text, "#EXT-X-MAP:URI=\"" BROADCAST "/source.iframes/init-0.mp4\"");
    assert_int_equal(count_of(text, "/source.iframes/seg-"), 4);
    assert_false(has(text, "#EXT-X-PART"));
}

static void quality_that_saves_nothing__is_omitted_for_tvs_and_else_outranked(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_16);
    connect_encoder(0, INIT_CRC);
    feed_segments(&f, 0, 0, 4);
    feed_segments(&f, 1, 0, 4);
    assert_has(get(MASTER "?profile=tv", 200), "/360p.video.m3u8"); /* motion may still come */
    end();
    assert_false(has(get(MASTER "?profile=tv", 200), "360p"));
    assert_has(get(MASTER, 200), ":BANDWIDTH=17600,");
    assert_has(the_reply.text, ":BANDWIDTH=16000,");
}

static void quality_that_lacks_segments__is_omitted_for_tvs(void **state)
{
    (void)state;
    go_live(VIEW_RULES_16, 20);
    feed_segments(&f, 0, 20, 1);
    assert_has(get(MASTER "?profile=tv", 200), "/360p.video.m3u8");
    end();
    assert_false(has(get(MASTER "?profile=tv", 200), "360p"));
    assert_has(get(MASTER, 200), "/360p.m3u8");
}

static void dropped_quality__has_the_frame_rate_of_its_name(void **state)
{
    (void)state;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 0, 0, false), VERDICT_OK);
    Weir__RenditionStart m = feed_start_of(&f, 1, 0);
    m.frame_rate_milli = 0;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    add_segments(0, 2, 0);
    end();
    assert_int_equal(count_of(get(MASTER, 200), "FRAME-RATE=30.000"), 2);
}

static void master__omits_another_picture_and_a_second_audio_codec(void **state)
{
    (void)state;
    char tall[] = "track1", with_aac[] = "track0", with_opus[] = "avc1.64001f,opus";
    feed_live(&f);
    Weir__RenditionStart m = feed_start_of(&f, 0, 0);
    m.codecs = with_opus;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    m = feed_start_of(&f, 1, 0);
    m.name = tall;
    m.width = 360;
    m.height = 640;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    m = feed_start_of(&f, 2, 0);
    m.name = with_aac;
    m.width = 1280;
    m.height = 720;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    for (uint32_t id = 0; id < 3; id++) {
        feed_segments(&f, id, 0, 4);
    }
    assert_has(get("master.m3u8", 200), "\ntrack0.m3u8\n");
    assert_int_equal(count_of(the_reply.text, "#EXT-X-STREAM-INF"), 1);
    get("track1.m3u8", 200);
}

static void tv__gets_a_stream_without_video_as_it_is_stored(void **state)
{
    (void)state;
    char aac[] = "mp4a.40.2";
    feed_rules(&f, VIEW_RULES_16);
    feed_live(&f);
    Weir__RenditionStart m = feed_start_of(&f, 0, 0);
    m.codecs = aac;
    m.width = m.height = m.frame_rate_milli = 0;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    feed_segments(&f, 0, 0, 4);
    assert_has(get("master.m3u8?profile=tv", 200), "\nsource.tv.m3u8\n");
    assert_false(has(the_reply.text, "#EXT-X-MEDIA") || has(the_reply.text, "I-FRAME"));
    assert_has(get("source.tv.m3u8", 200), "/source/seg-3.m4s");
}

#define BOTH_FORMATS                                                                               \
    "CODECS=\"avc1.42c01e,avc1.64001f,mp4a.40.2\",RESOLUTION=1280x720,FRAME-RATE=30.000"
#define NEWEST_FORMAT "CODECS=\"avc1.42c01e,mp4a.40.2\",RESOLUTION=640x360,FRAME-RATE=10.000"

static void change_to_placeholder(uint32_t rules)
{
    char codecs[] = "avc1.42c01e,mp4a.40.2";
    feed_rules(&f, rules);
    feed_live(&f);
    feed_segments(&f, 0, 0, 2);
    Weir__RenditionStart m = feed_start_of(&f, 0, 2);
    m.codecs = codecs;
    m.width = 640;
    m.height = 360;
    m.frame_rate_milli = 10000;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    feed_segments(&f, 0, 2, 2);
}

static void master__describes_all_formats_in_its_playlists(void **state)
{
    (void)state;
    change_to_placeholder(VIEW_RULES_16);
    assert_has(get("master.m3u8", 200), BOTH_FORMATS);
    feed_segments(&f, 0, 4, 20);
    assert_has(get("master.m3u8", 200), NEWEST_FORMAT);
    assert_has(get("master.m3u8?profile=tv", 200), BOTH_FORMATS);
    end();
    assert_has(get(MASTER, 200), BOTH_FORMATS);
    assert_has(the_reply.text, "CODECS=\"avc1.42c01e,avc1.64001f\",RESOLUTION=1280x720");
}

static void formats__are_not_kept_until_the_upgrade_is_finalized(void **state)
{
    (void)state;
    change_to_placeholder(VIEW_RULES_15);
    end();
    assert_has(get(MASTER, 200), NEWEST_FORMAT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, edge_setup, edge_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(recording__omits_its_cuts),
        TEST(recording__keeps_its_positions_on_request),
        TEST(playlists__name_nothing_new_until_the_upgrade_is_finalized),
        TEST(dvr__only_grows_for_those_who_watch_it),
        TEST(reconnect__is_a_discontinuity_only_with_another_encoding),
        TEST(master__describes_all_formats_in_its_playlists),
        TEST(formats__are_not_kept_until_the_upgrade_is_finalized),
        TEST(recording__continues_over_an_encoder_that_has_joined),
        TEST(live_window__begins_behind_a_cut),
        TEST(live_window__does_not_go_back_at_a_second_cut),
        TEST(live_window__keeps_a_cut_until_the_upgrade_is_finalized),
        TEST(live_playlist__waits_for_a_segment_behind_a_cut),
        TEST(live_playlist__has_the_gaps_if_no_segment_follows_a_cut),
        TEST(clip__continues_over_a_cut),
        TEST(tv__has_separate_audio_and_a_long_plain_window),
        TEST(tv__gets_a_stream_without_video_as_it_is_stored),
        TEST(iframes__have_the_segments_of_their_rendition),
        TEST(quality_that_saves_nothing__is_omitted_for_tvs_and_else_outranked),
        TEST(quality_that_lacks_segments__is_omitted_for_tvs),
        TEST(dropped_quality__has_the_frame_rate_of_its_name),
        TEST(master__omits_another_picture_and_a_second_audio_codec),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
