/* Parsing of playlists and parts by the workloads' viewers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "jepsen/workloads/hls.h"

#define FOLDER "tests/golden/playlist/"

static char text[1u << 16];
static struct hls_playlist p;

static size_t load(const char *name)
{
    char path[128];
    (void)snprintf(path, sizeof(path), FOLDER "%s", name);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    size_t n = fread(text, 1, sizeof(text) - 1, f);
    (void)fclose(f);
    text[n] = '\0';
    return n;
}

static void playlist__of_a_live_channel_is_read(void **state)
{
    (void)state;
    assert_null(hls_parse(text, load("live.m3u8"), &p));
    assert_string_equal(p.broadcast, "00000000000000ab");
    assert_int_equal(p.first, 100);
    assert_int_equal(p.target_ms, 2000);
    assert_int_equal(p.hold_back_ms, 1230);
    assert_false(p.ended);
    assert_true(p.hinted);
    assert_true(p.n_segments > 10);
    assert_int_equal(p.parts[0].msn, 109);
    assert_int_equal(p.parts[0].part, 0);
    assert_int_equal(p.parts[0].duration_ms, 400);
    assert_int_equal(p.parts[6].msn, 110);
    assert_int_equal(p.parts[6].part, 1);
}

static void playlist__of_an_ended_broadcast_says_so(void **state)
{
    (void)state;
    assert_null(hls_parse(text, load("vod.m3u8"), &p));
    assert_true(p.ended);
    assert_true(p.n_segments > 0);
}

static void playlist__with_a_segment_at_the_wrong_position_is_malformed(void **state)
{
    (void)state;
    size_t n = load("live.m3u8");
    char *at = strstr(text, "seg-103");
    assert_non_null(at);
    memcpy(at, "seg-104", 7);
    assert_non_null(hls_parse(text, n, &p));
    assert_non_null(hls_parse("hello", 5, &p));
    assert_non_null(hls_parse("", 0, &p));
    assert_non_null(hls_parse("#EXTM3U\n", 8, &p));
}

/* An ended broadcast's playlist in which segment `place` is replaced by another one. */
static const char *parse_with(unsigned place, const char *rendition, unsigned msn)
{
    int n =
        snprintf(text, sizeof(text), "#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXT-X-MEDIA-SEQUENCE:5\n");
    for (unsigned i = 5; i < 9; i++) {
        n += snprintf(text + n, sizeof(text) - (size_t)n, "00000000000000ab/%s/seg-%u.m4s\n",
                      i == place ? rendition : "72p", i == place ? msn : i);
    }
    n += snprintf(text + n, sizeof(text) - (size_t)n, "#EXT-X-ENDLIST\n");
    return hls_parse(text, (size_t)n, &p);
}

static void playlist__has_the_sources_segment_only_at_its_own_position(void **state)
{
    (void)state;
    assert_null(parse_with(6, "source", 6));
    assert_int_equal(p.n_segments, 4);
    assert_false(p.segments[0].source);
    assert_true(p.segments[1].source);
    assert_int_equal(p.segments[1].msn, 6);
    assert_non_null(parse_with(6, "source", 7));
    assert_non_null(parse_with(6, "72p", 5));
}

static const char *parse_skip(const char *type, const char *mark)
{
    int n = snprintf(text, sizeof(text),
                     "#EXTM3U\n#EXT-X-TARGETDURATION:2\n%s\n#EXT-X-GAP\n"
                     "00000000000000ab/source/gap-0.m4s\n%s\n"
                     "#EXT-X-MAP:URI=\"00000000000000ab/source/init-65.mp4\"\n"
                     "00000000000000ab/source/seg-1025.m4s\n",
                     type, mark);
    return hls_parse(text, (size_t)n, &p);
}

static void recording__skips_numbers_only_at_a_discontinuity(void **state)
{
    (void)state;
    assert_null(parse_skip("#EXT-X-PLAYLIST-TYPE:EVENT", "#EXT-X-DISCONTINUITY"));
    assert_true(p.segments[0].unrecorded);
    assert_false(p.segments[1].unrecorded);
    assert_int_equal(p.init, 65);
    assert_non_null(parse_skip("#EXT-X-PLAYLIST-TYPE:EVENT", ""));
    assert_non_null(parse_skip("", "#EXT-X-DISCONTINUITY"));
}

static void hash__ignores_lines_about_other_renditions(void **state)
{
    static const char a[] = "#EXTM3U\n#EXT-X-RENDITION-REPORT:URI=\"x\",LAST-MSN=1\nend";
    static const char b[] = "#EXTM3U\n#EXT-X-RENDITION-REPORT:URI=\"x\",LAST-MSN=22\nend";
    static const char c[] = "#EXTM3U\nend.";
    (void)state;
    assert_int_equal(hls_hash(a, sizeof(a) - 1), hls_hash(b, sizeof(b) - 1));
    assert_int_not_equal(hls_hash(a, sizeof(a) - 1), hls_hash(c, sizeof(c) - 1));
}

#define MARK(session, frame) HLS_MARK_SESSION #session HLS_MARK_FRAME #frame "\x80"

static void sessions__are_identified_by_their_marks(void **state)
{
    static const char bytes[] = "xx" MARK(12, 0) "yy" MARK(12, 1) MARK(3, 0) HLS_MARK_SESSION "4";
    unsigned sessions[HLS_MARKS_MAX];
    (void)state;
    assert_int_equal(hls_sessions(bytes, sizeof(bytes) - 1, sessions), 2);
    assert_int_equal(sessions[0], 12);
    assert_int_equal(sessions[1], 3);
    assert_int_equal(hls_sessions(bytes, 0, sessions), 0);
}

static void frames__are_listed_as_runs_of_one_session(void **state)
{
    static const char bytes[] = MARK(2, 8) "x" MARK(2, 9) MARK(2, 11) MARK(3, 12) MARK(3, 13);
    struct strbuf out = strbuf_over(text, sizeof(text));
    (void)state;
    hls_put_frames(&out, 7, bytes, 0);
    hls_put_frames(&out, 7, bytes, sizeof(bytes) - 1);
    assert_string_equal(text, "[7 2 8 9] [7 2 11 11] [7 3 12 13]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(playlist__of_a_live_channel_is_read),
        cmocka_unit_test(playlist__of_an_ended_broadcast_says_so),
        cmocka_unit_test(playlist__with_a_segment_at_the_wrong_position_is_malformed),
        cmocka_unit_test(playlist__has_the_sources_segment_only_at_its_own_position),
        cmocka_unit_test(recording__skips_numbers_only_at_a_discontinuity),
        cmocka_unit_test(hash__ignores_lines_about_other_renditions),
        cmocka_unit_test(sessions__are_identified_by_their_marks),
        cmocka_unit_test(frames__are_listed_as_runs_of_one_session),
    };
    return cmocka_run_group_tests_name("jepsen_hls", tests, NULL, NULL);
}
