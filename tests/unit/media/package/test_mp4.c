/* The index of MP4 files: frame rates, and the placeholder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "media/intake/still.h"
#include "media/package/box.h"
#include "media/package/cmaf.h"
#include "media/package/mp4.h"

#define PICTURES 90

static const struct codec_audio aac = {.config_len = 2, .sample_rate = 48000, .channels = 2};
static const struct codec_audio opus = {.id = CODEC_OPUS, .sample_rate = 48000, .channels = 2};
static const struct codec_audio mono = {.config_len = 2, .sample_rate = 44100, .channels = 1};
static const struct codec_video h264 = {.config_len = 8};
static const struct codec_video hevc = {.id = CODEC_HEVC, .config_len = 8};

static struct codec_video still(void)
{
    struct codec_video video;
    assert_int_equal(codec_video_parse(still_config, still_config_len, &video, NULL), 0);
    return video;
}

/* In ticks, rounded down to ms. */
static uint32_t time_of(unsigned picture, double fps)
{
    return (uint32_t)(picture * 1000 / fps) * 90;
}

/* One segment of a new session, whose pictures are shown two steps late. */
static int add(struct mp4 *m, const struct codec_video *video, const struct codec_audio *audio,
               double fps)
{
    static const uint8_t data[PICTURES];
    struct cmaf_sample samples[PICTURES];
    struct bytes b;
    for (unsigned i = 0; i < PICTURES; i++) {
        uint32_t at = time_of(i, fps);
        samples[i] = (struct cmaf_sample){time_of(i + 1, fps) - at, 1,
                                          (int32_t)(time_of(i + 2, fps) - at), true};
    }
    const struct cmaf_run run = {0, samples, PICTURES, data, PICTURES, NULL, 0};
    bytes_init(&b, 1 << 16);
    cmaf_put_init(&b, video, audio);
    int rc = mp4_init(m, b.data, b.len);
    bytes_reset(&b);
    cmaf_put_fragment(&b, 1, &run, &run);
    rc = rc == 0 ? mp4_segment(m, b.data, b.len, true) : rc;
    bytes_close(&b);
    return rc;
}

static struct bytes index_of(struct mp4 *m)
{
    struct bytes index;
    bytes_init(&index, MP4_INDEX_MAX);
    assert_int_equal(mp4_index(m, &index), 0);
    mp4_free(m);
    return index;
}

/* A number in a table of the video track. */
static uint32_t number(const struct bytes *index, const char *table, size_t at)
{
    const struct box_contents all = {index->data, index->len};
    return box_number(box_find(box_find(all, "moov/trak/mdia/minf/stbl"), table), at);
}

static void rounded_times__become_one_constant_step(void **state)
{
    static const struct {
        double fps;
        uint32_t step;
    } rates[] = {{30000.0 / 1001, 3003}, {30, 3000}, {60, 1500}, {25, 3600}, {24, 3750}};
    (void)state;
    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        struct mp4 *m = mp4_new();
        assert_int_equal(add(m, &h264, &aac, rates[i].fps), 0);
        struct bytes index = index_of(m);
        assert_int_equal(number(&index, "stts", 8), PICTURES);
        assert_int_equal(number(&index, "stts", 12), rates[i].step);
        for (size_t row = 0; row < number(&index, "ctts", 4); row++) {
            assert_int_equal(number(&index, "ctts", 12 + 8 * row), 2 * rates[i].step);
        }
        bytes_close(&index);
    }
}

static void unusual_frame_rate__keeps_its_times(void **state)
{
    (void)state;
    struct mp4 *m = mp4_new();
    assert_int_equal(add(m, &h264, &aac, 27), 0);
    struct bytes index = index_of(m);
    assert_int_equal(number(&index, "stts", 12), 37 * 90);
    bytes_close(&index);
}

/* Pictures in the file of: placeholder, stream, placeholder, stream. */
static uint32_t pictures_around_breaks(const struct codec_video *video,
                                       const struct codec_audio *audio)
{
    const struct codec_video placeholder = still();
    struct mp4 *m = mp4_new();
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(add(m, &placeholder, &aac, 10), 0);
        assert_int_equal(add(m, video, audio, 25), 0);
    }
    struct bytes index = index_of(m);
    uint32_t pictures = number(&index, "stsz", 8);
    bytes_close(&index);
    return pictures;
}

static void placeholder__is_left_out_where_it_does_not_fit(void **state)
{
    (void)state;
    assert_int_equal(pictures_around_breaks(&h264, &aac), 4 * PICTURES);
    assert_int_equal(pictures_around_breaks(&hevc, &aac), 2 * PICTURES);
    assert_int_equal(pictures_around_breaks(&h264, &opus), 2 * PICTURES);
    assert_int_equal(pictures_around_breaks(&h264, &mono), 2 * PICTURES);
}

static void stream_with_only_sound__is_never_left_out(void **state)
{
    (void)state;
    const struct codec_video radio = still();
    struct mp4 *m = mp4_new();
    assert_int_equal(add(m, &radio, &aac, 1), 0);
    assert_int_equal(add(m, &hevc, &aac, 25), WEIR_EVERSION);
    mp4_free(m);
}

static void strict__refuses_another_format_of_sound(void **state)
{
    (void)state;
    for (int strict = 0; strict < 2; strict++) {
        struct mp4 *m = mp4_new();
        if (strict) {
            mp4_be_strict(m);
        }
        assert_int_equal(add(m, &h264, &aac, 25), 0);
        assert_int_equal(add(m, &h264, &mono, 25), strict ? WEIR_EVERSION : 0);
        mp4_free(m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rounded_times__become_one_constant_step),
        cmocka_unit_test(unusual_frame_rate__keeps_its_times),
        cmocka_unit_test(placeholder__is_left_out_where_it_does_not_fit),
        cmocka_unit_test(stream_with_only_sound__is_never_left_out),
        cmocka_unit_test(strict__refuses_another_format_of_sound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
