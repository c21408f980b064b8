#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "media/codec/codec.h"

/* x264, 1920x1080 (coded 1088 lines), High 4.0; from ffmpeg 5.1. */
static const uint8_t HD[] = {
    0x01, 0x64, 0x00, 0x28, 0xff, 0xe1, 0x00, 0x1b, 0x67, 0x64, 0x00, 0x28, 0xac, 0xd9, 0x40, 0x78,
    0x02, 0x27, 0xe5, 0xc0, 0x44, 0x00, 0x00, 0x03, 0x00, 0x04, 0x00, 0x00, 0x03, 0x00, 0xf0, 0x3c,
    0x60, 0xc6, 0x58, 0x01, 0x00, 0x06, 0x68, 0xeb, 0xe3, 0xcb, 0x22, 0xc0, 0xfd, 0xf8, 0xf8, 0x00};

static void avc__returns_size_and_codec_name(void **state)
{
    (void)state;
    struct codec_video avc;
    assert_int_equal(codec_video_parse(HD, sizeof(HD), &avc, NULL), 0);
    assert_int_equal(avc.width, 1920);
    assert_int_equal(avc.height, 1080);
    assert_string_equal(avc.name, "avc1.640028");
    assert_int_equal(avc.config_len, sizeof(HD));
}

/* x264, 720x576 with a pixel aspect ratio of 64:45, shown as 1024x576. */
static const uint8_t WIDE[] = {0x01, 0x42, 0xc0, 0x1e, 0xff, 0xe1, 0x00, 0x1c, 0x67, 0x42, 0xc0,
                               0x1e, 0xda, 0x02, 0xd0, 0x49, 0xbf, 0xf0, 0x04, 0x00, 0x02, 0xd1,
                               0x00, 0x00, 0x03, 0x00, 0x01, 0x00, 0x00, 0x03, 0x00, 0x32, 0x0f,
                               0x16, 0x2e, 0xa0, 0x01, 0x00, 0x04, 0x68, 0xce, 0x0f, 0xc8};

static void avc__returns_the_pixel_aspect_ratio(void **state)
{
    (void)state;
    struct codec_video avc;
    assert_int_equal(codec_video_parse(WIDE, sizeof(WIDE), &avc, NULL), 0);
    assert_int_equal(avc.width, 720);
    assert_int_equal(avc.display_width, 1024);
    assert_true(avc.sar_width == 64 && avc.sar_height == 45);
    assert_int_equal(codec_video_parse(HD, sizeof(HD), &avc, NULL), 0);
    assert_int_equal(avc.display_width, 1920);
    assert_true(avc.sar_width == 1 && avc.sar_height == 1);
}

static void avc__refuses_every_prefix_that_cuts_the_sequence_parameters(void **state)
{
    (void)state;
    struct codec_video avc = {.width = 7};
    for (size_t n = 0; n < 24; n++) {
        assert_int_equal(codec_video_parse(HD, n, &avc, NULL), WEIR_EPROTO);
    }
    assert_int_equal(avc.width, 7);
}

static void avc__refuses_oversized_pictures(void **state)
{
    (void)state;
    uint8_t big[CODEC_VIDEO_CONFIG_MAX + 1] = {1};
    struct codec_video avc;
    assert_int_equal(codec_video_parse(big, sizeof(big), &avc, NULL), WEIR_ETOOBIG);
}

static void aac__returns_rate_channels_and_codec_name(void **state)
{
    (void)state;
    static const uint8_t lc[] = {0x11, 0x90};
    struct codec_audio aac;
    assert_int_equal(codec_audio_parse(lc, sizeof(lc), &aac, NULL), 0);
    assert_int_equal(aac.sample_rate, 48000);
    assert_int_equal(aac.channels, 2);
    assert_int_equal(aac.frame_samples, 1024);
    assert_string_equal(aac.name, "mp4a.40.2");
}

static void aac__counts_the_core_rate_of_sbr(void **state)
{
    (void)state;
    /* object type 5, 24 kHz, stereo, 48 kHz with SBR, core object type 2 */
    static const uint8_t sbr[] = {0x2b, 0x11, 0x88, 0x00};
    struct codec_audio aac;
    assert_int_equal(codec_audio_parse(sbr, sizeof(sbr), &aac, NULL), 0);
    assert_int_equal(aac.sample_rate, 24000);
    assert_string_equal(aac.name, "mp4a.40.5");
}

static void aac__refuses_malformed_and_other_object_types(void **state)
{
    (void)state;
    static const uint8_t reserved_rate[] = {0x16, 0x90}, xhe[] = {0xf9, 0x46, 0x40};
    struct codec_audio aac;
    assert_int_equal(codec_audio_parse(NULL, 0, &aac, NULL), WEIR_EPROTO);
    assert_int_equal(codec_audio_parse(reserved_rate, 2, &aac, NULL), WEIR_EPROTO);
    assert_int_equal(codec_audio_parse(xhe, 3, &aac, NULL), WEIR_EVERSION);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(avc__returns_size_and_codec_name),
        cmocka_unit_test(avc__returns_the_pixel_aspect_ratio),
        cmocka_unit_test(avc__refuses_every_prefix_that_cuts_the_sequence_parameters),
        cmocka_unit_test(avc__refuses_oversized_pictures),
        cmocka_unit_test(aac__returns_rate_channels_and_codec_name),
        cmocka_unit_test(aac__counts_the_core_rate_of_sbr),
        cmocka_unit_test(aac__refuses_malformed_and_other_object_types),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
