#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "media/package/packager.h"
#include "media/package/part_length.h"

#define HZ        CMAF_VIDEO_HZ
#define PART      44820u /* 498 ms */
#define SEGMENT   (2 * HZ)
#define PARTS_MAX 512

static const uint8_t AVC[] = {
    0x01, 0x64, 0x00, 0x28, 0xff, 0xe1, 0x00, 0x1b, 0x67, 0x64, 0x00, 0x28, 0xac, 0xd9, 0x40, 0x78,
    0x02, 0x27, 0xe5, 0xc0, 0x44, 0x00, 0x00, 0x03, 0x00, 0x04, 0x00, 0x00, 0x03, 0x00, 0xf0, 0x3c,
    0x60, 0xc6, 0x58, 0x01, 0x00, 0x06, 0x68, 0xeb, 0xe3, 0xcb, 0x22, 0xc0, 0xfd, 0xf8, 0xf8, 0x00};
static const uint8_t AAC[] = {0x11, 0x90};

struct made {
    uint64_t msn;
    uint32_t part, duration, n_video, n_audio;
    int64_t start, video_dts;
    bool independent, last;
};

struct run {
    struct packager *p;
    struct made parts[PARTS_MAX];
    unsigned n, configs, configs_again;
    bool sound;
    int64_t audio_at;
};

static int on_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                     uint64_t first_msn, bool again)
{
    struct run *r = data;
    (void)first_msn;
    assert_int_equal(video->width, 1920);
    r->sound = audio != NULL;
    r->configs++;
    r->configs_again += again;
    return 0;
}

static int on_part(void *data, const struct packager_part *part)
{
    struct run *r = data;
    assert_true(r->n < PARTS_MAX);
    r->parts[r->n++] = (struct made){part->msn,
                                     part->part,
                                     part->duration,
                                     part->video.n_samples,
                                     part->audio.n_samples,
                                     part->start,
                                     part->video.dts,
                                     part->independent,
                                     part->last};
    return 0;
}

static void open_with(struct run *r, struct packager_options options, bool sound)
{
    memset(r, 0, sizeof(*r));
    struct packager_events events = {r, on_config, on_part};
    assert_int_equal(packager_new(&options, &events, &r->p), 0);
    assert_int_equal(packager_video_config(r->p, AVC, sizeof(AVC), NULL), 0);
    if (sound) {
        assert_int_equal(packager_audio_config(r->p, AAC, sizeof(AAC), NULL), 0);
    }
}

static void open_run(struct run *r, uint64_t msn, bool sound)
{
    open_with(r,
              (struct packager_options){.part_ticks = PART, .segment_ticks = SEGMENT, .msn = msn},
              sound);
}

/* A frame at a time in ms, rounded like FLV does; first the audio up to that time. */
static void frame(struct run *r, int64_t ms, bool key, bool sound)
{
    static const uint8_t data[4] = {0};
    while (sound && r->audio_at * 1000 / 48000 <= ms) {
        struct wire_audio a = {r->audio_at, data, 2};
        assert_int_equal(packager_audio(r->p, &a, NULL), 0);
        r->audio_at += 1024;
    }
    struct wire_video v = {ms * 90, 0, key, data, 4};
    assert_int_equal(packager_video(r->p, &v, NULL), 0);
}

/* `n` frames at fps_milli / 1000 a second, a key frame each `gop`, starting with frame `first`. */
static void frames(struct run *r, unsigned first, unsigned n, unsigned fps_milli, unsigned gop,
                   bool sound)
{
    for (unsigned i = first; i < first + n; i++) {
        frame(r, (int64_t)i * 1000000 / fps_milli, i % gop == 0, sound);
    }
}

static void close_run(struct run *r)
{
    assert_int_equal(packager_finish(r->p, NULL), 0);
    packager_free(r->p);
}

/* Checks the rules of LL-HLS for every part, and that no time is lost or overlaps. */
static void check_rules(const struct run *r, uint64_t msn)
{
    int64_t at = r->n > 0 ? r->parts[0].start : 0;
    uint32_t part = 0;
    for (unsigned i = 0; i < r->n; i++) {
        const struct made *m = &r->parts[i];
        assert_int_equal(m->msn, msn);
        assert_int_equal(m->part, part);
        assert_int_equal(m->start, at);
        assert_true(m->duration <= PART);
        assert_true(m->last || m->duration * 100 >= PART * 85);
        assert_true(m->n_video + m->n_audio > 0);
        assert_true(m->independent == (m->part == 0) || m->part > 0);
        at += m->duration;
        part = m->last ? 0 : part + 1;
        msn += m->last;
    }
}

static void finish__adds_the_audio_of_frames_that_are_shown_later(void **state)
{
    (void)state;
    static struct run r;
    static const uint8_t data[4] = {0}, surround[] = {0x11, 0xb0};
    const struct wire_video key = {0, 100 * 90, true, data, 4};
    for (unsigned converted_ms = 0; converted_ms <= 100; converted_ms += 100) {
        open_run(&r, 0, true);
        if (converted_ms > 0) {
            assert_int_equal(packager_audio_config(r.p, surround, sizeof(surround), NULL), 0);
        }
        assert_int_equal(packager_video(r.p, &key, NULL), 0);
        frames(&r, 1, 4, 25000, 50, true);
        close_run(&r);
        assert_int_equal(r.n, 1);
        assert_int_equal(r.parts[0].n_audio, (200 + 100 + converted_ms) * 48 / 1024);
    }
}

static void finish__begins_an_additional_part_with_the_frame_that_is_shown_last(void **state)
{
    (void)state;
    static struct run r;
    static const uint8_t data[4] = {0};
    const int32_t step = HZ / 25;
    const int32_t n = ((int32_t)PART / step) - 1; /* the last one lacks its two B-frames */
    const struct wire_video last = {(int64_t)(n - 1) * step, 2 * step, false, data, 4};
    open_run(&r, 0, true);
    frames(&r, 0, (unsigned)n - 1, 25000, 50, true);
    assert_int_equal(packager_video(r.p, &last, NULL), 0);
    close_run(&r);
    check_rules(&r, 0);
    assert_int_equal(r.n, 2);
    assert_int_equal(r.parts[1].n_video, 1);
    assert_int_equal(r.parts[1].duration, step);
}

static void parts__follow_the_rules_at_every_usual_frame_rate(void **state)
{
    (void)state;
    static const unsigned rates[] = {10000, 12000, 15000, 23976, 24000,  25000, 29970, 30000,
                                     48000, 50000, 59940, 60000, 120000, 3000,  5000,  7000};
    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        struct run *r = calloc(1, sizeof(*r));
        assert_non_null(r);
        open_run(r, 5, true);
        frames(r, 0, rates[i] * 20 / 1000, rates[i], (rates[i] * 2 + 500) / 1000, true);
        close_run(r);
        assert_true(r->n >= 40);
        check_rules(r, 5);
        free(r);
    }
}

static void segments__end_at_the_first_key_frame_after_two_seconds(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    frames(&r, 0, 300, 30000, 45, true); /* key frames each 1.5 s: segments of 3 s */
    close_run(&r);
    check_rules(&r, 0);
    for (unsigned i = 0; i < r.n; i++) {
        if (r.parts[i].part == 0) {
            assert_int_equal(r.parts[i].start, (int64_t)r.parts[i].msn * 3 * HZ);
            assert_true(r.parts[i].independent);
        }
    }
}

static void parts__are_the_same_when_fed_again_from_a_segments_key_frame(void **state)
{
    (void)state;
    struct run whole, again;
    open_run(&whole, 0, true);
    frames(&whole, 0, 299, 29970, 60, true);
    close_run(&whole);
    open_run(&again, 3, true);
    /* The third segment starts with frame 180; the earlier audio is gone. */
    again.audio_at = whole.audio_at;
    for (int64_t ms = 179 * 1000000ll / 29970; again.audio_at * 1000 / 48000 > ms;) {
        again.audio_at -= 1024;
    }
    again.audio_at += 1024;
    frames(&again, 180, 299 - 180, 29970, 60, true);
    close_run(&again);
    unsigned first = 0;
    while (whole.parts[first].msn < 3) {
        first++;
    }
    assert_int_equal(whole.n - first, again.n);
    for (unsigned i = 0; i < again.n; i++) {
        const struct made *a = &whole.parts[first + i], *b = &again.parts[i];
        assert_true(a->msn == b->msn && a->part == b->part && a->start == b->start);
        assert_true(a->duration == b->duration && a->last == b->last);
        assert_true(a->n_video == b->n_video && (i == 0 || a->n_audio == b->n_audio));
    }
}

static void late_frame__closes_the_part_at_its_target(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, false);
    frames(&r, 0, 12, 30000, 60, false); /* up to 366 ms */
    frame(&r, 900, false, false);
    frame(&r, 933, false, false);
    close_run(&r);
    assert_int_equal(r.parts[0].duration, PART);
    assert_int_equal(r.parts[0].n_video, 12);
    assert_int_equal(r.parts[1].n_video, 2);
}

static void no_key_frame__is_an_error_after_seventy_seconds(void **state)
{
    (void)state;
    struct run r;
    struct error err;
    open_run(&r, 0, false);
    frames(&r, 0, 2100, 30000, 3000, false);
    static const uint8_t data[4] = {0};
    struct wire_video v = {70100 * 90, 0, false, data, 4};
    assert_int_equal(packager_video(r.p, &v, &err), WEIR_EPROTO);
    assert_non_null(strstr(err.text, "keyframe interval"));
    packager_free(r.p);
}

static void frames_before_the_first_key_frame__are_dropped(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    frames(&r, 7, 113, 30000, 60, true); /* the first key frame is number 60 */
    close_run(&r);
    assert_int_equal(r.parts[0].start, 2 * HZ);
    assert_int_equal(r.configs, 1);
}

static void repeated_configuration__changes_nothing(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    frames(&r, 0, 60, 30000, 60, true);
    assert_int_equal(packager_video_config(r.p, AVC, sizeof(AVC), NULL), 0);
    assert_int_equal(packager_audio_config(r.p, AAC, sizeof(AAC), NULL), 0);
    frames(&r, 60, 60, 30000, 60, true);
    close_run(&r);
    assert_int_equal(r.configs, 1);
}

static void new_configuration__starts_a_segment_at_the_next_key_frame(void **state)
{
    (void)state;
    struct run r;
    uint8_t other[sizeof(AVC)];
    memcpy(other, AVC, sizeof(AVC));
    other[3] = 0x29; /* another level */
    open_run(&r, 0, true);
    frames(&r, 0, 20, 30000, 30, true);
    assert_int_equal(packager_video_config(r.p, other, sizeof(other), NULL), 0);
    frames(&r, 20, 30, 30000, 30, true);
    close_run(&r);
    assert_int_equal(r.configs, 2);
    assert_int_equal(r.configs_again, 1);
    unsigned last = 0;
    while (!r.parts[last].last) {
        last++;
    }
    assert_int_equal(r.parts[last].start + r.parts[last].duration, HZ);
}

static void late_audio__is_added_with_a_new_configuration(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, false);
    frames(&r, 0, 60, 30000, 60, false);
    assert_false(r.sound);
    assert_int_equal(packager_audio_config(r.p, AAC, sizeof(AAC), NULL), 0);
    r.audio_at = 2 * 48000;
    frames(&r, 60, 60, 30000, 60, true);
    close_run(&r);
    assert_true(r.sound);
    assert_int_equal(r.configs_again, 1);
}

static void check_sound(const struct run *r)
{
    for (unsigned i = 0; i < r->n; i++) {
        assert_true(r->parts[i].n_audio > 0);
    }
}

/* No segment rounds to more than the target duration. Returns how many start without a key
 * frame. */
static unsigned check_target(const struct run *r, uint32_t target_s)
{
    int64_t begin = r->parts[0].start;
    unsigned dependent = 0;
    for (unsigned i = 0; i < r->n; i++) {
        const struct made *m = &r->parts[i];
        begin = m->part == 0 ? m->start : begin;
        dependent += m->part == 0 && !m->independent;
        assert_true(m->duration <= PART);
        assert_true(!m->last || m->start + m->duration - begin < (int64_t)target_s * HZ + HZ / 2);
    }
    return dependent;
}

static void first_segment__decides_the_target_duration(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    frames(&r, 0, 120, 30000, 30, true);
    frames(&r, 120, 901, 30000, 240, true); /* key frames 8 s apart from now on */
    close_run(&r);
    assert_int_equal(check_target(&r, 2), 11);
}

static void segments__end_early_when_the_next_key_frame_would_be_too_late(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    packager_set_target(r.p, 2000);
    frames(&r, 0, 900, 30000, 45, true); /* 1.5 s: two of them are 3 s */
    close_run(&r);
    assert_int_equal(check_target(&r, 2), 0);
    for (unsigned i = 0; i < r.n; i++) {
        assert_true(r.parts[i].part > 0 || r.parts[i].start % (HZ * 3 / 2) == 0);
    }
}

static void key_frame_interval__is_read_from_x264_despite_a_scene_cut(void **state)
{
    (void)state;
    static const char options[] = "x264 - options: cabac=1 keyint=250 keyint_min=25 scenecut=40";
    struct run r;
    open_run(&r, 0, true);
    struct wire_video v = {0, 0, true, (const uint8_t *)options, sizeof(options)};
    assert_int_equal(packager_video(r.p, &v, NULL), 0);
    for (int64_t i = 1; i < 900; i++) {
        frame(&r, i * 1000 / 30, i % 250 == 71, true);
    }
    close_run(&r);
    assert_int_equal(check_target(&r, 8), 0);
    assert_int_equal(r.parts[6].msn, 1);
    assert_true(r.parts[6].start < 5 * HZ / 2);
}

static void audio_pause__is_filled_with_silence(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    for (unsigned i = 0; i < 900;
         i++) { /* 3 s of pause after 9 s, then no key frame for a second */
        bool pause = i >= 270 && i < 360;
        r.audio_at = pause ? 12 * 48000 : r.audio_at;
        if (!pause) {
            frame(&r, (int64_t)i * 1000 / 30, i % 60 == 0 && i != 360, true);
        }
    }
    close_run(&r);
    (void)check_target(&r, 2);
    check_sound(&r);
}

static void first_segment__ends_after_20_s_without_a_key_frame(void **state)
{
    (void)state;
    struct run r;
    open_run(&r, 0, true);
    frames(&r, 0, 1950, 30000, 1800, true);
    close_run(&r);
    assert_int_equal(check_target(&r, PACKAGER_SEGMENT_MAX_S), 2);
}

#define EVEN_TARGET_MS 430

/* GOPs from number `first` to the eighth, and the key frame after them. */
static void run_evenly(struct run *r, unsigned fps_milli, unsigned gop, unsigned first)
{
    const int64_t first_ms = (int64_t)first * gop * 1000000 / fps_milli;
    const int64_t before_ms = first > 0 ? (int64_t)(first - 1) * gop * 1000000 / fps_milli : 0;
    const struct packager_options options = {.part_ticks = part_limit_of_target(EVEN_TARGET_MS),
                                             .segment_ticks = SEGMENT,
                                             .has_even_parts = true,
                                             .gop_ticks = (uint32_t)(first_ms - before_ms) * 90};
    open_with(r, options, true);
    r->audio_at = first_ms * 48;
    frames(r, first * gop, ((8 - first) * gop) + 1, fps_milli, gop, true);
    packager_free(r->p);
}

static void even_parts__are_equal_with_usual_settings(void **state)
{
    (void)state;
    static const unsigned rates[] = {5, 10, 15, 20, 25, 30, 50, 60, 120};
    static struct run r;
    assert_int_equal(part_even_target_ms(500, 2000), EVEN_TARGET_MS);
    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        run_evenly(&r, rates[i] * 1000, 2 * rates[i], 0);
        assert_int_equal(r.n, 8 * 5);
        for (unsigned k = 0; k < r.n; k++) {
            assert_int_equal(r.parts[k].duration, 400 * 90);
        }
    }
}

static void check_even_run(unsigned fps_milli, unsigned gop)
{
    static struct run r, successor;
    run_evenly(&r, fps_milli, gop, 0);
    for (const struct made *m = r.parts; m < r.parts + r.n; m++) {
        assert_in_range(m->duration, m->last ? 1 : EVEN_TARGET_MS * 90 * 85 / 100,
                        EVEN_TARGET_MS * 90);
        if (m->msn > 0 && m->duration <= 200 * 90) { /* the first GOP's length is unknown */
            fail_msg("%u mHz, GOP of %u: a part of %u ms", fps_milli, gop, m->duration / 90);
        }
    }
    run_evenly(&successor, fps_milli, gop, 4);
    for (unsigned i = 1; i <= successor.n; i++) {
        assert_int_equal(successor.parts[successor.n - i].start, r.parts[r.n - i].start);
        assert_int_equal(successor.parts[successor.n - i].n_video, r.parts[r.n - i].n_video);
    }
}

static void even_parts__are_long_enough_and_repeatable_for_any_regular_gop(void **state)
{
    (void)state;
    static const unsigned rates[] = {3000,  4000,  5000,  6000,  7500,  8000,  10000,
                                     12000, 12500, 15000, 20000, 23976, 24000, 25000,
                                     29970, 30000, 48000, 50000, 59940, 60000};
    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        for (unsigned gop = (rates[i] + 999) / 1000; gop <= 5 * rates[i] / 1000; gop++) {
            if (gop * 1000000 / rates[i] / 10 != 195) { /* rounding decides where segments end */
                check_even_run(rates[i], gop);
            }
        }
    }
}

static void end__includes_a_frame_whose_b_frames_are_lost(void **state)
{
    (void)state;
    static const uint8_t data[4] = {0};
    static const int32_t shown[] = {0, 3, 1, 2, 6, 4, 5};
    static const int32_t lengths[] = {1, 4, 4, 4, 7, 7, 7};
    const int32_t step = HZ / 30;
    for (int32_t n = 1; n <= 7; n++) {
        struct run *r = calloc(1, sizeof(*r));
        assert_non_null(r);
        open_run(r, 0, false);
        for (int32_t i = 0; i < n; i++) {
            const struct wire_video v = {(int64_t)i * step, (shown[i] + 1 - i) * step, i == 0, data,
                                         4};
            assert_int_equal(packager_video(r->p, &v, NULL), 0);
        }
        close_run(r);
        assert_int_equal(r->n, 1);
        assert_int_equal(r->parts[0].duration, lengths[n - 1] * step);
        free(r);
    }
}

static void end__gives_a_segment_of_one_frame_some_audio(void **state)
{
    (void)state;
    struct run *r = calloc(1, sizeof(*r));
    assert_non_null(r);
    open_run(r, 0, true);
    frames(r, 0, 121, 60000, 120, true);
    close_run(r);
    const struct made *last = &r->parts[r->n - 1];
    assert_true(last->msn == 1 && last->n_video == 1 && last->n_audio == 1);
    free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finish__adds_the_audio_of_frames_that_are_shown_later),
        cmocka_unit_test(finish__begins_an_additional_part_with_the_frame_that_is_shown_last),
        cmocka_unit_test(parts__follow_the_rules_at_every_usual_frame_rate),
        cmocka_unit_test(end__includes_a_frame_whose_b_frames_are_lost),
        cmocka_unit_test(end__gives_a_segment_of_one_frame_some_audio),
        cmocka_unit_test(segments__end_at_the_first_key_frame_after_two_seconds),
        cmocka_unit_test(parts__are_the_same_when_fed_again_from_a_segments_key_frame),
        cmocka_unit_test(first_segment__ends_after_20_s_without_a_key_frame),
        cmocka_unit_test(late_frame__closes_the_part_at_its_target),
        cmocka_unit_test(no_key_frame__is_an_error_after_seventy_seconds),
        cmocka_unit_test(frames_before_the_first_key_frame__are_dropped),
        cmocka_unit_test(repeated_configuration__changes_nothing),
        cmocka_unit_test(new_configuration__starts_a_segment_at_the_next_key_frame),
        cmocka_unit_test(late_audio__is_added_with_a_new_configuration),
        cmocka_unit_test(first_segment__decides_the_target_duration),
        cmocka_unit_test(segments__end_early_when_the_next_key_frame_would_be_too_late),
        cmocka_unit_test(key_frame_interval__is_read_from_x264_despite_a_scene_cut),
        cmocka_unit_test(even_parts__are_equal_with_usual_settings),
        cmocka_unit_test(even_parts__are_long_enough_and_repeatable_for_any_regular_gop),
        cmocka_unit_test(audio_pause__is_filled_with_silence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
