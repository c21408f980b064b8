#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "media/rtmp/flv.h"

#define VIDEO(p, err, ...)                                                                         \
    flv_parse_video((const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__}), p, err)
#define AUDIO(p, err, ...)                                                                         \
    flv_parse_audio((const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__}), p, err)

static void video__distinguishes_configuration_key_and_other_frames(void **state)
{
    (void)state;
    struct flv_packet p;
    assert_int_equal(VIDEO(&p, NULL, 0x17, 0, 0, 0, 0, 1, 2), 0);
    assert_true(p.kind == FLV_CONFIG && p.len == 2);
    assert_int_equal(VIDEO(&p, NULL, 0x17, 1, 0, 0, 80, 9), 0);
    assert_true(p.kind == FLV_FRAME && p.key && p.composition_ms == 80 && p.len == 1);
    assert_int_equal(VIDEO(&p, NULL, 0x27, 1, 0xff, 0xff, 0xf6, 9), 0);
    assert_true(p.kind == FLV_FRAME && !p.key && p.composition_ms == -10);
    assert_int_equal(VIDEO(&p, NULL, 0x17, 2, 0, 0, 0), 0);
    assert_int_equal(p.kind, FLV_IGNORED);
}

static void video__understands_enhanced_avc(void **state)
{
    (void)state;
    struct flv_packet p;
    assert_int_equal(VIDEO(&p, NULL, 0x90, 'a', 'v', 'c', '1', 7), 0);
    assert_true(p.kind == FLV_CONFIG && p.len == 1);
    assert_int_equal(VIDEO(&p, NULL, 0x91, 'a', 'v', 'c', '1', 0, 0, 40, 7), 0);
    assert_true(p.kind == FLV_FRAME && p.key && p.composition_ms == 40);
    assert_int_equal(VIDEO(&p, NULL, 0xa3, 'a', 'v', 'c', '1', 7), 0);
    assert_true(p.kind == FLV_FRAME && !p.key && p.composition_ms == 0 && p.len == 1);
}

static void video__names_the_codec_it_refuses(void **state)
{
    (void)state;
    struct flv_packet p;
    struct error err;
    assert_int_equal(VIDEO(&p, &err, 0x90, 'v', 'p', '0', '9', 0), WEIR_EVERSION);
    assert_non_null(strstr(err.text, "vp09"));
    assert_non_null(strstr(err.text, "H.264"));
    assert_int_equal(VIDEO(&p, &err, 0x12, 1, 0, 0, 0), WEIR_EVERSION);
    assert_non_null(strstr(err.text, "codec 2"));
    assert_int_equal(VIDEO(&p, &err, 0x91, '\n', 0xff, 'x', 'y', 0), WEIR_EVERSION);
    assert_non_null(strstr(err.text, "??xy"));
}

/* The same for packets that are skipped for a reason worth logging. */
#define SKIPPED(call)                                                                              \
    do {                                                                                           \
        memset(&p, 0xff, sizeof(p));                                                               \
        assert_int_equal(call, 0);                                                                 \
        assert_int_equal(p.kind, FLV_IGNORED);                                                     \
        assert_non_null(p.skipped);                                                                \
    } while (0)

static void video__skips_truncated_packets(void **state)
{
    (void)state;
    struct flv_packet p;
    SKIPPED(flv_parse_video(NULL, 0, &p, NULL));
    SKIPPED(VIDEO(&p, NULL, 0x17));
    SKIPPED(VIDEO(&p, NULL, 0x00));
    SKIPPED(VIDEO(&p, NULL, 0x17, 1, 0, 0));
    SKIPPED(VIDEO(&p, NULL, 0x91, 'a', 'v'));
    SKIPPED(VIDEO(&p, NULL, 0x91, 'a', 'v', 'c', '1', 0));
    SKIPPED(VIDEO(&p, NULL, 0x96, 0x10, 'a', 'v'));
    SKIPPED(VIDEO(&p, NULL, 0x97, 200, 1));
    SKIPPED(VIDEO(&p, NULL, 0x17, 9, 0, 0, 0, 1));
    SKIPPED(VIDEO(&p, NULL, 0x9d, 'a', 'v', 'c', '1', 0));
}

static void video__accepts_both_forms_of_sequence_end(void **state)
{
    (void)state;
    struct flv_packet p;
    assert_int_equal(VIDEO(&p, NULL, 0x17, 2), 0);
    assert_true(p.kind == FLV_IGNORED && p.skipped == NULL);
    assert_int_equal(VIDEO(&p, NULL, 0x92, 'a', 'v', 'c', '1'), 0);
    assert_true(p.kind == FLV_IGNORED && p.skipped == NULL);
}

static void video__takes_track_0_of_enhanced_multitrack(void **state)
{
    (void)state;
    struct flv_packet p;
    /* One track; many tracks of one codec; many tracks, each with its codec. */
    assert_int_equal(VIDEO(&p, NULL, 0x96, 0x01, 'a', 'v', 'c', '1', 0, 0, 0, 40, 7, 8), 0);
    assert_true(p.kind == FLV_FRAME && p.key && p.composition_ms == 40 && p.len == 2);
    assert_int_equal(
        VIDEO(&p, NULL, 0x96, 0x13, 'a', 'v', 'c', '1', 1, 0, 0, 2, 9, 9, 0, 0, 0, 1, 7), 0);
    assert_true(p.kind == FLV_FRAME && p.len == 1 && p.data[0] == 7);
    assert_int_equal(VIDEO(&p, NULL, 0x96, 0x20, 'h', 'v', 'c', '1', 1, 0, 0, 1, 9, 'a', 'v', 'c',
                           '1', 0, 0, 0, 1, 7),
                     0);
    assert_true(p.kind == FLV_CONFIG && p.len == 1 && p.data[0] == 7);
    SKIPPED(VIDEO(&p, NULL, 0x96, 0x01, 'h', 'v', 'c', '1', 2, 0, 0, 40, 7, 8));
}

static void video__reads_over_enhanced_modifiers(void **state)
{
    (void)state;
    struct flv_packet p;
    assert_int_equal(VIDEO(&p, NULL, 0x97, 2, 0, 0, 9, 0x03, 'a', 'v', 'c', '1', 7), 0);
    assert_true(p.kind == FLV_FRAME && p.key && p.len == 1 && p.data[0] == 7);
    assert_int_equal(VIDEO(&p, NULL, 0x97, 0, 0, 0x07, 0, 0, 0x03, 'a', 'v', 'c', '1', 7), 0);
    assert_true(p.kind == FLV_FRAME && p.len == 1);
}

static void audio__skips_what_is_short_or_of_another_track(void **state)
{
    (void)state;
    struct flv_packet p;
    SKIPPED(AUDIO(&p, NULL, 0xaf));
    SKIPPED(AUDIO(&p, NULL, 0x00));
    SKIPPED(AUDIO(&p, NULL, 0x91, 'm', 'p'));
    SKIPPED(AUDIO(&p, NULL, 0x95, 0x01, 'm', 'p', '4', 'a', 1, 7));
    SKIPPED(AUDIO(&p, NULL, 0x9d, 'm', 'p', '4', 'a', 1, 7));
    assert_int_equal(AUDIO(&p, NULL, 0x95, 0x01, 'm', 'p', '4', 'a', 0, 7), 0);
    assert_true(p.kind == FLV_FRAME && p.len == 1 && p.data[0] == 7);
    assert_int_equal(AUDIO(&p, NULL, 0x94, 'm', 'p', '4', 'a', 1, 2), 0); /* order of channels */
    assert_true(p.kind == FLV_IGNORED && p.skipped == NULL);
}

static void audio__distinguishes_aac_configuration_and_frames(void **state)
{
    (void)state;
    struct flv_packet p;
    assert_int_equal(AUDIO(&p, NULL, 0xaf, 0, 0x12, 0x10), 0);
    assert_true(p.kind == FLV_CONFIG && p.len == 2);
    assert_int_equal(AUDIO(&p, NULL, 0xaf, 1, 1, 2, 3), 0);
    assert_true(p.kind == FLV_FRAME && p.len == 3);
    assert_int_equal(AUDIO(&p, NULL, 0x91, 'm', 'p', '4', 'a', 5), 0);
    assert_true(p.kind == FLV_FRAME && p.len == 1);
}

static void audio__names_the_codec_it_refuses(void **state)
{
    (void)state;
    struct flv_packet p;
    struct error err;
    assert_int_equal(AUDIO(&p, &err, 0x2f, 1), WEIR_EVERSION);
    assert_non_null(strstr(err.text, "AAC"));
    assert_int_equal(AUDIO(&p, &err, 0x91, 'f', 'L', 'a', 'C', 5), WEIR_EVERSION);
    assert_non_null(strstr(err.text, "fLaC"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(video__distinguishes_configuration_key_and_other_frames),
        cmocka_unit_test(video__understands_enhanced_avc),
        cmocka_unit_test(video__names_the_codec_it_refuses),
        cmocka_unit_test(video__skips_truncated_packets),
        cmocka_unit_test(video__accepts_both_forms_of_sequence_end),
        cmocka_unit_test(video__takes_track_0_of_enhanced_multitrack),
        cmocka_unit_test(video__reads_over_enhanced_modifiers),
        cmocka_unit_test(audio__skips_what_is_short_or_of_another_track),
        cmocka_unit_test(audio__distinguishes_aac_configuration_and_frames),
        cmocka_unit_test(audio__names_the_codec_it_refuses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
