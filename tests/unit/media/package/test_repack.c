/* Segments with one track, with one frame, and at other times. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "media/intake/still.h"
#include "media/package/repack.h"
#include "media/package/unpack.h"
#include "media/text/webvtt.h"

#define BYTES_MAX     (1 << 20)
#define FRAME_TICKS   3000
#define FRAMES        15 /* of each part, which lasts half a second */
#define PARTS         4
#define SEGMENT_TICKS (PARTS * FRAMES * FRAME_TICKS)
#define RATE          44100
#define AAC_SAMPLES   1024
#define AAC_MAX       32 /* in a part */
#define SOUND_BYTE    0x5a

static const uint8_t aac_config[] = {0x12, 0x10}; /* AAC-LC, 44.1 kHz, stereo */

static struct bytes init;

/* Allocations fail once this is 0. Negative: never. */
static int allocations_left = -1;
void *__real_realloc(void *memory, size_t size);
void *__wrap_realloc(void *memory, size_t size);
void *__wrap_realloc(void *memory, size_t size)
{
    if (allocations_left == 0) {
        return NULL;
    }
    allocations_left -= allocations_left > 0;
    return __real_realloc(memory, size);
}

static int setup(void **state)
{
    (void)state;
    struct codec_video video;
    struct codec_audio audio;
    assert_int_equal(codec_video_parse(still_config, still_config_len, &video, NULL), 0);
    assert_int_equal(codec_audio_parse(aac_config, sizeof(aac_config), &audio, NULL), 0);
    bytes_init(&init, BYTES_MAX);
    cmaf_put_init(&init, &video, &audio);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    bytes_close(&init);
    return 0;
}

/* The number of the first audio frame that begins at that time or later. */
static int64_t audio_frame_at(int64_t ticks)
{
    const int64_t samples = ticks * RATE / CMAF_VIDEO_HZ;
    return (samples + AAC_SAMPLES - 1) / AAC_SAMPLES;
}

/* Each frame's byte is its number in the segment. Its audio lacks the first `n_late` frames. */
static struct bytes stored(int64_t msn, unsigned n_late)
{
    struct bytes b;
    bytes_init(&b, BYTES_MAX);
    for (unsigned part = 0; part < PARTS; part++) {
        const int64_t start = (msn * SEGMENT_TICKS) + ((int64_t)part * FRAMES * FRAME_TICKS);
        const int64_t first = audio_frame_at(start) + (part == 0 ? n_late : 0);
        const uint32_t n =
            (uint32_t)(audio_frame_at(start + ((int64_t)FRAMES * FRAME_TICKS)) - first);
        struct cmaf_sample frames[FRAMES], sounds[AAC_MAX];
        uint8_t frame_bytes[FRAMES], sound_bytes[AAC_MAX];
        for (unsigned i = 0; i < FRAMES; i++) {
            frames[i] = (struct cmaf_sample){FRAME_TICKS, 1, FRAME_TICKS, part + i == 0};
            frame_bytes[i] = (uint8_t)((part * FRAMES) + i);
        }
        for (unsigned i = 0; i < n; i++) {
            sounds[i] = (struct cmaf_sample){AAC_SAMPLES, 1, 0, true};
            sound_bytes[i] = SOUND_BYTE;
        }
        const struct cmaf_run video = {start, frames, FRAMES, frame_bytes, FRAMES, NULL, 0};
        const struct cmaf_run audio = {first * AAC_SAMPLES, sounds, n, sound_bytes, n, NULL, 0};
        cmaf_put_fragment(&b, part + 1, &video, &audio);
    }
    return b;
}

struct summary {
    struct track_summary {
        int64_t start, end;
        unsigned n;
    } video, audio;
    unsigned n_silent;
};

static int summarize(void *data, const struct unpack_sample *s)
{
    struct summary *all = data;
    struct track_summary *t = s->video ? &all->video : &all->audio;
    if (t->n == 0) {
        t->start = s->dts;
    }
    if (s->video) {
        assert_int_equal(s->data[0], t->n);
        assert_int_equal(s->facts.composition, FRAME_TICKS);
        assert_int_equal(s->facts.sync, t->n == 0);
    } else {
        all->n_silent += s->data[0] != SOUND_BYTE;
        assert_in_range(s->facts.duration, AAC_SAMPLES / 2, AAC_SAMPLES * 3 / 2);
    }
    t->n++;
    t->end = s->dts + s->facts.duration;
    return 0;
}

static struct box_contents contents_of(const struct bytes *b)
{
    return (struct box_contents){b->data, b->len};
}

static struct summary repacked(struct repack what, int64_t msn, unsigned n_late)
{
    struct bytes segment = stored(msn, n_late), out;
    struct summary summary = {0};
    what.init = contents_of(&init);
    what.segment = contents_of(&segment);
    bytes_init(&out, BYTES_MAX);
    assert_int_equal(repack_segment(&what, &out), 0);
    assert_int_equal(unpack_segment(out.data, out.len, summarize, &summary), 0);
    bytes_close(&out);
    bytes_close(&segment);
    return summary;
}

static void segment__keeps_the_chosen_track(void **state)
{
    (void)state;
    const struct summary all = repacked((struct repack){.tracks = REPACK_ALL}, 3, 0);
    const struct summary video = repacked((struct repack){.tracks = REPACK_VIDEO}, 3, 0);
    const struct summary audio = repacked((struct repack){.tracks = REPACK_AUDIO}, 3, 0);
    const struct summary first = repacked((struct repack){.tracks = REPACK_FIRST_FRAME}, 3, 0);
    assert_int_equal(all.video.n, PARTS * FRAMES);
    assert_int_equal(all.audio.start, audio_frame_at(3L * SEGMENT_TICKS) * AAC_SAMPLES);
    assert_int_equal(video.video.end, 4 * SEGMENT_TICKS);
    assert_int_equal(audio.audio.n, all.audio.n);
    assert_int_equal(first.video.n, 1);
    assert_int_equal(video.audio.n + audio.video.n + first.audio.n, 0);
}

static void init__keeps_the_chosen_track(void **state)
{
    (void)state;
    struct codec_video video;
    struct codec_audio audio;
    struct bytes alone, again;
    bytes_init(&alone, BYTES_MAX);
    bytes_init(&again, BYTES_MAX);
    struct repack what = {.tracks = REPACK_AUDIO, .init = contents_of(&init)};
    assert_int_equal(repack_init(&what, &alone), 0);
    assert_int_equal(unpack_init(alone.data, alone.len, &video, &audio), 0);
    assert_int_equal(video.config_len, 0);
    assert_int_equal(audio.sample_rate, RATE);
    what = (struct repack){.tracks = REPACK_VIDEO, .init = contents_of(&alone)};
    assert_int_equal(repack_init(&what, &again), WEIR_ENOTFOUND);
    what = (struct repack){.tracks = REPACK_ALL, .init = contents_of(&init)};
    assert_int_equal(repack_init(&what, &again), 0);
    assert_int_equal(again.len, init.len);
    assert_memory_equal(again.data, init.data, init.len);
    bytes_close(&alone);
    bytes_close(&again);
}

/* Two cuts in a row, for all phases of the audio frames. */
static void seam__leaves_no_hole_and_no_overlap(void **state)
{
    (void)state;
    for (int64_t previous = 2; previous < 12; previous++) {
        for (int64_t n_cut = 1; n_cut < 12; n_cut++) {
            const int64_t msn = previous + 1 + n_cut, back = (1 + n_cut) * SEGMENT_TICKS;
            struct bytes before = stored(previous, 0);
            const struct repack seam = {.back_ticks = back,
                                        .previous = contents_of(&before),
                                        .previous_back_ticks = SEGMENT_TICKS};
            const struct summary a =
                repacked((struct repack){.back_ticks = SEGMENT_TICKS}, previous, 0);
            const struct summary b = repacked(seam, msn, 0);
            const struct summary c = repacked((struct repack){.back_ticks = back}, msn + 1, 0);
            assert_int_equal(b.video.start, a.video.end);
            assert_int_equal(c.video.start, b.video.end);
            assert_int_equal(b.audio.start, a.audio.end);
            assert_int_equal(c.audio.start, b.audio.end);
            assert_in_range(b.n_silent, 0, 1);
            bytes_close(&before);
        }
    }
}

static void seam__fills_the_audio_that_a_reconnect_lacks(void **state)
{
    (void)state;
    struct bytes before = stored(4, 0);
    const struct summary a = repacked((struct repack){0}, 4, 0);
    const struct summary b = repacked((struct repack){.previous = contents_of(&before)}, 5, 8);
    assert_int_equal(b.audio.start, a.audio.end);
    assert_int_equal(b.n_silent, 8);
    assert_int_equal(b.audio.end, repacked((struct repack){0}, 5, 0).audio.end);
    bytes_close(&before);
}

static void segment__refuses_negative_times_and_survives_failed_allocations(void **state)
{
    (void)state;
    struct bytes before = stored(1, 0), segment = stored(3, 0), out;
    struct repack what = {.init = contents_of(&init),
                          .segment = contents_of(&segment),
                          .back_ticks = 4L * SEGMENT_TICKS};
    bytes_init(&out, BYTES_MAX);
    assert_int_equal(repack_segment(&what, &out), WEIR_EINVAL);
    what.back_ticks = SEGMENT_TICKS;
    what.previous = contents_of(&before);
    int n_allowed = 0;
    for (int rc = WEIR_ENOMEM; rc != 0; n_allowed++) {
        assert_int_equal(rc, WEIR_ENOMEM);
        bytes_close(&out);
        bytes_init(&out, BYTES_MAX);
        allocations_left = n_allowed;
        rc = repack_segment(&what, &out);
        allocations_left = -1;
    }
    assert_true(n_allowed > 4);
    bytes_close(&out);
    bytes_close(&segment);
    bytes_close(&before);
}

static void cues__move_with_their_segment(void **state)
{
    (void)state;
    static const char text[] = WEBVTT_SEGMENT_HEADER "00:00:01.000 --> 100:01:05.500\n"
                                                     "00:00:09.000 --&gt; later\n\n";
    static const char moved[] = WEBVTT_SEGMENT_HEADER "00:00:00.000 --> 100:00:59.250\n"
                                                      "00:00:09.000 --&gt; later\n\n";
    struct bytes out;
    bytes_init(&out, BYTES_MAX);
    webvtt_put_earlier(&out, text, strlen(text), 6250);
    assert_int_equal(out.len, strlen(moved));
    assert_memory_equal(out.data, moved, out.len);
    bytes_close(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(segment__keeps_the_chosen_track),
        cmocka_unit_test(init__keeps_the_chosen_track),
        cmocka_unit_test(seam__leaves_no_hole_and_no_overlap),
        cmocka_unit_test(seam__fills_the_audio_that_a_reconnect_lacks),
        cmocka_unit_test(segment__refuses_negative_times_and_survives_failed_allocations),
        cmocka_unit_test(cues__move_with_their_segment),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
