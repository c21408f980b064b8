/* Which renditions a stream gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../media_golden.h"
#include "media/intake/intake.h"
#include "media/intake/plan.h"

#define ALL          "1080p60 720p60 720p 480p 360p 160p audio"
#define H264(n, ...) (&(struct plan_input){.lines = (n), .common = true, __VA_ARGS__})

static const char *names(const struct plan_input *in, const char *ladder, bool keyless)
{
    static char text[256];
    struct plan plan;
    int n = 0;
    text[0] = '\0';
    (void)plan_make(in, ladder, keyless, &plan);
    for (unsigned i = 1; plan.names[i][0] != '\0'; i++) {
        n += snprintf(text + n, sizeof(text) - (size_t)n, "%s%s", i > 1 ? " " : "", plan.names[i]);
    }
    return text;
}

static void ladder__never_has_more_lines_or_frames_than_the_source(void **state)
{
    (void)state;
    assert_string_equal(names(H264(1440, .fast = true), ALL, false), ALL);
    assert_string_equal(names(H264(1440, ), ALL, false), "1080p 720p 480p 360p 160p audio");
    assert_string_equal(names(H264(720, .fast = true), ALL, false), "720p 480p 360p 160p audio");
    assert_string_equal(names(H264(360, ), "360p", false), "");
}

static void source__that_players_need_otherwise_gets_a_copy(void **state)
{
    (void)state;
    assert_string_equal(names(H264(480, ), ALL, true), "360p 160p 480p audio");
    assert_string_equal(names(H264(720, ), "360p", true), "360p full");
    assert_string_equal(names(H264(2160, ), "1080p60", true), "1080p");
    assert_string_equal(names(H264(720, ), "none", true), "");
    assert_string_equal(names(H264(720, ), "0p", true), "");
    assert_string_equal(names(H264(720, .opus = true), "360p", false), "360p track0");
    assert_string_equal(names(&(struct plan_input){.lines = 720, .video_tracks = 2}, "360p", false),
                        "360p full track1");
}

/* --- Recordings of Enhanced RTMP --- */

static struct {
    struct plan_input input;
    struct codec_video video;
    unsigned pictures[2], sounds[2];
    int64_t key_pts;
} r;

static void on_track(void *data, const struct wire_track *t)
{
    (void)data;
    if (t->track == 0 && t->type == WIRE_VIDEO_CONFIG) {
        assert_int_equal(codec_video_parse(t->config, t->config_len, &r.video, NULL), 0);
    }
    plan_see(&r.input, t);
    r.pictures[t->track] += t->type == WIRE_VIDEO;
    r.sounds[t->track] += t->type == WIRE_AUDIO;
    if (t->video.key) { /* that of track 0 comes first */
        r.key_pts = t->track == 0 ? t->video.dts + t->video.composition : r.key_pts;
        assert_true(llabs(t->video.dts + t->video.composition - r.key_pts) <= 90);
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    fail_msg("skipped: %s", what);
}

static void on_message(void *data, bool video, uint32_t ms, const uint8_t *body, size_t len)
{
    assert_int_equal(intake_media(data, video ? RTMP_VIDEO : RTMP_AUDIO, ms, body, len, NULL), 0);
}

static void check(const char *file, const char *codec, const char *renditions)
{
    const struct intake_events events = {NULL, on_skipped, on_track};
    struct intake *intake = NULL;
    memset(&r, 0, sizeof(r));
    assert_int_equal(intake_new(1000, &events, &intake), 0);
    golden_messages(file, on_message, intake);
    intake_free(intake);
    assert_string_equal(r.video.name, codec);
    assert_true(r.video.width == 320 && r.video.height == 180);
    assert_int_equal(r.pictures[0], 120);
    assert_string_equal(names(&r.input, "90p", false), renditions);
}

static void recordings__have_their_codecs_and_tracks(void **state)
{
    (void)state;
    check("rtmp_hevc.bin", "hvc1.1.6.L60.90", "90p full");
    check("rtmp_av1_opus.bin", "av01.0.00M.08", "90p full");
    assert_true(r.input.opus && r.sounds[0] == 401);
    check("rtmp_multitrack.bin", "avc1.64000c", "track1 audio audio1");
    assert_true(r.pictures[1] == 120 && r.sounds[1] == r.sounds[0]);
}

static uint32_t pausable(struct plan_input in, bool keyless)
{
    struct plan plan; /* 360p, then any copy, then sound */
    in.lines = 720;
    bool replaces = plan_make(&in, "360p audio", keyless, &plan);
    return plan_pausable(&in, &plan, replaces, &plan);
}

static void renditions__may_pause_unless_recordings_need_them(void **state)
{
    (void)state;
    assert_int_equal(pausable((struct plan_input){.common = true}, false), 2 | 4);
    assert_int_equal(pausable((struct plan_input){.codec = CODEC_HEVC}, false), 2 | 8);
    assert_int_equal(pausable((struct plan_input){.common = true, .flawed = true}, false), 2 | 8);
    assert_int_equal(pausable((struct plan_input){.common = true}, true), 8);
    assert_int_equal(pausable((struct plan_input){.common = true, .audio_tracks = 2}, false), 2);
    struct plan_input opus = {.common = true, .opus = true};
    assert_int_equal(pausable(opus, false), 2 | 8);
    struct plan_input surround = {.common = true, .surround = true, .mixes_to_stereo = true};
    assert_int_equal(pausable(surround, false), 2 | 8);
}

static void full_size__always_exists_with_stereo_aac(void **state)
{
    (void)state;
    assert_string_equal(names(H264(720, .surround = true), "360p", false), "360p");
    assert_string_equal(names(H264(720, .surround = true, .mixes_to_stereo = true), "360p", false),
                        "360p track0");
    assert_string_equal(names(H264(720, .opus = true, .flawed = true), "360p", false), "360p full");
    struct plan_input hevc = {.lines = 1080, .codec = CODEC_HEVC, .opus = true};
    assert_string_equal(names(&hevc, "360p", false), "360p full");
    assert_string_equal(names(&hevc, "none", false), "");
    hevc.lines = 2160;
    assert_string_equal(names(&hevc, "360p", false), "360p full track0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renditions__may_pause_unless_recordings_need_them),
        cmocka_unit_test(full_size__always_exists_with_stereo_aac),
        cmocka_unit_test(ladder__never_has_more_lines_or_frames_than_the_source),
        cmocka_unit_test(source__that_players_need_otherwise_gets_a_copy),
        cmocka_unit_test(recordings__have_their_codecs_and_tracks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
