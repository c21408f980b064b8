/* Encoders with realistic flaws, simulated by time stamps alone: a day of a stream takes a
 * moment. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "media/codec/codec.h"
#include "media/intake/freeze.h"
#include "media/intake/intake.h"
#include "media/intake/still.h"
#include "media/intake/timeline.h"

#define START_MS       1000
#define RATE           48000
#define FRAME          1024
#define TICKS_MS       (TIMELINE_HZ / 1000)
#define PARAMETERS_LEN 43 /* of the still picture, with their lengths */
#define FPS            25
#define STEP_MS        (1000 / FPS)

static const uint8_t STEREO[] = {0x11, 0x90};

struct run {
    struct intake *in;
    struct error err;
    int rc;
    unsigned configs, pictures, keys, sounds, silent, skipped, stills;
    int64_t last_dts, last_samples; /* -1: none */
    int64_t first_samples, first_dts;
    unsigned unplayable; /* audio frames before the first video frame */
    int64_t widest_ms;   /* longest interval between two pictures */
    uint8_t audio_config[CODEC_AUDIO_CONFIG_MAX];
    size_t last_len;
    uint8_t last[64]; /* start of the last picture */
    const char *what;
    uint8_t sound; /* marks the audio frames sent by the test */
    int64_t sound_at;
};

static void on_config(void *data, enum wire_type type, const uint8_t *config, size_t len)
{
    struct run *r = data;
    r->configs++;
    if (type == WIRE_AUDIO_CONFIG) {
        struct codec_audio aac;
        assert_int_equal(codec_audio_parse(config, len, &aac, NULL), 0);
        memcpy(r->audio_config, config, len);
    } else {
        struct codec_video avc;
        assert_int_equal(codec_video_parse(config, len, &avc, NULL), 0);
        assert_int_equal(config[4] & 3, 3);
    }
}

static void on_video(void *data, const struct wire_video *frame)
{
    struct run *r = data;
    assert_true(frame->dts > r->last_dts);
    if (r->last_dts >= 0 && (frame->dts - r->last_dts) / TICKS_MS > r->widest_ms) {
        r->widest_ms = (frame->dts - r->last_dts) / TICKS_MS;
    }
    r->first_dts = r->last_dts < 0 ? frame->dts : r->first_dts;
    r->last_dts = frame->dts;
    r->pictures++;
    r->keys += frame->key;
    r->stills += frame->len == still_frame_len;
    r->last_len = frame->len;
    memcpy(r->last, frame->data, frame->len < sizeof(r->last) ? frame->len : sizeof(r->last));
}

static void on_audio(void *data, const struct wire_audio *frame)
{
    struct run *r = data;
    assert_true(r->last_samples < 0 || frame->samples == r->last_samples + FRAME);
    r->first_samples = r->last_samples < 0 ? frame->samples : r->first_samples;
    r->last_samples = frame->samples;
    r->sounds++;
    r->unplayable += r->pictures == 0;
    if (frame->len == 3 && frame->data[0] == r->sound) {
        r->sound_at = frame->samples * 1000 / RATE;
    } else {
        r->silent++;
    }
}

static void on_track(void *data, const struct wire_track *t)
{
    if (t->type == WIRE_VIDEO) {
        on_video(data, &t->video);
    } else if (t->type == WIRE_AUDIO) {
        on_audio(data, &t->audio);
    } else {
        on_config(data, t->type, t->config, t->config_len);
    }
}

static void on_skipped(void *data, const char *what)
{
    struct run *r = data;
    r->skipped++;
    r->what = what;
}

static void begin(struct run *r)
{
    *r = (struct run){.last_dts = -1, .last_samples = -1, .sound = 0x21};
    struct intake_events events = {r, on_skipped, on_track};
    assert_int_equal(intake_new(START_MS, &events, &r->in), 0);
}

static void end(struct run *r)
{
    intake_free(r->in);
}

static void put(struct run *r, enum rtmp_media type, int64_t ms, const void *head, size_t n_head,
                const void *data, size_t n)
{
    uint8_t body[4096];
    assert_true(n_head + n <= sizeof(body));
    memcpy(body, head, n_head);
    memcpy(body + n_head, data, n);
    if (r->rc == 0) {
        r->rc = intake_media(r->in, type, (uint32_t)ms, body, n_head + n, &r->err);
    }
}

static void camera(struct run *r, int64_t ms)
{
    put(r, RTMP_VIDEO, ms, "\x17\0\0\0\0", 5, still_config, still_config_len);
}

static void microphone(struct run *r)
{
    put(r, RTMP_AUDIO, 0, "\xaf\0", 2, STEREO, sizeof(STEREO));
}

/* Pictures of one byte of content; all are IDR or none. */
static void picture(struct run *r, int64_t ms, bool key)
{
    put(r, RTMP_VIDEO, ms, key ? "\x17\1\0\0\0" : "\x27\1\0\0\0", 5,
        key ? "\0\0\0\2\x65\x88" : "\0\0\0\2\x41\x9a", 6);
}

static void sound(struct run *r, int64_t ms)
{
    const uint8_t frame[] = {r->sound, 2, 3};
    put(r, RTMP_AUDIO, ms, "\xaf\1", 2, frame, sizeof(frame));
}

/* Sends the audio frames that start between two times. */
static void sounds(struct run *r, int64_t from_ms, int64_t to_ms)
{
    int64_t n = (from_ms * RATE / 1000 + FRAME - 1) / FRAME;
    for (; n * FRAME * 1000 / RATE < to_ms; n++) {
        sound(r, n * FRAME * 1000 / RATE);
    }
}

/* Sends audio and pictures in order of time, a key frame a second. */
static void stream(struct run *r, int64_t from_ms, int64_t to_ms, bool with_picture,
                   bool with_sound)
{
    for (int64_t ms = from_ms; ms < to_ms; ms += STEP_MS) {
        if (with_sound) {
            sounds(r, ms, ms + STEP_MS);
        }
        if (with_picture) {
            picture(r, ms, ms % 1000 == 0);
        }
    }
}

static int64_t video_ms(const struct run *r)
{
    return r->last_dts / TICKS_MS;
}

static int64_t audio_ms(const struct run *r)
{
    return r->last_samples * 1000 / RATE;
}

static void ordinary_stream__passes_unchanged(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    stream(&r, 0, 20000, true, true);
    assert_int_equal(r.rc, 0);
    assert_int_equal(r.configs, 2);
    assert_int_equal(r.pictures, 20 * FPS);
    assert_int_equal(r.keys, 20);
    assert_int_equal(r.silent + r.skipped, 0);
    assert_in_range(r.sounds, 936, 938);
    end(&r);
}

/* Audio from a sound card that is `ppm` off, stamped by the clock of the pictures, in whole ms with
 * `jitter`. */
static int64_t drift(int ppm, int64_t hours, uint32_t rate, int jitter)
{
    struct timeline t;
    int64_t samples, worst = 0;
    uint32_t random = 1;
    timeline_init(&t, START_MS);
    timeline_set_audio(&t, rate, FRAME);
    int64_t dts;
    int32_t composition;
    timeline_video(&t, 0, 0, &dts, &composition);
    const double frame_ms = FRAME * 1000.0 / rate / (1 + ppm / 1e6);
    for (int64_t n = 0; (double)n * frame_ms < (double)hours * 3600000; n++) {
        double ms = (double)n * frame_ms;
        random = random * 1664525u + 1013904223u;
        int off = jitter > 0 ? (int)(random >> 16) % (2 * jitter + 1) - jitter : 0;
        int missing = timeline_audio(&t, (uint32_t)(int64_t)(ms + off + jitter), &samples);
        if (missing >= 0) {
            double given = (double)(samples + (int64_t)missing * FRAME) * 1000 / rate;
            int64_t late = llabs((int64_t)(given - ms - jitter) - START_MS);
            worst = late > worst ? late : worst;
        }
    }
    return worst;
}

static void audio__stays_within_40_ms_for_a_day_at_100_ppm(void **state)
{
    (void)state;
    assert_in_range(drift(100, 24, 48000, 0), 1, 40);
    assert_in_range(drift(-100, 24, 48000, 0), 1, 40);
    assert_in_range(drift(100, 24, 44100, 5), 1, 40);
    assert_in_range(drift(-100, 24, 22050, 0), 1, 40); /* frames of 46 ms */
    assert_in_range(drift(10000, 1, 48000, 0), 1, 40);
    assert_in_range(drift(-10000, 1, 48000, 5), 1, 40);
}

static void announced_audio__that_never_arrives_is_silence(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    stream(&r, 0, 10000, true, false);
    assert_int_equal(r.rc, 0);
    assert_int_equal(r.sounds, r.silent);
    assert_in_range(r.first_samples * 1000 / RATE, START_MS, START_MS + 50);
    assert_in_range(audio_ms(&r), video_ms(&r) - 200, video_ms(&r));
    stream(&r, 10000, 20000, true, true); /* the microphone is turned on */
    assert_in_range(r.sound_at, video_ms(&r) - 50, video_ms(&r) + 50);
    assert_in_range(r.sounds - r.silent, 440, 470);
    end(&r);
}

static void audio_announced_late__does_not_change_the_track(void **state)
{
    (void)state;
    static const uint8_t as_ffmpeg[] = {0x11, 0x90, 0x56, 0xe5, 0x00};
    struct run r;
    begin(&r);
    camera(&r, 0);
    stream(&r, 0, 5000, true, false);
    assert_int_equal(r.configs, 2);
    assert_true(audio_ms(&r) >= video_ms(&r) - 200);
    put(&r, RTMP_AUDIO, 5000, "\xaf\0", 2, as_ffmpeg, sizeof(as_ffmpeg));
    stream(&r, 5000, 10000, true, true);
    assert_int_equal(r.rc, 0);
    assert_int_equal(r.configs, 2);
    assert_in_range(r.sound_at, video_ms(&r) - 50, video_ms(&r) + 50);
    end(&r);
}

static void audio_that_stops__is_silence_until_it_resumes_in_sync(void **state)
{
    (void)state;
    for (int64_t lag = 0; lag <= 700; lag += 700) {
        struct run r;
        begin(&r);
        camera(&r, 0);
        microphone(&r);
        for (int64_t ms = 0; ms < 30000; ms += STEP_MS) {
            int64_t at = ms - lag; /* delay of the audio packets */
            picture(&r, ms, ms % 1000 == 0);
            if (at >= 0 && (at < 5000 || at >= 11520)) {
                sounds(&r, at, at + STEP_MS);
            }
            if (ms > 5000 + lag + 2000) {
                assert_true(audio_ms(&r) >= video_ms(&r) - lag - 250);
            }
        }
        assert_int_equal(r.rc, 0);
        assert_in_range(r.sound_at, video_ms(&r) - lag - 30, video_ms(&r) - lag + 60);
        end(&r);
    }
}

static void clock_set_back__keeps_audio_and_video_in_sync(void **state)
{
    (void)state;
    for (int64_t back = 40; back <= 960; back += 40) {
        struct run r;
        begin(&r);
        camera(&r, 0);
        microphone(&r);
        stream(&r, 2000, 10000, true, true);
        stream(&r, 10000 - back / STEP_MS * STEP_MS, 30000, true, true);
        assert_int_equal(r.rc, 0);
        assert_true(llabs(r.sound_at - video_ms(&r)) <= 70);
        end(&r);
    }
}

static void paused_camera__repeats_its_last_key_frame(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    stream(&r, 0, 5000, true, true);
    stream(&r, 5000, 29000, false, true);
    assert_int_equal(r.rc, 0);
    assert_true(r.widest_ms <= FREEZE_PAUSE_MS + 1000);
    assert_true(video_ms(&r) >= START_MS + 29000 - 1100);
    assert_memory_equal(r.last + PARAMETERS_LEN, "\0\0\0\2\x65\x88", 6);
    unsigned before = r.pictures;
    uint8_t other[128]; /* the camera returns with another configuration */
    memcpy(other, still_config, still_config_len);
    other[2] ^= 0x20;
    put(&r, RTMP_VIDEO, 28990, "\x17\0\0\0\0", 5, other, still_config_len);
    assert_int_equal(r.configs, 2);
    picture(&r, 29000, false); /* can't be decoded after the repeated one */
    assert_int_equal(r.pictures, before);
    stream(&r, 30000, 40000, true, true);
    assert_in_range(r.pictures, before + 10 * FPS, before + 10 * FPS + 5);
    assert_true(llabs(r.sound_at - video_ms(&r)) <= 50);
    assert_int_equal(r.configs, 3);
    end(&r);
}

static void audio_only__gets_a_still_picture_until_video_starts(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    microphone(&r);
    stream(&r, 0, 20000, false, true);
    assert_int_equal(r.rc, 0);
    assert_int_equal(r.stills, 20);
    assert_true(r.widest_ms <= INTAKE_FILL_MS);
    assert_int_equal(r.configs, 2);
    camera(&r, 20000);
    assert_int_equal(r.configs, 2);
    stream(&r, 20000, 25000, true, true);
    assert_int_equal(r.configs, 3);
    assert_int_equal(r.pictures, r.stills + 5 * FPS);
    assert_true(llabs(r.sound_at - video_ms(&r)) <= 50);
    end(&r);
}

static void audio_before_the_first_keyframe__is_kept(void **state)
{
    (void)state;
    for (int64_t key_ms = 1000; key_ms <= 10000; key_ms += 1000) {
        struct run r;
        begin(&r);
        microphone(&r);
        stream(&r, 0, key_ms, false, true);
        camera(&r, key_ms);
        stream(&r, key_ms, 16000, true, true);
        assert_int_equal(r.first_dts, START_MS * TICKS_MS);
        assert_int_equal(r.unplayable + r.silent, 0);
        assert_int_equal(r.sounds, 16 * RATE / FRAME);
        end(&r);
    }
}

static void restream_timestamps__continue_after_a_step(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    for (int64_t ms = 0; ms < 8000; ms += STEP_MS) {
        uint32_t timestamp_ms = (uint32_t)(ms < 4000 ? ms : ms - 3000);
        intake_set_arrival(r.in, ms);
        sounds(&r, ms, ms + STEP_MS);
        picture(&r, timestamp_ms, ms % 1000 == 0);
        assert_int_equal(intake_last_ms(r.in, RTMP_VIDEO, timestamp_ms), START_MS + ms);
    }
    end(&r);
}

/* Checks the warning to the encoder, and its time. */
static void expect_warning(struct run *r, int64_t ms, int64_t within_ms, const char *what)
{
    assert_int_equal(r->rc, WEIR_EPROTO);
    assert_non_null(strstr(r->err.text, what));
    assert_true(ms <= within_ms);
}

static void unmarked_key_frames__are_reported(void **state)
{
    (void)state;
    struct run r;
    int64_t ms = 0;
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    for (; ms < 34000 && r.rc == 0; ms += STEP_MS) {
        sound(&r, ms);
        put(&r, RTMP_VIDEO, ms, "\x27\1\0\0\0", 5,
            ms % 1000 == 0 ? "\0\0\0\2\x65\x88" : "\0\0\0\2\x41\x9a", 6);
    }
    expect_warning(&r, ms, 5000, "keyframe");
    assert_int_equal(r.stills, 0);
    end(&r);
}

static void missing_key_frames__are_reported(void **state)
{
    (void)state;
    for (int first = 0; first < 2; first++) {
        struct run r;
        int64_t ms = 0;
        begin(&r);
        camera(&r, 0);
        for (; ms < 90000 && r.rc == 0; ms += 1000) {
            picture(&r, ms, first > 0 && ms == 0); /* a slide show */
        }
        expect_warning(&r, ms, first > 0 ? 72000 : 14000, "keyframe interval");
        end(&r);
    }
}

static void slide_show_with_audio__continues_between_its_pictures(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    for (int64_t ms = 0; ms < 120000; ms += 20) {
        sound(&r, ms);
        if (ms % 30000 == 0) {
            picture(&r, ms, true);
        }
    }
    assert_int_equal(r.rc, 0);
    assert_true(r.widest_ms <= FREEZE_PAUSE_MS + 1000);
    end(&r);
}

static void slide_show_without_audio__keeps_its_times(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    for (int64_t ms = 0; ms <= 21000; ms += 7000) {
        picture(&r, ms, true);
    }
    assert_int_equal(r.rc, 0);
    assert_int_equal(video_ms(&r), START_MS + 21000);
    assert_int_equal(r.widest_ms, INTAKE_FILL_MS);
    assert_in_range(audio_ms(&r), video_ms(&r) - 200, video_ms(&r));
    end(&r);
}

static void key_frames__get_parameter_sets_unless_the_stream_has_others(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    picture(&r, 0, true);
    assert_int_equal(r.last_len, PARAMETERS_LEN + 6);
    assert_memory_equal(r.last, still_frame, PARAMETERS_LEN);
    picture(&r, 40, false);
    assert_int_equal(r.last_len, 6);
    put(&r, RTMP_VIDEO, 80, "\x27\1\0\0\0", 5, "\0\0\0\2\x68\x77\0\0\0\2\x41\x9a", 12);
    picture(&r, 120, true); /* the configuration's sets would replace the newer one */
    assert_int_equal(r.last_len, 6);
    end(&r);
}

static void units_without_a_picture__are_added_to_the_next_one(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    camera(&r, 0);
    for (int64_t ms = 0; ms < 10000; ms += STEP_MS) {
        put(&r, RTMP_VIDEO, ms, "\x27\1\0\0\0", 5, "\0\0\0\3\6\5\x80", 7);
        put(&r, RTMP_VIDEO, ms, ms % 1000 == 0 ? "\x17\1\0\0\0" : "\x27\1\0\0\0", 5,
            "\0\0\0\0\0\0\0\2\x65\x88\0\0\0\0", 14); /* with empty units around it */
    }
    assert_int_equal(r.rc, 0);
    assert_int_equal(r.pictures, 10 * FPS);
    assert_int_equal(r.last_len, PARAMETERS_LEN + 13);
    assert_memory_equal(r.last + PARAMETERS_LEN, "\0\0\0\3\6\5\x80\0\0\0\2\x65\x88", 13);
    end(&r);
}

/* The parameter sets of the still picture, with start codes. */
static size_t put_parameters(uint8_t *to)
{
    struct codec_video avc;
    assert_int_equal(codec_video_parse(still_config, still_config_len, &avc, NULL), 0);
    size_t sps = (size_t)still_config[6] << 8 | still_config[7], n = 0;
    memcpy(to, "\0\0\0\1", 4);
    memcpy(to + 4, still_config + 8, sps);
    n = 4 + sps;
    const uint8_t *pps = still_config + 8 + sps + 1;
    size_t pps_len = (size_t)pps[0] << 8 | pps[1];
    memcpy(to + n, "\0\0\1", 3);
    memcpy(to + n + 3, pps + 2, pps_len);
    return n + 3 + pps_len;
}

static void start_codes__become_lengths_with_or_without_a_configuration(void **state)
{
    (void)state;
    /* A proper configuration, one with start codes, and one that is only in the stream. */
    for (int kind = 0; kind < 3; kind++) {
        uint8_t data[256];
        size_t n = 0;
        struct run r;
        begin(&r);
        if (kind == 0) {
            camera(&r, 0);
        } else {
            n = put_parameters(data);
        }
        if (kind == 1) {
            put(&r, RTMP_VIDEO, 0, "\x17\0\0\0\0", 5, data, n);
            n = 0;
        }
        memcpy(data + n, "\0\0\0\1\x65\x88\0\0\1\x65\x89", 11);
        for (int64_t ms = 0; ms < 2000; ms += STEP_MS) {
            put(&r, RTMP_VIDEO, ms, "\x17\1\0\0\0", 5, data, n + 11);
        }
        assert_int_equal(r.rc, 0);
        assert_int_equal(r.configs, 2); /* plus the one of silence */
        assert_int_equal(r.pictures, 2 * FPS);
        if (kind < 2) {
            assert_memory_equal(r.last + PARAMETERS_LEN, "\0\0\0\2\x65\x88\0\0\0\2\x65\x89", 12);
        }
        end(&r);
    }
}

static void malformed_pictures__are_reported(void **state)
{
    (void)state;
    static const struct {
        const char *data;
        bool configured;
        const char *text;
    } cases[] = {
        {"\xff\xff\xff\xff\x65\x88", true, "not valid H.264"},
        {"\0\0\0\2\6\x88", true, "not valid H.264"},
        {"\0\0\0\2\x65\x88", false, "parameter sets"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct run r;
        int64_t ms = 0;
        begin(&r);
        if (cases[i].configured) {
            camera(&r, 0);
        }
        for (; ms < 30000 && r.rc == 0; ms += STEP_MS) {
            put(&r, RTMP_VIDEO, ms, "\x17\1\0\0\0", 5, cases[i].data, 6);
        }
        expect_warning(&r, ms, 7000, cases[i].text);
        end(&r);
    }
}

static void adts_headers__are_removed(void **state)
{
    (void)state;
    /* Two frames of 3 bytes, 48 kHz, stereo. */
    static const uint8_t frames[] = {0xff, 0xf1, 0x4c, 0x80, 0x01, 0x5f, 0xfc, 0x21, 2, 3,
                                     0xff, 0xf1, 0x4c, 0x80, 0x01, 0x5f, 0xfc, 0x21, 2, 3};
    for (int kind = 0; kind < 3; kind++) { /* a configuration, one with a header, none */
        struct run r;
        begin(&r);
        camera(&r, 0);
        if (kind == 0) {
            microphone(&r);
        } else if (kind == 1) {
            put(&r, RTMP_AUDIO, 0, "\xaf\0", 2, frames, 10);
        }
        for (int64_t n = 0; n < 10 * RATE / FRAME; n += 2) {
            int64_t ms = n * FRAME * 1000 / RATE;
            picture(&r, ms, n % 48 == 0);
            put(&r, RTMP_AUDIO, ms, "\xaf\1", 2, frames, sizeof(frames));
        }
        assert_int_equal(r.rc, 0);
        assert_memory_equal(r.audio_config, STEREO, 2);
        assert_true(r.sounds - r.silent > 400);
        assert_true(llabs(r.sound_at - video_ms(&r)) <= 60);
        end(&r);
    }
}

static void channel_layouts__become_numbers_where_possible(void **state)
{
    (void)state;
    static const struct {
        uint8_t config[32], len, channels;
    } cases[] = {
        /* Centre, front pair, back pair, low frequencies: 5.1, in the order of the numbered
         * layout. */
        {{0x11, 0x80, 0x04, 0xc8, 0x05, 0x00, 0x01, 0x08, 0x80, 0x00}, 10, 6},
        /* ffmpeg's 5.1(side): the front pair comes first. The worker mixes it down. */
        {{0x11, 0x80, 0x04, 0xc8, 0x44, 0x00, 0x20, 0x00, 0xc4, 0x0d, 0x4c, 0x61, 0x76,
          0x63, 0x35, 0x39, 0x2e, 0x33, 0x37, 0x2e, 0x31, 0x30, 0x30, 0x56, 0xe5, 0x00},
         26,
         0},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct run r;
        begin(&r);
        put(&r, RTMP_AUDIO, 0, "\xaf\0", 2, cases[i].config, cases[i].len);
        assert_int_equal(r.rc, 0);
        if (cases[i].channels > 0) {
            struct codec_audio aac;
            assert_int_equal(codec_audio_parse(r.audio_config, 2, &aac, NULL), 0);
            assert_int_equal(aac.channels, cases[i].channels);
        } else {
            assert_memory_equal(r.audio_config, cases[i].config, cases[i].len);
        }
        end(&r);
    }
}

static void unsupported_codec__is_rejected_at_the_start_and_skipped_later(void **state)
{
    (void)state;
    struct run r;
    begin(&r);
    put(&r, RTMP_VIDEO, 0, "\x9c", 1, "vp09\1", 5);
    assert_int_equal(r.rc, WEIR_EVERSION);
    end(&r);
    begin(&r);
    camera(&r, 0);
    microphone(&r);
    stream(&r, 0, 2000, true, true);
    put(&r, RTMP_VIDEO, 2000, "\x9c", 1, "vp09\1", 5);
    put(&r, RTMP_VIDEO, 2000, "\x22", 1, "\1\2\3", 3);
    put(&r, RTMP_AUDIO, 2000, "\x2f", 1, "\1\2\3", 3);
    put(&r, RTMP_AUDIO, 2000, "\xaf", 1, "", 0);
    stream(&r, 2000, 4000, true, true);
    assert_int_equal(r.rc, 0);
    assert_int_equal(r.skipped, 4);
    assert_int_equal(r.pictures, 4 * FPS);
    end(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ordinary_stream__passes_unchanged),
        cmocka_unit_test(audio__stays_within_40_ms_for_a_day_at_100_ppm),
        cmocka_unit_test(announced_audio__that_never_arrives_is_silence),
        cmocka_unit_test(audio_announced_late__does_not_change_the_track),
        cmocka_unit_test(audio_that_stops__is_silence_until_it_resumes_in_sync),
        cmocka_unit_test(clock_set_back__keeps_audio_and_video_in_sync),
        cmocka_unit_test(paused_camera__repeats_its_last_key_frame),
        cmocka_unit_test(audio_only__gets_a_still_picture_until_video_starts),
        cmocka_unit_test(audio_before_the_first_keyframe__is_kept),
        cmocka_unit_test(restream_timestamps__continue_after_a_step),
        cmocka_unit_test(unmarked_key_frames__are_reported),
        cmocka_unit_test(missing_key_frames__are_reported),
        cmocka_unit_test(slide_show_with_audio__continues_between_its_pictures),
        cmocka_unit_test(slide_show_without_audio__keeps_its_times),
        cmocka_unit_test(key_frames__get_parameter_sets_unless_the_stream_has_others),
        cmocka_unit_test(units_without_a_picture__are_added_to_the_next_one),
        cmocka_unit_test(start_codes__become_lengths_with_or_without_a_configuration),
        cmocka_unit_test(malformed_pictures__are_reported),
        cmocka_unit_test(adts_headers__are_removed),
        cmocka_unit_test(channel_layouts__become_numbers_where_possible),
        cmocka_unit_test(unsupported_codec__is_rejected_at_the_start_and_skipped_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
