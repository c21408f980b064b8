/* Two sessions, through the intake, the packager and the source's sink. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "media/intake/intake.h"
#include "media/intake/still.h"
#include "media/package/unpack.h"
#include "media/worker/sink.h"

#define TICKS_PER_MS (CMAF_VIDEO_HZ / 1000)
#define FRAME_MS     20
#define GOP_MS       2000

struct sender {
    uint32_t video_from_ms, key_ms; /* its first frame, and its first keyframe */
    uint32_t audio_from_ms, audio_lag_ms;
    bool is_killed; /* the open part is lost */
};

struct stream {
    struct packager *packager;
    struct outlet outlet;
    struct sink sink;
    struct wire_join last;
    int64_t ends[2];  /* of the audio and the video so far; 0: none */
    int64_t key_dts;  /* of the session's first frame ... */
    int64_t mark_dts; /* ... and of the audio that was sent with the keyframe a GOP later */
};

static void on_track(void *data, const struct wire_track *t)
{
    const struct stream *s = data;
    if (t->type == WIRE_VIDEO) {
        assert_int_equal(packager_video(s->packager, &t->video, NULL), 0);
    } else if (t->type == WIRE_AUDIO) {
        assert_int_equal(packager_audio(s->packager, &t->audio, NULL), 0);
    } else if (t->type == WIRE_VIDEO_CONFIG) {
        assert_int_equal(packager_video_config(s->packager, t->config, t->config_len, NULL), 0);
    } else {
        assert_int_equal(packager_audio_config(s->packager, t->config, t->config_len, NULL), 0);
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    fail_msg("skipped: %s", what);
}

static void put(struct intake *in, enum rtmp_media type, uint32_t ms, const void *body, size_t len)
{
    assert_int_equal(intake_media(in, type, ms, body, len, NULL), 0);
}

static void publish(struct intake *in, struct sender e)
{
    uint8_t config[5 + CODEC_VIDEO_CONFIG_MAX] = {0x17};
    memcpy(config + 5, still_config, still_config_len);
    put(in, RTMP_VIDEO, 0, config, 5 + still_config_len);
    put(in, RTMP_AUDIO, 0, "\xaf\0\x11\x90", 4);
    uint32_t samples = e.audio_from_ms * 48;
    for (uint32_t ms = 0; ms < e.key_ms + 5000; ms += FRAME_MS) {
        for (; (samples / 48) + e.audio_lag_ms <= ms; samples += 1024) {
            const bool is_mark = samples / 1024 == (e.key_ms + GOP_MS) * 48 / 1024;
            put(in, RTMP_AUDIO, samples / 48, is_mark ? "\xaf\1\x21\2M" : "\xaf\1\x21\2\3", 5);
        }
        if (ms >= e.video_from_ms) {
            const bool is_key = ms >= e.key_ms && (ms - e.key_ms) % GOP_MS == 0;
            put(in, RTMP_VIDEO, ms,
                is_key ? "\x17\1\0\0\0\0\0\0\2\x65\x88" : "\x27\1\0\0\0\0\0\0\2\x41\x9a", 11);
        }
    }
}

static int check_sample(void *data, const struct unpack_sample *sample)
{
    struct stream *s = data;
    int64_t *end = &s->ends[sample->video];
    if (*end != 0) {
        assert_int_equal(sample->dts, *end);
    }
    if (!sample->video) {
        assert_in_range(sample->facts.duration, 512, 1536);
    }
    if (sample->video && s->key_dts == 0) {
        s->key_dts = sample->dts;
    }
    if (!sample->video && sample->facts.size == 3 && sample->data[2] == 'M') {
        s->mark_dts = sample->dts * CMAF_VIDEO_HZ / 48000;
    }
    *end = sample->dts + sample->facts.duration;
    return 0;
}

static void read_output(struct stream *s)
{
    static uint8_t all[1U << 20];
    const size_t len = (size_t)pread(s->outlet.fd, all, sizeof(all), 0);
    struct wire_frame f;
    struct wire_part part;
    s->key_dts = 0;
    for (size_t at = 0; wire_next(all + at, len - at, &f, NULL) == 1; at += f.size) {
        if (f.type != WIRE_PART) {
            continue;
        }
        assert_int_equal(wire_get_part(&f, &part), 0);
        assert_true(s->last.end == 0 || part.start - s->last.end < TICKS_PER_MS);
        assert_int_equal(unpack_segment(part.data, part.len, check_sample, s), 0);
        s->last = (struct wire_join){part.start + part.duration, part.ends};
    }
}

/* START goes over the wire, too. */
static void start_worker(struct stream *s)
{
    const struct wire_start start = {.part_ticks = 44820,
                                     .segment_ticks = GOP_MS * TICKS_PER_MS,
                                     .planned = true,
                                     .has_even_parts = true,
                                     .marks_ends = true,
                                     .joins = {s->last}};
    const struct packager_options options = {.part_ticks = start.part_ticks,
                                             .segment_ticks = start.segment_ticks,
                                             .has_even_parts = true};
    const struct packager_events events = {&s->sink, sink_config, sink_part};
    struct bytes sent;
    struct wire_frame f;
    outlet_init(&s->outlet, memfd_create("output", 0));
    bytes_init(&sent, 4096);
    wire_put_start(&sent, &start);
    assert_int_equal(wire_next(sent.data, sent.len, &f, NULL), 1);
    assert_int_equal(wire_get_start(&f, &s->outlet.start), 0);
    bytes_close(&sent);
    s->outlet.joins = s->last.end != 0;
    sink_init(&s->sink, &s->outlet, 0);
    assert_int_equal(packager_new(&options, &events, &s->packager), 0);
}

static void run_session(struct stream *s, struct sender e)
{
    struct intake *in = NULL;
    const int64_t start_ms = s->last.end != 0 ? (s->last.end + 89) / TICKS_PER_MS : 1000;
    start_worker(s);
    assert_int_equal(intake_new(start_ms, &(struct intake_events){s, on_skipped, on_track}, &in),
                     0);
    intake_set_continuing(in, s->last.end != 0);
    publish(in, e);
    intake_free(in);
    assert_true(e.is_killed || packager_finish(s->packager, NULL) == 0);
    read_output(s);
    packager_free(s->packager);
    sink_close(&s->sink);
    close(s->outlet.fd);
    outlet_close(&s->outlet);
}

static const struct sender senders[] = {
    {0},
    {.is_killed = true},
    {.video_from_ms = 180, .key_ms = 180},
    {.audio_from_ms = 300},
    {.audio_lag_ms = 700, .is_killed = true},
    {.video_from_ms = 20, .key_ms = 1500},   /* it begins between keyframes */
    {.video_from_ms = 1500, .key_ms = 1500}, /* with a lead-in */
};
#define N_SENDERS (sizeof(senders) / sizeof(senders[0]))

static void tracks__continue_exactly_after_any_encoder(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_SENDERS * N_SENDERS; i++) {
        struct stream s = {0};
        run_session(&s, senders[i / N_SENDERS]);
        run_session(&s, senders[i % N_SENDERS]);
    }
}

static void audio__stays_in_sync(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_SENDERS - 1; i++) {
        struct stream s = {0};
        run_session(&s, senders[1]);
        run_session(&s, senders[i]);
        assert_in_range((s.mark_dts - s.key_dts) / TICKS_PER_MS, GOP_MS - 40, GOP_MS + 40);
    }
}

/* As a lower rendition, whose last parts were still being encoded. */
static void rendition__that_ended_early_is_filled(void **state)
{
    struct stream s = {0};
    (void)state;
    run_session(&s, senders[0]);
    s.last.ends.video_ticks -= 400 * TICKS_PER_MS;
    s.last.ends.audio_ticks -= 400 * TICKS_PER_MS;
    s.ends[true] -= 400 * TICKS_PER_MS;
    s.ends[false] -= 400 * 48;
    run_session(&s, senders[0]);
}

/* As a lower rendition, whose source lost the B-frames before its last frame. */
static void rendition__that_ended_late_is_not_overlapped(void **state)
{
    struct stream s = {0};
    (void)state;
    run_session(&s, senders[0]);
    s.last.ends.video_ticks += 3 * FRAME_MS * TICKS_PER_MS;
    s.ends[true] += 3 * FRAME_MS * TICKS_PER_MS;
    run_session(&s, senders[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tracks__continue_exactly_after_any_encoder),
        cmocka_unit_test(audio__stays_in_sync),
        cmocka_unit_test(rendition__that_ended_early_is_filled),
        cmocka_unit_test(rendition__that_ended_late_is_not_overlapped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
