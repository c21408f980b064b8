#include "base/crc32c.h"
#include "hops.h"
#include "nodes/upstream/cache/ffmpeg.h"

#define PLAIN           "/hls/river/source.m3u8"
#define RELOAD(m, p)    PLAIN "?_HLS_msn=" #m "&_HLS_part=" #p
#define FOLDER          "00000000000000a1/source/"
#define MEDIA           "/hls/river/" FOLDER
#define PART(name)      "#EXT-X-PART:DURATION=0.5,URI=\"" FOLDER "part-" #name ".m4s\"\n"
#define HINT(name)      "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"" FOLDER "part-" #name ".m4s\"\n"
#define SEGMENT(number) "#EXTINF:1.0,\n" FOLDER "seg-" #number ".m4s\n"
#define SHORT           "Cache-Control: public, max-age=1"
#define LONG            "Cache-Control: public, max-age=12"

static const char one[] = "#EXTM3U\n" PART(7.0) HINT(7.1);
static const char two[] = "#EXTM3U\n" PART(7.0) PART(7.1) SEGMENT(7) HINT(8.0);
static const char four[] = "#EXTM3U\n" PART(7.0) PART(7.1) SEGMENT(7) PART(8.0) PART(8.1) HINT(8.2);

static void fill(const char *target, const char *text)
{
    struct viewer *v = get(target);
    reply_entity(target, strchr(target, '?') != NULL ? LONG "\r\n" : SHORT "\r\n", text, 0);
    expect(v, 200, text);
}

static uint64_t tag_of(const char *bytes)
{
    return (uint64_t)crc32c(0, bytes, strlen(bytes)) << 32 | strlen(bytes);
}

static void reply_media(const char *target, const char *bytes)
{
    reply_entity(target, IMMUTABLE, bytes, tag_of(bytes));
}

static void fetch_media(const char *target)
{
    struct viewer *v = get(target);
    reply_media(target, "bytes");
    expect(v, 200, "bytes");
}

static void media__of_each_quality_has_connections_of_its_own(void **state)
{
    (void)state;
    fill(PLAIN, one);
    fetch_media("/hls/river/00000000000000b2/source/part-1.0.m4s");
    assert_int_equal(hop_connections(0), 2);
    fetch_media("/hls/river/00000000000000b2/audio/part-1.0.m4s");
    assert_int_equal(hop_connections(0), 3);
    fetch_media("/hls/brook/00000000000000c3/source/part-1.0.m4s");
    fill(RELOAD(7, 1), two);
    assert_int_equal(hop_connections(0), 3);
}

static void reload__is_combined_whatever_its_query_looks_like(void **state)
{
    (void)state;
    struct viewer *a = get(PLAIN "?_HLS_part=1&viewer=x&_HLS_skip=v2&_HLS_msn=7");
    struct viewer *b = get(PLAIN "?_HLS_msn=%37&_HLS_part=1&_HLS_skip=YES&_HLS_msn=9");
    reply_entity(RELOAD(7, 1) "&_HLS_skip=YES", LONG "\r\n", two, 0);
    expect(a, 200, two);
    expect(b, 200, two);
    expect(get(RELOAD(7, 0) "&_HLS_skip=YES"), 200, two);
    assert_int_equal(n_fetches(), 1);
    fill(RELOAD(7, 1), two);
    fill(RELOAD(8, 0), four);
}

static void reload__of_an_earlier_broadcast_is_not_served(void **state)
{
    (void)state;
    static const char next[] =
        "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"0000000000000002/source/part-7.1.m4s\"\n";
    fill(RELOAD(7, 0), one);
    fill(PLAIN, next);
    fill(RELOAD(7, 0), next);
}

static void plain__follows_the_newest_blocking_answer(void **state)
{
    (void)state;
    fill(PLAIN, one);
    clock_ms += 900;
    fill(RELOAD(7, 1), two);
    clock_ms += 900;
    struct viewer *v = get(PLAIN);
    expect(v, 200, two);
    assert_true(has_line(v, SHORT));
    assert_int_equal(n_fetches(), 2);
    fill(RELOAD(8, 0) "&_HLS_skip=YES", four); /* another text, so the plain one is fetched */
    fill(PLAIN, four);
    clock_ms += 1000;
    fill(PLAIN, four);
}

static void plain__is_not_taken_from_a_hop_that_lags(void **state)
{
    (void)state;
    fill(RELOAD(7, 1), two);
    struct viewer *v = get(PLAIN);
    reply_entity(PLAIN, SHORT "\r\n", one, 0);
    expect(v, 200, two);
}

static void plain__is_not_older_than_an_answer_of_another_process(void **state)
{
    (void)state;
    fill(PLAIN, one);
    fill(RELOAD(7, 1), two);
    is_at_sibling = true;
    fill(RELOAD(8, 1), four);
    is_at_sibling = false;
    struct viewer *v = get(PLAIN);
    assert_int_equal(n_results("hit"), 0);
    reply_entity(PLAIN, SHORT "\r\n", four, 0);
    expect(v, 200, four);
    expect(get(PLAIN), 200, four);
    assert_int_equal(n_fetches(), 4);
}

static void plain__is_not_live_after_another_process_has_served_its_end(void **state)
{
    static const char ended[] = "#EXTM3U\n" SEGMENT(7) "#EXT-X-ENDLIST\n";
    (void)state;
    fill(PLAIN, one);
    is_at_sibling = true;
    fill(PLAIN, ended);
    is_at_sibling = false;
    fill(PLAIN, ended);
}

static void plain__waits_for_a_hop_that_lags_also_after_a_purge(void **state)
{
    (void)state;
    fill(PLAIN, four);
    purge("river");
    struct viewer *v = get(PLAIN);
    reply_entity(PLAIN, SHORT "\r\n", one, 0);
    reply_entity(RELOAD(8, 1), LONG "\r\n", four, 0);
    expect(v, 200, four);
    assert_true(has_line(v, SHORT));
    assert_int_equal(n_fetches(), 3);
}

static void plain__fails_while_the_hop_stays_behind(void **state)
{
    (void)state;
    is_at_sibling = true;
    fill(PLAIN, two);
    is_at_sibling = false;
    struct viewer *v = get(PLAIN);
    reply_entity(PLAIN, SHORT "\r\n", one, 0);
    reply(PLAIN "?_HLS_msn=7", 503, OUTBOUND_PASSED_ON_HEADER ": 1\r\n", "no new part");
    expect(v, 503, "no new part");
    clock_ms += POSITIONS_KEPT_S * 1000;
    fill(PLAIN, one);
}

#define FFMPEG      "User-Agent: Lavf/61.7.100\r\n"
#define ONLY_FFMPEG CACHE_FFMPEG_HEADER ": 1"
#define PRIVATE     "Cache-Control: private, no-store"

static void reply_to_ffmpeg(const char *target, const char *headers, const char *text)
{
    assert_true(cache_is_from_ffmpeg(await_asked(target)->ex));
    reply_entity(target, headers, text, 0);
}

static void expect_refused(const char *target)
{
    struct viewer *v = get(target);
    assert_false(cache_is_from_ffmpeg(await_asked(target)->ex));
    reply(target, 404, SHORT "\r\n", "ended");
    expect(v, 404, "ended");
}

static void keyframes__are_shared_only_by_caches_that_keep_them_apart(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        has_parent = i == 1;
        struct viewer *v = request("GET", PLAIN, FFMPEG, NULL);
        reply_to_ffmpeg(PLAIN "?for=ffmpeg", SHORT "\r\n" ONLY_FFMPEG "\r\n", one);
        expect(v, 200, one);
        assert_true(has_line(v, PRIVATE) && !has_line(v, ONLY_FFMPEG));
        v = request("GET", PLAIN, FFMPEG, NULL);
        expect(v, 200, one);
        assert_true(has_line(v, PRIVATE));
        const struct viewer *child = request("GET", PLAIN "?for=ffmpeg", FFMPEG, NULL);
        RUN_UNTIL(child->status == 200);
        assert_true(has_line(child, ONLY_FFMPEG) && strstr(child->head, SHORT) != NULL);
        expect_refused(PLAIN);
        purge("river");
    }
    assert_int_equal(n_asked, 4);
}

static void keyframes__leave_the_playlist_of_a_granted_quality_public(void **state)
{
    (void)state;
    struct viewer *v = request("GET", PLAIN, FFMPEG, NULL);
    reply_to_ffmpeg(PLAIN "?for=ffmpeg", SHORT "\r\n", one);
    expect(v, 200, one);
    assert_true(has_line(v, SHORT));

    /* It is refused now, so the stored headers don't suit the newer text. */
    v = request("GET", RELOAD(7, 1), FFMPEG, NULL);
    reply_to_ffmpeg(RELOAD(7, 1) "&for=ffmpeg", LONG "\r\n" ONLY_FFMPEG "\r\n", two);
    expect(v, 200, two);
    assert_true(has_line(v, PRIVATE));
    v = request("GET", PLAIN, FFMPEG, NULL);
    reply_to_ffmpeg(PLAIN "?for=ffmpeg", SHORT "\r\n" ONLY_FFMPEG "\r\n", two);
    expect(v, 200, two);
    assert_true(has_line(v, PRIVATE));
}

static void keyframes__are_awaited_from_a_hop_that_lags_and_serve_no_other_reload(void **state)
{
    (void)state;
    fill(PLAIN, four);
    struct viewer *v = request("GET", PLAIN, FFMPEG, NULL);
    reply_to_ffmpeg(PLAIN "?for=ffmpeg", SHORT "\r\n" ONLY_FFMPEG "\r\n", one);
    reply_to_ffmpeg(RELOAD(8, 1) "&for=ffmpeg", LONG "\r\n" ONLY_FFMPEG "\r\n", four);
    expect(v, 200, four);
    assert_true(has_line(v, PRIVATE));
    expect_refused(RELOAD(8, 1));
}

static void parts__are_fetched_ahead_while_they_are_watched(void **state)
{
    (void)state;
    fill(PLAIN, one);
    assert_int_equal(n_fetches(), 1);
    struct viewer *v = get(MEDIA "part-7.0.m4s");
    reply_media(MEDIA "part-7.0.m4s", "a");
    expect(v, 200, "a");
    fill(RELOAD(7, 1), two);
    reply_media(MEDIA "part-7.1.m4s", "b");
    reply_media(MEDIA "part-8.0.m4s", "c");
    expect(get(MEDIA "part-7.1.m4s"), 200, "b");
    expect(get(MEDIA "part-8.0.m4s"), 200, "c");
    clock_ms += 10000;
    fill(RELOAD(8, 1), four);
    assert_int_equal(n_fetches(), 6);
}

static void parts__after_a_missing_one_are_fetched_with_it(void **state)
{
    (void)state;
    fill(PLAIN, four);
    (void)get(MEDIA "part-7.1.m4s");
    assert_int_equal(n_fetches(), 5);
    (void)await_asked(MEDIA "part-8.0.m4s");
    (void)await_asked(MEDIA "part-8.1.m4s");
    (void)await_asked(MEDIA "part-8.2.m4s");
}

static void segment__is_made_of_its_parts(void **state)
{
    (void)state;
    char tag[64];
    fill(PLAIN, two);
    struct viewer *v = get(MEDIA "seg-7.m4s");
    reply_media(MEDIA "part-7.1.m4s", "second");
    reply_media(MEDIA "part-7.0.m4s", "first ");
    expect(v, 200, "first second");
    (void)snprintf(tag, sizeof(tag), "ETag: \"%016llx\"",
                   (unsigned long long)tag_of("first second"));
    assert_true(has_line(v, tag));
    assert_int_equal(n_fetches(), 3);
}

static void segment__is_fetched_when_a_part_is_missing(void **state)
{
    (void)state;
    fill(PLAIN, two);
    struct viewer *v = get(MEDIA "seg-7.m4s");
    reply_media(MEDIA "part-7.0.m4s", "first ");
    reply(MEDIA "part-7.1.m4s", 404, SHORT "\r\n", "no such part");
    reply_media(MEDIA "seg-7.m4s", "whole");
    expect(v, 200, "whole");
}

static void segment__is_not_made_of_parts_from_before_a_purge(void **state)
{
    (void)state;
    fill(PLAIN, two);
    struct viewer *v = get(MEDIA "seg-7.m4s");
    purge("river");
    reply(MEDIA "seg-7.m4s", 410, "", "removed");
    expect(v, 410, "removed");
}

#define MARK      "X-Weir-Cache-Control: public, max-age=60"
#define PROTECTED MARK "\r\nCache-Control: private, no-store\r\n"
#define SEGMENT_7 "/river/" FOLDER "seg-7.m4s"
#define KEEPS     RIGHTS_HEADER ": " RIGHTS_KEEPS "\r\n"

static void expect_forwarded(struct viewer *v, const char *target)
{
    assert_null(http_header(await_asked(target)->ex, RIGHTS_HEADER));
    reply(target, 403, "", "protected");
    expect(v, 403, "protected");
}

static void protected__segment_of_parts_needs_a_ticket_or_a_trusted_child(void **state)
{
    (void)state;
    struct viewer *v = get("/hls/~good/river/source.m3u8");
    assert_string_equal(http_header(await_asked(PLAIN)->ex, RIGHTS_HEADER), RIGHTS_KEEPS);
    reply_entity(PLAIN, PROTECTED, two, 0);
    expect(v, 200, two);
    struct viewer *stranger = get(MEDIA "seg-7.m4s");
    v = get("/hls/~good" SEGMENT_7);
    reply_entity(MEDIA "part-7.0.m4s", PROTECTED, "first ", tag_of("first "));
    reply_entity(MEDIA "part-7.1.m4s", PROTECTED, "second", tag_of("second"));
    expect(v, 200, "first second");
    assert_true(has_line(v, "Cache-Control: private, no-store"));
    assert_false(has_line(v, MARK));
    expect_forwarded(stranger, MEDIA "seg-7.m4s");
    expect_forwarded(get("/hls/~bad" SEGMENT_7), "/hls/~bad" SEGMENT_7);
    expect_forwarded(request("GET", "/hls/~good" SEGMENT_7, KEEPS, NULL), "/hls/~good" SEGMENT_7);
    expect_forwarded(get(RELOAD(8, 0)), RELOAD(8, 0));

    is_from_relay = true;
    v = request("GET", MEDIA "seg-7.m4s", KEEPS, NULL);
    expect(v, 200, "first second");
    assert_true(has_line(v, MARK));
    assert_int_equal(n_fetches(), 3);
}

static void protected__answer_waits_for_the_verdict(void **state)
{
    static const char target[] = "/hls/~new/river/source.m3u8";
    (void)state;
    struct viewer *v = get("/hls/~good/river/source.m3u8");
    reply_entity(PLAIN, PROTECTED, two, 0);
    expect(v, 200, two);
    v = get(target);
    decide_ticket(true);
    expect(v, 200, two);
    v = get(target);
    decide_ticket(false);
    expect_forwarded(v, target);
    http_call_cancel(get(target)->call);
    RUN_UNTIL(gauge("weir_relay_waiting_requests") == 0);
}

static void answer_protected(struct viewer *v, const char *target, bool is_unchecked)
{
    const char *field = http_header(await_asked(target)->ex, RIGHTS_UNCHECKED_HEADER);
    assert_int_equal(field != NULL, is_unchecked);
    reply_entity(target, PROTECTED, two, 0);
    if (v != NULL) {
        expect(v, 200, two);
    }
}

static void protected__fetch_tells_whether_its_viewer_is_admitted(void **state)
{
    static const char low[] = "/hls/river/360p.m3u8";
    static const char thumbnail[] = "/hls/river/thumb.jpg";
    (void)state;
    answer_protected(get("/hls/~good/river/source.m3u8"), PLAIN, true);
    expect_forwarded(get(low), low);
    expect_forwarded(get(thumbnail), thumbnail);
    answer_protected(get("/hls/~good/river/360p.m3u8"), low, false);

    clock_ms += 10000; /* the channel may be public by now */
    answer_protected(get("/hls/~good/river/480p.m3u8"), "/hls/river/480p.m3u8", false);
    clock_ms += 10000;
    struct viewer *stranger = get(thumbnail);
    answer_protected(NULL, thumbnail, true);
    RUN_UNTIL(gauge("weir_relay_waiting_requests") == 0);
    expect_forwarded(stranger, thumbnail);

    is_from_relay = true;
    answer_protected(request("GET", RELOAD(8, 0), KEEPS RIGHTS_UNCHECKED_LINE, NULL), RELOAD(8, 0),
                     true);
    answer_protected(request("GET", RELOAD(8, 1), KEEPS, NULL), RELOAD(8, 1), false);
}

static void protected__poster_of_a_stranger_is_marked(void **state)
{
    static const char poster[] = "/hls/river/00000000000000b2/poster.jpg";
    (void)state;
    answer_protected(get("/hls/~good/river/source.m3u8"), PLAIN, true);
    struct viewer *stranger = get(poster);
    assert_non_null(http_header(await_asked(poster)->ex, RIGHTS_UNCHECKED_HEADER));
    reply(poster, 200, IMMUTABLE, "picture");
    expect(stranger, 200, "picture");
}

static void protected__broadcast_leaves_public_thumbnails_cached(void **state)
{
    static const char thumbnail[] = "/hls/river/00000000000000b2/thumb.jpg";
    (void)state;
    answer_protected(get("/hls/~good/river/source.m3u8"), PLAIN, true);
    struct viewer *stranger = get(thumbnail);
    assert_non_null(http_header(await_asked(thumbnail)->ex, RIGHTS_UNCHECKED_HEADER));
    reply(thumbnail, 200, IMMUTABLE, "picture");
    expect(stranger, 200, "picture");
    expect(get(thumbnail), 200, "picture");
}

static void reload__distant_ones_leave_room_for_players(void **state)
{
    (void)state;
    struct viewer *last = NULL;
    fill(PLAIN, one);
    for (unsigned part = 100; part <= 164; part++) {
        char target[128];
        (void)snprintf(target, sizeof(target), PLAIN "?_HLS_msn=8&_HLS_part=%u", part);
        if (last != NULL) {
            http_call_cancel(last->call);
        }
        last = get(target);
    }
    expect(last, 429, NULL);
    fill(RELOAD(7, 1), two);
}

static void parts__leave_the_cache_of_a_node_after_three_segments(void **state)
{
    (void)state;
    fill(RELOAD(7, 1), two);
    fetch_media(MEDIA "part-7.1.m4s");
    reply_media(MEDIA "part-8.0.m4s", "b");
    expect(get(MEDIA "part-8.0.m4s"), 200, "b");
    clock_ms += 10000; /* ends the reading ahead */
    fill(RELOAD(10, 0), HINT(11.0));
    int64_t before = n_fetches();
    expect(get(MEDIA "part-8.0.m4s"), 200, "b");
    assert_int_equal(n_fetches(), before);
    fetch_media(MEDIA "seg-7.m4s");
    assert_int_equal(n_fetches(), before + 1);
    fetch_media(MEDIA "part-7.1.m4s");
}

static void reply_gzip(const char *target, struct http_body *gzip)
{
    struct http_exchange *ex = take(await_asked(target));
    assert_string_equal(http_header(ex, "accept-encoding"), "gzip");
    http_respond(ex, 200, "text/plain",
                 LONG "\r\nVary: Accept-Encoding\r\nContent-Encoding: gzip\r\n", gzip);
}

static void reload__keeps_the_compressed_bytes_of_its_hop(void **state)
{
    (void)state;
    struct http_body *gzip = http_gzip(four, strlen(four));
    gzip->data[4] = 1; /* a time, which the cache would not write */
    struct viewer *plain = get(RELOAD(8, 1));
    struct viewer *packed = request("GET", RELOAD(8, 1), "Accept-Encoding: gzip\r\n", NULL);
    reply_gzip(RELOAD(8, 1), http_body_ref(gzip));
    expect(plain, 200, four);
    assert_false(has_line(plain, "Content-Encoding: gzip"));
    expect(packed, 200, NULL);
    assert_true(has_line(packed, "Content-Encoding: gzip"));
    assert_int_equal(packed->body.len, gzip->len);
    assert_memory_equal(packed->body.data, gzip->data, gzip->len);
    assert_null(http_gunzip(gzip->data, gzip->len, strlen(four) - 1));
    http_body_unref(gzip);
}

static void reload__with_damaged_gzip_is_forwarded(void **state)
{
    (void)state;
    struct http_body *gzip = http_gzip(four, strlen(four));
    gzip->data[gzip->len - 8] ^= 1;
    struct viewer *v = get(RELOAD(8, 1));
    reply_gzip(RELOAD(8, 1), gzip);
    reply(RELOAD(8, 1), 200, LONG "\r\n", four);
    expect(v, 200, four);
}

int run_live_tests(void)
{
    const struct CMUnitTest tests[] = {
        HOPS_TEST(media__of_each_quality_has_connections_of_its_own),
        HOPS_TEST(reload__is_combined_whatever_its_query_looks_like),
        HOPS_TEST(reload__of_an_earlier_broadcast_is_not_served),
        HOPS_TEST(reload__distant_ones_leave_room_for_players),
        HOPS_TEST(plain__follows_the_newest_blocking_answer),
        HOPS_TEST(plain__is_not_taken_from_a_hop_that_lags),
        HOPS_TEST(plain__is_not_older_than_an_answer_of_another_process),
        HOPS_TEST(plain__is_not_live_after_another_process_has_served_its_end),
        HOPS_TEST(plain__waits_for_a_hop_that_lags_also_after_a_purge),
        HOPS_TEST(plain__fails_while_the_hop_stays_behind),
        HOPS_TEST(keyframes__are_shared_only_by_caches_that_keep_them_apart),
        HOPS_TEST(keyframes__leave_the_playlist_of_a_granted_quality_public),
        HOPS_TEST(keyframes__are_awaited_from_a_hop_that_lags_and_serve_no_other_reload),
        HOPS_TEST(parts__are_fetched_ahead_while_they_are_watched),
        HOPS_TEST(parts__after_a_missing_one_are_fetched_with_it),
        cmocka_unit_test_setup_teardown(parts__leave_the_cache_of_a_node_after_three_segments,
                                        hops_setup_node, hops_teardown),
        HOPS_TEST(reload__keeps_the_compressed_bytes_of_its_hop),
        HOPS_TEST(reload__with_damaged_gzip_is_forwarded),
        HOPS_TEST(segment__is_made_of_its_parts),
        HOPS_TEST(protected__segment_of_parts_needs_a_ticket_or_a_trusted_child),
        HOPS_TEST(protected__answer_waits_for_the_verdict),
        HOPS_TEST(protected__fetch_tells_whether_its_viewer_is_admitted),
        HOPS_TEST(protected__poster_of_a_stranger_is_marked),
        HOPS_TEST(protected__broadcast_leaves_public_thumbnails_cached),
        HOPS_TEST(segment__is_fetched_when_a_part_is_missing),
        HOPS_TEST(segment__is_not_made_of_parts_from_before_a_purge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
