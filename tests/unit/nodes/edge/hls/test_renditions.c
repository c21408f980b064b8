/* Which renditions playlists list, with which attributes, and that their positions correspond. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../edge_node.h"
#include "config/budget.h"
#include "media/package/rendition.h"
#include "nodes/upstream/cache/ffmpeg.h"

/* Commits segments of four parts without their bytes: enough for playlists. */
static void name_segments(uint32_t rendition, uint64_t msn, unsigned n, uint32_t part_bytes)
{
    for (unsigned i = 0; i < 4 * n; i++) {
        Weir__PartCommitted m = feed_part_of(&f, rendition, msn + i / 4, i % 4);
        m.last = i % 4 == 3;
        m.size = part_bytes;
        assert_int_equal(feed_part_record(&f, &m), VERDICT_OK);
    }
}

static void master__has_the_bandwidth_of_the_listed_segments(void **state)
{
    (void)state;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    name_segments(0, 0, 3, 10000); /* a still picture, 160 kbit/s; the lower rendition needs more */
    name_segments(1, 0, 3, 20000);
    const char *text = get("master.m3u8", 200);
    assert_has(text, "BANDWIDTH=640000,CODECS=\"avc1.64001f,mp4a.40.2\",RESOLUTION=640x360");
    assert_has(text, "BANDWIDTH=704000,CODECS=\"avc1.64001f,mp4a.40.2\",RESOLUTION=1280x720");
    name_segments(0, 3, 1, 200000);
    assert_has(get("master.m3u8", 200), "BANDWIDTH=4160000,");
    name_segments(0, 4, 8, 100000); /* the peak has left the window */
    assert_has(get("master.m3u8", 200), "BANDWIDTH=2080000,");
    assert_has(get("vod/" BROADCAST ".m3u8", 200), "BANDWIDTH=3200000,");
    /* 1,030,000 bytes in each of 4 parts, over 12 segments of 2 s. */
    assert_has(get("master.m3u8", 200), ",AVERAGE-BANDWIDTH=1373333\n");
    assert_has(get("vod/" BROADCAST ".m3u8", 200), ",AVERAGE-BANDWIDTH=1373333\n");
}

static void master__lists_only_continuing_renditions(void **state)
{
    (void)state;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    name_segments(0, 0, 5, 1000);
    name_segments(1, 0, 1, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    name_segments(0, 5, 2, 1000);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
    assert_has(get("360p.m3u8", 404), "choose another one");
    name_segments(1, 1, 6, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    get("360p.m3u8", 200);
}

static void playlist__of_an_ending_rendition_refers_viewers_to_another(void **state)
{
    (void)state;
    static struct reply waits;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    name_segments(0, 0, 1, 1000);
    name_segments(1, 0, 1, 1000);
    start_blocked(&waits, "360p.m3u8?_HLS_msn=1");
    name_segments(0, 1, 5, 1000); /* 10 s: it may return */
    settle();
    assert_false(waits.done);
    name_segments(0, 6, 1, 1000);
    run_until(&waits.done);
    assert_int_equal(waits.status, 404);
    name_segments(1, 1, 6, 1000);
    get("360p.m3u8", 200);
    assert_int_equal(feed_claim(&f, "n1", FEED_BROADCAST), VERDICT_OK); /* on a node that does not
                                                                         * make one */
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 7, false), VERDICT_OK);
    name_segments(0, 7, 2, 1000);
    get("360p.m3u8", 200);
    name_segments(0, 9, 1, 1000);
    get("360p.m3u8", 404);
}

static void master__omits_renditions_as_large_as_the_source(void **state)
{
    (void)state;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    name_segments(0, 0, 1, 1000);
    name_segments(1, 0, 1, 1000);
    Weir__RenditionStart small = feed_start_of(&f, 0, 1);
    small.width = 640;
    small.height = 360;
    assert_int_equal(feed_start_record(&f, &small), VERDICT_OK);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
    get("360p.m3u8", 200);                        /* its present viewers keep it */
    char full_chroma[] = "avc1.f4001e,mp4a.40.2"; /* the other one plays where this one does not */
    small.codecs = full_chroma;
    small.first_msn = 1;
    assert_int_equal(feed_start_record(&f, &small), VERDICT_OK);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    Weir__RenditionStart thin = feed_start_of(&f, 1, 1);
    thin.frame_rate_milli = 2000;
    assert_int_equal(feed_start(&f, 0, 1, false), VERDICT_OK);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    assert_int_equal(feed_start_record(&f, &thin), VERDICT_OK);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
}

static void master__lists_a_late_rendition_once_its_window_is_full(void **state)
{
    (void)state;
    feed_live(&f);
    name_segments(0, 0, 5, 1000);
    assert_int_equal(feed_start(&f, 1, 3, false), VERDICT_OK);
    name_segments(1, 3, 2, 1000);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
    name_segments(0, 5, 1, 1000);
    name_segments(1, 5, 1, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
}

static void master__has_the_copy_instead_of_a_flawed_source(void **state)
{
    (void)state;
    feed_live(&f);
    feed_rules(&f, VIEW_RULES_8);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    name_segments(0, 0, 1, 1000);
    name_segments(1, 0, 1, 1000);
    Weir__RenditionStart source = feed_start_of(&f, 0, 1);
    source.traits = RENDITION_OPEN_GOP | RENDITION_HLG;
    assert_int_equal(feed_start_record(&f, &source), VERDICT_OK);
    assert_has(get("master.m3u8", 200), "VIDEO-RANGE=HLG\nsource.m3u8"); /* 360p is no copy */
    source.traits = 0; /* earlier segments still have them */
    source.width = 640;
    source.height = 360;
    assert_int_equal(feed_start_record(&f, &source), VERDICT_OK);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    assert_false(has(the_reply.text, "source.m3u8"));
    assert_false(has(get("vod/" BROADCAST ".m3u8", 200), "source.m3u8"));
    get("source.m3u8", 200);
}

static void master__reports_dependent_segments(void **state)
{
    (void)state;
    feed_live(&f);
    name_segments(0, 0, 1, 1000);
    assert_has(get("master.m3u8", 200), "#EXT-X-INDEPENDENT-SEGMENTS");
    Weir__PartCommitted m = feed_part_of(&f, 0, 1, 0);
    m.independent = false;
    m.last = true;
    assert_int_equal(feed_part_record(&f, &m), VERDICT_OK);
    assert_false(has(get("master.m3u8", 200), "#EXT-X-INDEPENDENT-SEGMENTS"));
    assert_false(has(get("vod/" BROADCAST ".m3u8", 200), "#EXT-X-INDEPENDENT-SEGMENTS"));
}

static void playlist__is_never_shorter_than_three_target_durations(void **state)
{
    (void)state;
    feed_live(&f);
    Weir__RenditionStart m = feed_start_of(&f, 1, 0);
    m.target_duration_ms = 8000;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    name_segments(1, 0, 20, 1000);
    assert_has(get("360p.m3u8", 200), "#EXT-X-MEDIA-SEQUENCE:8\n"); /* 12 segments of 2 s */
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_has(get("360p.m3u8", 200), "#EXT-X-MEDIA-SEQUENCE:8\n");
}

/* Commits segments of the lower rendition, numbered from `msn` on, at the time of the source's
 * segment `at`. */
static void name_lower(uint64_t msn, uint64_t at, unsigned n)
{
    for (unsigned i = 0; i < 4 * n; i++) {
        Weir__PartCommitted m = feed_part_of(&f, 1, msn + i / 4, i % 4);
        m.start_us += (int64_t)(at - msn) * 4 * FEED_PART_US;
        m.last = i % 4 == 3;
        assert_int_equal(feed_part_record(&f, &m), VERDICT_OK);
    }
}

static void vod__the_same_position_is_the_same_moment_in_every_rendition(void **state)
{
    (void)state;
    feed_live(&f);
    name_segments(0, 0, 8, 1000);
    assert_int_equal(feed_start(&f, 1, 3, false), VERDICT_OK); /* started later */
    name_lower(3, 3, 3);
    Weir__PartCommitted cut = feed_part_of(&f, 1, 6, 0); /* its worker and the session end here */
    assert_int_equal(feed_part_record(&f, &cut), VERDICT_OK);
    const char *text = get("vod/" BROADCAST "/360p.m3u8", 200);
    assert_int_equal(count_of(text, "#EXTINF:2.000000"), 6); /* the seventh may still be finished */
    assert_int_equal(feed_claim(&f, "n1", FEED_BROADCAST), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 8, false), VERDICT_OK);
    assert_int_equal(feed_start(&f, 1, 7, false), VERDICT_OK);
    name_segments(0, 8, 150, 1000);
    name_lower(7, 8, 150);
    text = get("vod/" BROADCAST "/360p.m3u8", 200);
    assert_has(text, "#EXT-X-MEDIA-SEQUENCE:0\n");
    assert_int_equal(count_of(text, "#EXTINF:2.000000"), 158);
    assert_int_equal(count_of(text, "#EXT-X-DISCONTINUITY\n"), 1);
    assert_has(text, "/source/seg-2.m4s\n#EXT-X-MAP:URI=\"../../" BROADCAST
                     "/360p/init-0.mp4\"\n#EXTINF:2.000000,\n../../" BROADCAST "/360p/seg-3.m4s");
    assert_has(text, "/360p/seg-5.m4s\n#EXT-X-MAP:URI=\"../../" BROADCAST "/source/init-0.mp4\"");
    assert_has(text, "/source/seg-7.m4s\n#EXT-X-DISCONTINUITY\n");
    assert_false(has(text, "/360p/seg-6.m4s"));
    assert_has(text, "/360p/seg-7.m4s");
    name_segments(0, 158, 2, 1000); /* never made */
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    text = get("vod/" BROADCAST "/360p.m3u8", 200);
    assert_int_equal(count_of(text, "#EXTINF:2.000000"), 160);
    assert_has(text, "/source/seg-159.m4s\n#EXT-X-ENDLIST");
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, edge_setup, edge_teardown)
static void start_named(uint32_t id, uint64_t msn, const char *name, uint32_t lines, uint32_t rate)
{
    Weir__RenditionStart m = feed_start_of(&f, id, msn);
    m.name = (char *)(uintptr_t)name;
    m.width = lines * 16 / 9;
    m.height = lines;
    m.frame_rate_milli = rate * 1000;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
}

static void thin_rendition__sends_its_viewers_to_a_smaller_one_that_moves(void **state)
{
    (void)state;
    feed_live(&f);
    start_named(1, 0, "160p", 160, 30);
    start_named(2, 0, "480p", 480, 30);
    for (uint32_t id = 0; id < 3; id++) {
        name_segments(id, 0, 1, 1000);
    }
    assert_has(strstr(get("master.m3u8", 200), "480p.m3u8"), "160p.m3u8");
    start_named(2, 1, "480p", 480, 0);
    get("480p.m3u8", 404);
    start_named(1, 1, "160p", 160, 0);
    get("160p.m3u8", 200);
    start_named(2, 1, "480p", 480, 30);
    assert_has(get("master.m3u8", 200), "480p.m3u8");
}

/* The head of a successful response. Valid until the next call. */
static const char *head_for_ffmpeg(const char *path)
{
    static char head[4096];
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(http_server_port(node.http)),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_true(dprintf(fd, "HEAD /hls/demo/%s HTTP/1.1\r\nHost: h\r\nUser-Agent: Lavf/61\r\n\r\n",
                        path) > 0);
    ssize_t n = -1;
    while (n < 0) {
        settle();
        n = recv(fd, head, sizeof(head) - 1, MSG_DONTWAIT);
    }
    head[n] = '\0';
    (void)close(fd);
    assert_has(head, "HTTP/1.1 200");
    return head;
}

static void thin_rendition__reaches_ffmpeg_but_no_foreign_cache(void **state)
{
    (void)state;
    ((struct config *)(uintptr_t)node.config)->media_encode_policy = CONFIG_BUDGET_AUTO;
    feed_live(&f);
    start_named(1, 0, "160p", 160, 30);
    start_named(2, 0, "480p", 480, 30);
    for (uint32_t id = 0; id < 3; id++) {
        name_segments(id, 0, 1, 1000);
    }
    assert_has(head_for_ffmpeg("480p.m3u8"), "Cache-Control: public");
    assert_false(has(head_for_ffmpeg("480p.m3u8?for=ffmpeg"), CACHE_FFMPEG_HEADER));
    start_named(2, 1, "480p", 480, 0);
    get("480p.m3u8", 404);
    assert_has(head_for_ffmpeg("480p.m3u8"), "Cache-Control: private, no-store");
    assert_has(head_for_ffmpeg("480p.m3u8?_HLS_msn=0"), "Cache-Control: private, no-store");
    const char *for_cache = head_for_ffmpeg("480p.m3u8?for=ffmpeg");
    assert_has(for_cache, "Cache-Control: public");
    assert_has(for_cache, CACHE_FFMPEG_HEADER ": 1");
}

static void late_sound__has_gaps_and_the_discontinuities_of_the_source(void **state)
{
    (void)state;
    feed_live(&f);
    name_segments(0, 0, 1, 1000);
    assert_int_equal(feed_start(&f, 0, 1, true), VERDICT_OK);
    name_segments(0, 1, 2, 1000);
    start_named(1, 2, "audio", 0, 0);
    name_segments(1, 2, 1, 1000);
    assert_has(get("audio.m3u8", 200), "#EXT-X-DISCONTINUITY-SEQUENCE:1\n");
    const char *whole = get("vod/" BROADCAST "/audio.m3u8", 200);
    assert_has(whole, "#EXT-X-GAP\n");
    assert_false(has(whole, "/seg-1.m4s"));
    assert_false(has(whole, "/source/"));
}

static void master__keeps_a_picture_in_h264_while_hevc_takes_over(void **state)
{
    char hevc[] = "hvc1.1.6.L93.90,mp4a.40.2";
    (void)state;
    feed_live(&f);
    start_named(1, 0, "160p", 160, 30);
    name_segments(0, 0, 3, 1000);
    name_segments(1, 0, 3, 1000);
    assert_int_equal(feed_claim(&f, "n1", FEED_BROADCAST), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    Weir__RenditionStart m = feed_start_of(&f, 0, 3);
    m.codecs = hevc;
    assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
    assert_has(get("master.m3u8", 200), "160p.m3u8");
}

/* The worker's node is unknown, so no request reaches it. */
static void begin_session_paused(uint64_t msn)
{
    feed_rules(&f, VIEW_RULES_10);
    assert_int_equal(feed_claim(&f, "away", FEED_BROADCAST), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "away"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, msn, false), VERDICT_OK);
    assert_int_equal(feed_pause(&f, 1), VERDICT_OK);
}

static void paused_rendition__is_listed_and_answers_when_it_has_resumed(void **state)
{
    static struct reply plain, blocking;
    (void)state;
    begin_session_paused(0);
    get("master.m3u8", 404);
    name_segments(0, 0, 1, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    name_segments(1, 0, 1, 1000);
    begin_session_paused(1);
    name_segments(0, 1, 20, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    assert_has(get("source.m3u8", 200), "REPORT:URI=\"360p.m3u8\",LAST-MSN=20,LAST-PART=3\n");
    get("360p.m3u8?_HLS_msn=23", 400);
    start_blocked(&plain, "360p.m3u8");
    start_blocked(&blocking, "360p.m3u8?_HLS_msn=20&_HLS_part=1");
    name_segments(1, 19, 2, 1000);
    run_until(&plain.done);
    run_until(&blocking.done);
    assert_has(plain.text, "SEQUENCE:19\n#EXT-X-DISCONTINUITY-SEQUENCE:1\n");
    assert_string_equal(plain.text, blocking.text);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_has(get("360p.m3u8", 200), "SEQUENCE:19\n");
}

static void paused_rendition__that_resumes_thin_is_served_before_it_is_refused(void **state)
{
    static struct reply plain, blocking;
    (void)state;
    begin_session_paused(0);
    Weir__RenditionStart smaller = feed_start_of(&f, 2, 0);
    smaller.name = (char[]){"160p"};
    smaller.width = 284;
    smaller.height = 160;
    smaller.paused = true;
    assert_int_equal(feed_start_record(&f, &smaller), VERDICT_OK);
    name_segments(0, 0, 10, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    start_blocked(&plain, "360p.m3u8");
    start_blocked(&blocking, "360p.m3u8?_HLS_msn=10&_HLS_part=0");
    start_named(1, 8, "360p", 360, 0);
    settle();
    assert_false(plain.done);
    name_segments(1, 8, 2, 1000);
    run_until(&plain.done);
    assert_int_equal(plain.status, 200);
    name_segments(0, 10, 1, 1000);
    name_segments(1, 10, 1, 1000);
    run_until(&blocking.done);
    assert_int_equal(blocking.status, 200);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
    get("360p.m3u8", 200); /* for a player with an earlier master playlist */
    name_segments(0, 11, 3, 1000);
    name_segments(1, 11, 3, 1000);
    assert_has(get("360p.m3u8", 404), "choose another one");
}

static void paused_rendition__that_resumes_slowly_is_held(void **state)
{
    static struct reply plain;
    (void)state;
    begin_session_paused(0);
    name_segments(0, 0, 10, 1000);
    start_blocked(&plain, "360p.m3u8");
    assert_int_equal(feed_part(&f, 1, 5, 0, false), VERDICT_OK);
    name_segments(0, 10, 3, 1000); /* it is more than 14 s behind */
    settle();
    assert_false(plain.done);
    assert_int_equal(feed_part(&f, 1, 5, 1, true), VERDICT_OK);
    name_segments(1, 6, 7, 1000);
    run_until(&plain.done);
    assert_int_equal(plain.status, 200);
}

static void paused_rendition__is_held_until_it_has_the_segments_of_the_source(void **state)
{
    static struct reply plain;
    (void)state;
    begin_session_paused(0);
    name_segments(0, 0, 10, 1000);
    start_blocked(&plain, "360p.m3u8");
    name_segments(1, 7, 2, 1000);
    for (uint32_t part = 0; part < 4; part++) {
        settle();
        assert_false(plain.done);
        assert_int_equal(feed_part(&f, 1, 9, part, part == 3), VERDICT_OK);
    }
    run_until(&plain.done);
    assert_has(plain.text, "seg-9.m4s");
}

static void paused_rendition__ends_when_the_next_worker_does_not_declare_it(void **state)
{
    (void)state;
    begin_session_paused(0);
    name_segments(0, 0, 2, 1000);
    assert_int_equal(feed_assign(&f, f.session, "away"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 2, false), VERDICT_OK);
    name_segments(0, 2, 1, 1000);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
    f.now_ms += 11000;
    name_segments(0, 3, 1, 1000);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
    assert_has(get("360p.m3u8", 404), "choose another one");
    assert_int_equal(feed_pause(&f, 1), VERDICT_OK);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
}

static void recording__lists_a_rendition_that_has_rarely_paused(void **state)
{
    (void)state;
    begin_session_paused(0);
    name_segments(0, 0, 8, 1000);
    assert_int_equal(count_of(get("vod/" BROADCAST "/360p.m3u8", 200), "source/seg-"), 3);
    name_segments(1, 5, 3, 1000);
    assert_false(has(get("vod/" BROADCAST ".m3u8", 200), "360p"));
    name_segments(0, 8, 42, 1000);
    name_segments(1, 8, 42, 1000);
    assert_has(get("vod/" BROADCAST ".m3u8", 200), "360p");
    const char *text = get("vod/" BROADCAST "/360p.m3u8", 200);
    assert_true(count_of(text, "source/seg-") == 5 && count_of(text, "360p/seg-") == 45);
}

static void reports__name_the_urls_of_a_master_playlist_with_audio_tracks(void **state)
{
    static char names[][8] = {"audio", "audio1"};
    (void)state;
    feed_live(&f);
    for (uint32_t i = 0; i < 2; i++) {
        Weir__RenditionStart m = feed_start_of(&f, 2 + i, 0);
        m.name = names[i];
        m.width = m.height = 0;
        assert_int_equal(feed_message(&f, &m.base), VERDICT_OK);
        name_segments(2 + i, 0, 1, 1000);
    }
    name_segments(0, 0, 1, 1000);
    assert_has(get("master.m3u8", 200), "\nsplit/source.m3u8\n");
    assert_has(get("split/source.m3u8", 200), "REPORT:URI=\"../audio1.m3u8\"");
    assert_has(get("source.m3u8", 200), "REPORT:URI=\"audio1.m3u8\"");
    assert_has(get("audio.m3u8", 200), "REPORT:URI=\"split/source.m3u8\"");
    name_segments(0, 1, 7, 1000);
    name_segments(2, 1, 7, 1000); /* the second track has ended */
    assert_has(get("master.m3u8", 200), "\nsource.m3u8\n");
    assert_has(get("audio.m3u8", 200), "REPORT:URI=\"source.m3u8\"");
}

static void recording__omits_further_sound_without_the_first_track(void **state)
{
    static char names[][8] = {"audio", "audio1"};
    (void)state;
    begin_session_paused(0);
    name_segments(0, 0, 4, 1000);
    for (uint32_t i = 0; i < 2; i++) {
        Weir__RenditionStart m = feed_start_of(&f, 2 + i, 2);
        m.name = names[i];
        m.paused = i == 0;
        assert_int_equal(feed_start_record(&f, &m), VERDICT_OK);
        name_segments(2 + i, 2, 2, 1000);
    }
    assert_false(has(get("vod/" BROADCAST ".m3u8", 200), "audio"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(recording__omits_further_sound_without_the_first_track,
                                        edge_setup, edge_teardown),
        cmocka_unit_test_setup_teardown(paused_rendition__is_listed_and_answers_when_it_has_resumed,
                                        edge_setup, edge_teardown),
        cmocka_unit_test_setup_teardown(recording__lists_a_rendition_that_has_rarely_paused,
                                        edge_setup, edge_teardown),
        TEST(paused_rendition__that_resumes_thin_is_served_before_it_is_refused),
        TEST(paused_rendition__that_resumes_slowly_is_held),
        TEST(paused_rendition__is_held_until_it_has_the_segments_of_the_source),
        TEST(paused_rendition__ends_when_the_next_worker_does_not_declare_it),
        TEST(reports__name_the_urls_of_a_master_playlist_with_audio_tracks),
        TEST(master__has_the_bandwidth_of_the_listed_segments),
        TEST(master__lists_only_continuing_renditions),
        TEST(playlist__of_an_ending_rendition_refers_viewers_to_another),
        TEST(master__omits_renditions_as_large_as_the_source),
        TEST(master__lists_a_late_rendition_once_its_window_is_full),
        TEST(master__has_the_copy_instead_of_a_flawed_source),
        TEST(master__reports_dependent_segments),
        TEST(playlist__is_never_shorter_than_three_target_durations),
        TEST(vod__the_same_position_is_the_same_moment_in_every_rendition),
        TEST(thin_rendition__sends_its_viewers_to_a_smaller_one_that_moves),
        TEST(thin_rendition__reaches_ffmpeg_but_no_foreign_cache),
        TEST(master__keeps_a_picture_in_h264_while_hevc_takes_over),
        TEST(late_sound__has_gaps_and_the_discontinuities_of_the_source),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
