#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/metrics.h"
#include "edge_node.h"

/* --- Live --- */

static void master__only_after_a_whole_segment(void **state)
{
    (void)state;
    assert_has(get("master.m3u8", 404), "demo is not live");
    feed_live(&f);
    commit_part(0, 0, 0, false);
    assert_has(get("master.m3u8", 404), "no complete segment yet");
    assert_has(get("source.m3u8", 404), "no complete segment yet");
    for (unsigned i = 1; i < 4; i++) {
        commit_part(0, 0, i, i == 3);
    }
    const char *text = get("master.m3u8", 200);
    assert_has(text, "BANDWIDTH=3000000,CODECS=\"avc1.64001f,mp4a.40.2\",RESOLUTION=1280x720");
    assert_has(text, "\nsource.m3u8\n");
    assert_has(get("nothing.m3u8", 404), "no rendition nothing");
}

static void master__waits_for_the_other_rendition_for_a_limited_time(void **state)
{
    (void)state;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    commit_segments(0, 0, 1);
    get("master.m3u8", 404);
    commit_segments(0, 1, 2);
    assert_false(has(get("master.m3u8", 200), "360p.m3u8"));
    commit_segments(1, 0, 1);
    assert_has(get("master.m3u8", 200), "360p.m3u8");
}

static void playlist__is_a_sliding_window_with_parts(void **state)
{
    (void)state;
    feed_live(&f);
    assert_int_equal(feed_start(&f, 1, 0, false), VERDICT_OK);
    commit_segments(0, 0, 12);
    commit_part(0, 12, 0, false);
    commit_segments(1, 0, 11);
    commit_part(1, 11, 0, false);
    const char *text = get("source.m3u8", 200);
    assert_has(text, "#EXT-X-MEDIA-SEQUENCE:4\n");
    assert_has(text, "#EXT-X-TARGETDURATION:2\n");
    assert_has(text, "CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=1.530000");
    assert_has(text, BROADCAST "/source/seg-11.m4s\n");
    assert_has(text, "URI=\"" BROADCAST "/source/part-12.0.m4s\",INDEPENDENT=YES");
    assert_has(text, "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"" BROADCAST "/source/part-12.1.m4s\"");
    assert_has(text, "#EXT-X-RENDITION-REPORT:URI=\"360p.m3u8\",LAST-MSN=11,LAST-PART=0");
    assert_false(has(text, "ENDLIST"));
    assert_false(has(text, "seg-3.m4s"));
    text = get("source.m3u8?_HLS_skip=YES", 200);
    assert_has(text, "#EXT-X-SKIP:SKIPPED-SEGMENTS=");
    assert_has(text, "seg-11.m4s");
}

static void blocking__answers_when_the_part_is_there(void **state)
{
    (void)state;
    static struct reply part, segment, later;
    feed_live(&f);
    commit_segments(0, 0, 3);
    start_blocked(&part, "source.m3u8?_HLS_msn=3&_HLS_part=0");
    start_blocked(&segment, "source.m3u8?_HLS_msn=3");
    start_blocked(&later, "source.m3u8?_HLS_msn=3&_HLS_part=1");
    commit_part(0, 3, 0, false);
    run_until(&part.done);
    assert_int_equal(part.status, 200);
    assert_has(part.text, "source/part-3.0.m4s\",INDEPENDENT");
    settle();
    assert_false(segment.done || later.done);
    commit_part(0, 3, 1, false);
    run_until(&later.done);
    assert_false(segment.done);
    commit_part(0, 3, 2, true);
    run_until(&segment.done);
    assert_has(segment.text, "seg-3.m4s");
    assert_has(get("source.m3u8?_HLS_msn=3&_HLS_part=1", 200), "seg-3.m4s");
}

static void blocking__a_part_past_the_last_is_the_next_segments_first(void **state)
{
    (void)state;
    static struct reply r;
    feed_live(&f);
    commit_segments(0, 0, 3);
    start_blocked(&r, "source.m3u8?_HLS_msn=2&_HLS_part=4");
    commit_part(0, 3, 0, false);
    run_until(&r.done);
    assert_int_equal(r.status, 200);
    assert_has(r.text, "part-3.0.m4s");
    get("source.m3u8?_HLS_msn=2&_HLS_part=3", 200);
    get("source.m3u8?_HLS_msn=1&_HLS_part=77", 200);
}

static void blocking__wrong_directives_get_400(void **state)
{
    (void)state;
    feed_live(&f);
    commit_segments(0, 0, 3); /* last is 2 */
    get("source.m3u8?_HLS_part=0", 400);
    get("source.m3u8?_HLS_msn=x", 400);
    get("source.m3u8?_HLS_msn=5", 400);
    get("source.m3u8?_HLS_msn=3&_HLS_part=6", 400);
    static struct reply r;
    start_blocked(&r, "source.m3u8?_HLS_msn=4");
    http_call_cancel(r.call);
    settle();
    start_blocked(&r, "source.m3u8?_HLS_msn=3&_HLS_part=5");
}

static void blocking__ends_with_the_broadcast(void **state)
{
    (void)state;
    static struct reply playlist, part;
    feed_live(&f);
    commit_segments(0, 0, 3);
    commit_part(0, 3, 0, false);
    start_blocked(&playlist, "source.m3u8?_HLS_msn=3&_HLS_part=1");
    start_blocked(&part, BROADCAST "/source/part-3.1.m4s");
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    run_until(&playlist.done);
    run_until(&part.done);
    assert_int_equal(playlist.status, 200);
    assert_has(playlist.text, "seg-3.m4s");
    assert_has(playlist.text, "#EXT-X-ENDLIST");
    assert_has(playlist.text, "part-3.0.m4s");
    assert_int_equal(part.status, 204);
    get(BROADCAST "/source/part-3.1.m4s", 204);
    get(BROADCAST "/source/part-4.0.m4s", 204);
    get(BROADCAST "/source/part-3.2.m4s", 404);
    /* Never blocks after the end. */
    assert_has(get("source.m3u8?_HLS_msn=9&_HLS_part=1", 200), "#EXT-X-ENDLIST");
    assert_has(get("master.m3u8", 404), "not live");
}

static void blocking__another_session_continues_after_a_discontinuity(void **state)
{
    (void)state;
    static struct reply r;
    feed_live(&f);
    commit_segments(0, 0, 2);
    commit_part(0, 2, 0, false);
    start_blocked(&r, "source.m3u8?_HLS_msn=3&_HLS_part=0");
    assert_int_equal(feed_claim(&f, "n1", 0xdef), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 3, false), VERDICT_OK);
    settle();
    assert_false(r.done);
    commit_part(0, 3, 0, false);
    run_until(&r.done);
    assert_int_equal(r.status, 200);
    assert_has(r.text, "seg-2.m4s\n#EXT-X-DISCONTINUITY\n#EXT-X-MAP:URI=\"" BROADCAST
                       "/source/init-1.mp4\"\n");
}

static void playlist__is_rendered_once_for_all_waiting_requests(void **state)
{
    (void)state;
    enum { VIEWERS = 40 };
    static struct reply r[VIEWERS];
    feed_live(&f);
    commit_segments(0, 0, 3);
    struct metric *renders = metric_counter("weir_edge_renders_total", "", "");
    for (unsigned i = 0; i < VIEWERS; i++) {
        start_blocked(&r[i], "source.m3u8?_HLS_msn=3&_HLS_part=0");
    }
    int64_t before = renders->value;
    commit_part(0, 3, 0, false);
    for (unsigned i = 0; i < VIEWERS; i++) {
        run_until(&r[i].done);
        assert_int_equal(r[i].status, 200);
    }
    assert_int_equal(renders->value, before + 1);
}

static void stop__answers_waiting_requests(void **state)
{
    (void)state;
    static struct reply r;
    feed_live(&f);
    commit_segments(0, 0, 3);
    start_blocked(&r, "source.m3u8?_HLS_msn=3&_HLS_part=0");
    stop_edge();
    run_until(&r.done);
    assert_int_equal(r.status, 503);
    get("source.m3u8", 503);
    get("/api/streams", 503);
    get("/", 503);
}

/* --- Media --- */

static void media__parts_and_segments_are_their_bytes(void **state)
{
    (void)state;
    feed_live(&f);
    commit_segments(0, 0, 2);
    commit_part(0, 2, 0, false);
    assert_string_equal(get(BROADCAST "/source/part-1.2.m4s", 200), "0:1.2;");
    assert_string_equal(get(BROADCAST "/source/part-2.0.m4s", 200), "0:2.0;");
    assert_string_equal(get(BROADCAST "/source/seg-1.m4s", 200), "0:1.0;0:1.1;0:1.2;0:1.3;");
    assert_string_equal(get(BROADCAST "/source/part-1.0.m4s", 200), "0:1.0;");
    get(BROADCAST "/source/seg-2.m4s", 404);
    get(BROADCAST "/source/seg-3.m4s", 404);
    get(BROADCAST "/source/part-1.4.m4s", 404);
    get(BROADCAST "/source/part-2.2.m4s", 404);
    get(BROADCAST "/other/seg-1.m4s", 404);
    get("0000000000000abd/source/seg-1.m4s", 404);
    get("/hls/other/" BROADCAST "/source/seg-1.m4s", 404);
}

static void media__a_segment_of_two_workers_is_joined(void **state)
{
    (void)state;
    feed_live(&f);
    commit_part(0, 0, 0, false);
    commit_part(0, 0, 1, false);
    assert_int_equal(feed_assign(&f, f.session, "n3"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 0, false), VERDICT_OK);
    commit_part(0, 0, 2, false);
    commit_part(0, 0, 3, true);
    assert_string_equal(get(BROADCAST "/source/seg-0.m4s", 200), "0:0.0;0:0.1;0:0.2;0:0.3;");
}

static void media__the_hinted_part_waits_until_it_exists(void **state)
{
    (void)state;
    static struct reply r, next;
    feed_live(&f);
    commit_segments(0, 0, 1);
    start_blocked(&r, BROADCAST "/source/part-1.0.m4s");
    commit_part(0, 1, 0, false);
    run_until(&r.done);
    assert_int_equal(r.status, 200);
    assert_string_equal(r.text, "0:1.0;");
    /* A hinted part that is never made. */
    start_blocked(&next, BROADCAST "/source/part-1.1.m4s");
    assert_int_equal(feed_start(&f, 0, 2, true), VERDICT_OK);
    commit_part(0, 2, 0, false);
    run_until(&next.done);
    assert_int_equal(next.status, 204);
}

static void media__without_replicas_is_503(void **state)
{
    (void)state;
    feed_live(&f);
    feed_segments(&f, 0, 0, 1); /* references without bytes */
    get(BROADCAST "/source/part-0.0.m4s", 503);
    get(BROADCAST "/source/seg-0.m4s", 503);
}

static void media__init_and_thumbnail_come_from_the_store(void **state)
{
    (void)state;
    char init[701];
    memset(init, 'i', 700);
    init[700] = 0;
    feed_live(&f);
    get("thumb.jpg", 404);
    struct http_body *body = http_body_copy(init, 700);
    store_cache_keep(node.store, BROADCAST "/init-0-0.mp4", 0, body);
    http_body_unref(body);
    assert_string_equal(get(BROADCAST "/source/init-0.mp4", 200), init);
    get(BROADCAST "/source/init-1.mp4", 404);
    assert_int_equal(feed_thumbnail(&f, BROADCAST "/t.jpg"), VERDICT_OK);
    char jpeg[5001];
    memset(jpeg, 'j', 5000);
    jpeg[5000] = 0;
    body = http_body_copy(jpeg, 5000);
    store_cache_keep(node.store, BROADCAST "/t.jpg", 0, body);
    http_body_unref(body);
    assert_string_equal(get("thumb.jpg", 200), jpeg);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    get("thumb.jpg", 404);
    assert_string_equal(get(BROADCAST "/thumb.jpg", 200), jpeg);
    assert_string_equal(get(BROADCAST "/source/init-0.mp4", 200), init);
}

/* --- VOD --- */

static void vod__grows_while_live_and_is_complete_at_the_end(void **state)
{
    (void)state;
    feed_live(&f);
    get("vod/" BROADCAST ".m3u8", 404);
    commit_segments(0, 0, 10);
    commit_part(0, 10, 0, false);
    assert_has(get("vod/" BROADCAST ".m3u8", 200), "\n" BROADCAST "/source.m3u8\n");
    const char *text = get("vod/" BROADCAST "/source.m3u8", 200);
    assert_has(text, "#EXT-X-PLAYLIST-TYPE:EVENT\n#EXT-X-MEDIA-SEQUENCE:0\n");
    assert_has(text, "../../" BROADCAST "/source/seg-9.m4s");
    assert_false(has(text, "seg-10.m4s"));
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    text = get("vod/" BROADCAST "/source.m3u8", 200);
    assert_has(text, "#EXT-X-PLAYLIST-TYPE:VOD\n");
    assert_has(text, "../../" BROADCAST "/source/seg-0.m4s");
    assert_has(text, "../../" BROADCAST "/source/seg-10.m4s\n#EXT-X-ENDLIST\n");
    assert_has(get("vod/" BROADCAST ".m3u8", 200), "source.m3u8");
    assert_string_equal(get(BROADCAST "/source/seg-10.m4s", 200), "0:10.0;");
    get("vod/" BROADCAST "/other.m3u8", 404);
    get("vod/0000000000000001.m3u8", 404);
    get("vod/0000000000000001/source.m3u8", 404);
}

/* More segments than one step collects. */
static void vod__of_many_segments_has_all_of_them_in_order(void **state)
{
    (void)state;
    static struct reply two[2];
    feed_live(&f);
    feed_segments(&f, 0, 0, 300);
    for (unsigned i = 0; i < 2; i++) {
        request(&two[i], "GET", "/hls/demo/vod/" BROADCAST "/source.m3u8", "", NULL);
    }
    for (unsigned i = 0; i < 2; i++) {
        run_until(&two[i].done);
        assert_int_equal(two[i].status, 200);
        assert_int_equal(count_of(two[i].text, "#EXTINF:"), 300);
    }
    assert_string_equal(two[0].text, two[1].text);
    const char *at = two[0].text;
    for (unsigned i = 0; i < 300; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "/seg-%u.m4s\n", i);
        at = strstr(at, name);
        assert_non_null(at);
    }
    feed_segments(&f, 0, 300, 1);
    assert_has(get("vod/" BROADCAST "/source.m3u8", 200), "seg-300.m4s");
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    const char *text = get("vod/" BROADCAST "/source.m3u8?_HLS_skip=YES", 200);
    assert_int_equal(count_of(text, "#EXTINF:"), 301);
    assert_has(text, "seg-300.m4s\n#EXT-X-ENDLIST\n");
    assert_int_equal(count_of(get("vod/" BROADCAST "/source.m3u8", 200), "#EXTINF:"), 301);
}

static void vod__of_a_live_broadcast_supports_delta_updates(void **state)
{
    (void)state;
    feed_live(&f);
    feed_segments(&f, 0, 0, 300);
    const char *text = get("vod/" BROADCAST "/source.m3u8?_HLS_skip=YES", 200);
    assert_has(text, "#EXT-X-MEDIA-SEQUENCE:0\n#EXT-X-SKIP:SKIPPED-SEGMENTS=");
    assert_true(count_of(text, "#EXTINF:") < 10);
    assert_has(text, "seg-299.m4s\n");
    feed_segments(&f, 0, 300, 1);
    assert_has(get("vod/" BROADCAST "/source.m3u8?_HLS_skip=YES", 200), "seg-300.m4s\n");
}

/* --- Caching, ranges and conditions --- */

static int ask_with(const char *method, const char *path, const char *headers)
{
    char full[256];
    (void)snprintf(full, sizeof(full), "/hls/demo/%s", path);
    request(&the_reply, method, full, headers, NULL);
    run_until(&the_reply.done);
    return the_reply.status;
}

static void http__parts_and_playlists_have_ranges_and_conditions(void **state)
{
    (void)state;
    feed_live(&f);
    commit_segments(0, 0, 3);
    assert_int_equal(ask_with("GET", BROADCAST "/source/seg-1.m4s", "Range: bytes=6-11\r\n"), 206);
    assert_string_equal(the_reply.text, "0:1.1;");
    assert_int_equal(ask_with("GET", BROADCAST "/source/part-1.2.m4s", "Range: bytes=-1\r\n"), 206);
    assert_string_equal(the_reply.text, ";");
    assert_int_equal(ask_with("GET", BROADCAST "/source/part-1.2.m4s", "Range: bytes=6-\r\n"), 416);
    assert_int_equal(ask_with("GET", BROADCAST "/source/seg-1.m4s", "If-None-Match: *\r\n"), 304);
    assert_int_equal(ask_with("GET", "source.m3u8", "If-None-Match: *\r\n"), 304);
    assert_int_equal(ask_with("GET", "master.m3u8", "If-None-Match: \"x\"\r\n"), 200);
    assert_int_equal(ask_with("OPTIONS", "master.m3u8", "Origin: http://p.example\r\n"), 204);
    assert_int_equal(ask_with("GET", "source.m3u8", "Accept-Encoding: gzip\r\n"), 200);
    assert_memory_equal(the_reply.text, "\x1f\x8b", 2);
}

/* --- The API --- */

static void api__lists_live_channels_and_broadcasts(void **state)
{
    (void)state;
    assert_string_equal(get("/api/channels/demo/broadcasts", 200),
                        "{\"channel\":\"demo\",\"live\":false,\"broadcasts\":[]}");
    feed_live(&f);
    commit_segments(0, 0, 2);
    const char *text = get("/api/streams", 200);
    assert_has(text, "\"channel\":\"demo\"");
    assert_has(text, "\"broadcast\":\"" BROADCAST "\"");
    assert_has(text, "\"playlist\":\"/hls/demo/master.m3u8\"");
    assert_has(text, "\"name\":\"source\",\"width\":1280");
    text = get("/api/channels/demo/broadcasts", 200);
    assert_has(text,
               "\"live\":true,\"broadcasts\":[{\"broadcast\":\"" BROADCAST "\",\"live\":true");
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    text = get("/api/channels/demo/broadcasts", 200);
    assert_has(text, "\"playlist\":\"/hls/demo/vod/" BROADCAST ".m3u8\"");
    assert_has(text, "\"duration_ms\":4000");
    get("/api/channels/demo", 404);
    get("/api/channels/demo/other", 404);
    get("/api/channels/demo/broadcasts/x", 404);
    get("/api/channels/Demo/broadcasts", 200);
    get("/api/nothing", 404);
}

static void api__broadcasts_have_pages(void **state)
{
    (void)state;
    char path[128] = "/api/channels/demo/broadcasts?limit=2", id[24];
    for (uint64_t i = 1; i <= 5; i++) {
        assert_int_equal(feed_claim(&f, "n1", 0xa00 + i), VERDICT_OK);
        assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
        assert_int_equal(feed_start(&f, 0, 0, false), VERDICT_OK);
        feed_segments(&f, 0, 0, 1);
        assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    }
    assert_false(has(get("/api/channels/demo/broadcasts", 200), "\"next\""));
    for (unsigned page = 0; page < 3; page++) {
        const char *text = get(path, 200);
        for (unsigned i = 1; i <= 5; i++) {
            (void)snprintf(id, sizeof(id), "\"%016x\"", 0xa00 + i);
            assert_int_equal(has(text, id), (5 - i) / 2 == page);
        }
        const char *next = strstr(text, "\"next\":");
        assert_non_null(next);
        assert_int_equal(strncmp(next, "\"next\":null", 11) == 0, page == 2);
        (void)snprintf(path, sizeof(path), "/api/channels/demo/broadcasts?limit=2&after=%lld",
                       page == 2 ? 0 : strtoll(next + 8, NULL, 10));
    }
    get("/api/channels/demo/broadcasts?limit=1000", 200);
    static const char *const odd[] = {"limit=0", "limit=1001", "limit=x", "after=-1",
                                      "after=%C3%A9"};
    for (unsigned i = 0; i < 5; i++) {
        (void)snprintf(path, sizeof(path), "/api/channels/demo/broadcasts?%s", odd[i]);
        get(path, 400);
    }
}

/* --- The store's interface --- */

static void internal__needs_the_secret_and_a_good_name(void **state)
{
    (void)state;
    get("/internal/store/" BROADCAST "/x", 401);
    static struct reply r;
    static const char auth[] = "X-Weir-Secret: " SECRET "\r\n";
    request(&r, "PUT", "/internal/store/" BROADCAST "/x?position=0", auth, "hello ");
    run_until(&r.done);
    assert_int_equal(r.status, 204);
    request(&r, "PUT", "/internal/store/" BROADCAST "/x?position=6", auth, "world");
    run_until(&r.done);
    assert_int_equal(r.status, 204);
    request(&r, "GET", "/internal/store/" BROADCAST "/x?position=3&size=5", auth, NULL);
    run_until(&r.done);
    assert_int_equal(r.status, 200);
    assert_string_equal(r.text, "lo wo");
    static const struct {
        const char *path;
        int status;
    } bad[] = {{BROADCAST "/x?position=3&size=50", 404},
               {BROADCAST "/x?position=-1", 400},
               {BROADCAST "/x?position=1&size=z", 400},
               {BROADCAST "/.x", 400},
               {"nothex/x", 400},
               {BROADCAST "/y", 404},
               {BROADCAST "/x?size=99999999999", 413}};
    for (unsigned i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        char path[128];
        (void)snprintf(path, sizeof(path), "/internal/store/%s", bad[i].path);
        request(&r, "GET", path, auth, NULL);
        run_until(&r.done);
        assert_int_equal(r.status, bad[i].status);
    }
    request(&r, "PUT", "/internal/store/" BROADCAST "/x", auth, "");
    run_until(&r.done);
    assert_int_equal(r.status, 400);
}

/* --- The page --- */

static void page__all_its_paths_return_the_index(void **state)
{
    (void)state;
    assert_string_equal(get("/", 200), "page");
    assert_string_equal(get("/-/login", 200), "page");
    assert_string_equal(get("/login", 200), "page");
    assert_string_equal(get("/demo", 404), "page");
    assert_string_equal(get("/assets/app-1.js", 200), "code");
    assert_string_equal(get("/assets/app-1.js", 200), "code");
    get("/assets/app-2.js", 404);
    get("/index.html/x.js", 404);
    get("/assets/.hidden.js", 404);
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, edge_setup, edge_teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(master__only_after_a_whole_segment),
        TEST(master__waits_for_the_other_rendition_for_a_limited_time),
        TEST(playlist__is_a_sliding_window_with_parts),
        TEST(blocking__answers_when_the_part_is_there),
        TEST(blocking__a_part_past_the_last_is_the_next_segments_first),
        TEST(blocking__wrong_directives_get_400),
        TEST(blocking__ends_with_the_broadcast),
        TEST(blocking__another_session_continues_after_a_discontinuity),
        TEST(playlist__is_rendered_once_for_all_waiting_requests),
        TEST(stop__answers_waiting_requests),
        TEST(media__parts_and_segments_are_their_bytes),
        TEST(media__a_segment_of_two_workers_is_joined),
        TEST(media__the_hinted_part_waits_until_it_exists),
        TEST(media__without_replicas_is_503),
        TEST(media__init_and_thumbnail_come_from_the_store),
        TEST(vod__grows_while_live_and_is_complete_at_the_end),
        TEST(vod__of_many_segments_has_all_of_them_in_order),
        TEST(vod__of_a_live_broadcast_supports_delta_updates),
        TEST(http__parts_and_playlists_have_ranges_and_conditions),
        TEST(api__lists_live_channels_and_broadcasts),
        TEST(api__broadcasts_have_pages),
        TEST(internal__needs_the_secret_and_a_good_name),
        TEST(page__all_its_paths_return_the_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
