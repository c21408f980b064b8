/* Sizes, and hardware that fails. Its stand-in is x264 with other parameter sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <libavcodec/avcodec.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../media_golden.h"
#include "media/package/cmaf.h"
#include "media/worker/decoder.h"
#include "media/worker/encoder.h"
#include "media/worker/encoding/gpu.h"
#include "media/worker/rung.h"

static const struct gpu nvidia = {"h264_nvenc", AV_HWDEVICE_TYPE_CUDA, "0"};

static struct {
    bool present, asked, hangs, lacks_quality_mode, uses_quality_mode;
    unsigned frames_left, sessions;
} hardware;

int __wrap_av_hwdevice_ctx_create(AVBufferRef **ret, enum AVHWDeviceType type, const char *device,
                                  AVDictionary *options, int flags);
const AVCodec *__wrap_avcodec_find_encoder_by_name(const char *name);
const AVCodec *__real_avcodec_find_encoder_by_name(const char *name);
int __wrap_avcodec_open2(AVCodecContext *c, const AVCodec *codec, AVDictionary **options);
int __real_avcodec_open2(AVCodecContext *c, const AVCodec *codec, AVDictionary **options);
int __wrap_avcodec_send_frame(AVCodecContext *c, const AVFrame *frame);
int __real_avcodec_send_frame(AVCodecContext *c, const AVFrame *frame);
void __wrap_avcodec_free_context(AVCodecContext **c);
void __real_avcodec_free_context(AVCodecContext **c);

int __wrap_av_hwdevice_ctx_create(AVBufferRef **ret, enum AVHWDeviceType type, const char *device,
                                  AVDictionary *options, int flags)
{
    (void)device;
    (void)options;
    (void)flags;
    *ret = hardware.present && type == AV_HWDEVICE_TYPE_CUDA ? av_buffer_allocz(1) : NULL;
    return *ret != NULL ? 0 : AVERROR(ENODEV);
}

const AVCodec *__wrap_avcodec_find_encoder_by_name(const char *name)
{
    hardware.asked = strcmp(name, "h264_nvenc") == 0;
    return __real_avcodec_find_encoder_by_name("libx264");
}

int __wrap_avcodec_open2(AVCodecContext *c, const AVCodec *codec, AVDictionary **options)
{
    if (hardware.asked && av_codec_is_encoder(codec)) {
        hardware.uses_quality_mode = av_dict_get(*options, "qmin", NULL, 0) != NULL;
        if (hardware.uses_quality_mode && hardware.lacks_quality_mode) {
            return AVERROR(EINVAL);
        }
        c->opaque = &hardware;
        hardware.sessions++;
        av_dict_set(options, "preset", "ultrafast", 0);
        av_dict_set(options, "tune", "zerolatency", 0);
    }
    return __real_avcodec_open2(c, codec, options);
}

int __wrap_avcodec_send_frame(AVCodecContext *c, const AVFrame *frame)
{
    if (c->opaque == &hardware && hardware.frames_left == 0) {
        return hardware.hangs ? 0 : AVERROR(EIO);
    }
    hardware.frames_left -= c->opaque == &hardware;
    return __real_avcodec_send_frame(c, frame);
}

void __wrap_avcodec_free_context(AVCodecContext **c)
{
    hardware.sessions -= *c != NULL && (*c)->opaque == &hardware;
    __real_avcodec_free_context(c);
}

struct run {
    struct decoder *decoder; /* with the first configuration, like a player within a segment */
    struct codec_video first, last;
    unsigned pictures, failures;
};

static int on_picture(void *data, const AVFrame *picture, struct error *err)
{
    (void)err;
    ((struct run *)data)->pictures += picture->decode_error_flags == 0;
    return 0;
}

static int on_frame(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct run *r = data;
    if (r->decoder == NULL) {
        r->first = *config;
        assert_int_equal(decoder_new(config, on_picture, r, &r->decoder, NULL), 0);
    }
    r->last = config != NULL ? *config : r->last;
    return decoder_push(r->decoder, frame, NULL);
}

static void on_failed(void *data, const char *why)
{
    assert_non_null(strstr(why, "h264_nvenc"));
    ((struct run *)data)->failures++;
}

static void encode(struct run *r, unsigned rounds)
{
    struct encoder *encoder = NULL;
    *r = (struct run){0};
    assert_int_equal(encoder_new(GOLDEN_PICTURE, 120, 30,
                                 &(struct encoder_events){r, on_frame, on_failed}, &encoder),
                     0);
    for (int64_t i = 0; i < rounds; i++) {
        golden_encode(encoder, i * 5 * CMAF_VIDEO_HZ);
    }
    assert_int_equal(encoder_flush(encoder, NULL), 0);
    assert_int_equal(decoder_settle(r->decoder, NULL), 0);
    encoder_free(encoder);
    decoder_free(r->decoder);
}

static void hardware__is_used_until_it_fails_or_hangs(void **state)
{
    struct run r;
    (void)state;
    hardware.present = true;
    assert_int_equal(encoder_use_hardware(&nvidia, NULL), 0);
    for (unsigned hangs = 0; hangs < 2; hangs++) {
        hardware.frames_left = 20;
        hardware.hangs = hangs != 0;
        encode(&r, 1);
        assert_int_equal(r.failures, 1);
        assert_in_range(r.pictures, hangs ? 45 : 75, hangs ? 46 : 75);
        assert_memory_equal(r.first.name, "avc1.42", 7);
        assert_memory_equal(r.last.name, "avc1.64", 7);
    }
}

static void hardware__encodes_by_quality_if_its_driver_can(void **state)
{
    struct run r;
    (void)state;
    hardware.present = true;
    for (unsigned lacks = 0; lacks < 2; lacks++) {
        hardware.lacks_quality_mode = lacks != 0;
        hardware.frames_left = 100;
        assert_int_equal(encoder_use_hardware(&nvidia, NULL), 0);
        encode(&r, 1);
        assert_int_equal(r.failures, 0);
        assert_int_equal(hardware.uses_quality_mode, !lacks);
    }
}

static unsigned sessions_after_frame(struct rung *r, AVFrame *picture, bool key)
{
    picture->pts += CMAF_VIDEO_HZ / 30;
    r->key_due = key;
    assert_int_equal(rung_picture(r, picture, NULL), 0);
    return hardware.sessions;
}

static void hardware__has_no_session_for_a_refused_rung(void **state)
{
    static struct outlet outlet;
    static struct sink sink;
    struct rung r;
    const struct rendition what = rendition_of("120p");
    AVFrame *picture = av_frame_alloc();
    (void)state;
    picture->format = AV_PIX_FMT_YUV420P;
    picture->width = 160;
    picture->height = 120;
    picture->pts = 0;
#ifndef AV_FRAME_FLAG_KEY
    picture->key_frame = 0; /* before FFmpeg 6.1, a new frame is one */
#endif
    assert_int_equal(av_frame_get_buffer(picture, 0), 0);
    for (unsigned i = 0; i < 3; i++) {
        memset(picture->data[i], 128, (size_t)picture->linesize[i] * (i == 0 ? 120 : 60));
    }
    hardware.present = true;
    hardware.frames_left = 100;
    assert_int_equal(encoder_use_hardware(&nvidia, NULL), 0);
    outlet_init(&outlet, memfd_create("output", 0));
    sink_init(&sink, &outlet, 1);
    rung_init(&r, &what, GOLDEN_PICTURE, &sink);
    r.is_refused = true;
    assert_int_equal(sessions_after_frame(&r, picture, true), 0);
    r.is_refused = false;
    assert_int_equal(sessions_after_frame(&r, picture, false), 0);
    assert_int_equal(sessions_after_frame(&r, picture, true), 1);
    r.is_refused = true;
    assert_int_equal(sessions_after_frame(&r, picture, false), 1);
    assert_int_equal(sessions_after_frame(&r, picture, true), 0);
    rung_close(&r);
    sink_close(&sink);
    close(outlet.fd);
    outlet_close(&outlet);
    av_frame_free(&picture);
}

static void hardware__and_x264_take_turns_without_losing_a_frame(void **state)
{
    struct run r = {0};
    struct encoder *encoder = NULL;
    (void)state;
    hardware.present = true;
    hardware.frames_left = 1000;
    assert_int_equal(encoder_use_hardware(&nvidia, NULL), 0);
    const struct encoder_events events = {&r, on_frame, on_failed};
    assert_int_equal(encoder_new(GOLDEN_PICTURE, 120, 30, &events, &encoder), 0);
    for (int64_t i = 0; i < 3; i++) {
        encoder_set_software(encoder, i == 1);
        golden_encode(encoder, i * 5 * CMAF_VIDEO_HZ);
        assert_memory_equal(r.last.name, i == 1 ? "avc1.64" : "avc1.42", 7);
    }
    assert_int_equal(encoder_flush(encoder, NULL), 0);
    assert_int_equal(decoder_settle(r.decoder, NULL), 0);
    assert_true(r.failures == 0 && r.pictures == 3 * 75);
    encoder_free(encoder);
    decoder_free(r.decoder);
}

static void hardware__that_returns_no_frame_fails_the_probe(void **state)
{
    (void)state;
    hardware.present = hardware.hangs = true;
    hardware.frames_left = 2; /* the frame and the flush */
    assert_int_equal(encoder_use_hardware(&nvidia, NULL), 0);
    assert_int_equal(encoder_probe(NULL), 0);
    assert_true(encoder_probe(NULL) < 0);
}

static void hardware__that_is_absent_leaves_x264(void **state)
{
    struct run r;
    (void)state;
    assert_true(encoder_use_hardware(&(struct gpu){.encoder = "h264_none"}, NULL) < 0);
    assert_true(encoder_use_hardware(&(struct gpu){.encoder = "h264_vaapi"}, NULL) < 0);
    encode(&r, 1);
    assert_true(r.failures == 0 && r.pictures == 75);
    assert_memory_equal(r.first.name, "avc1.64", 7);
}

static void assert_size(uint32_t width, uint32_t height, uint32_t lines, uint32_t to_width,
                        uint32_t to_height)
{
    struct codec_video source = {.width = width, .height = height, .display_width = width};
    uint32_t w, h;
    encoder_size(&source, lines, &w, &h);
    assert_int_equal(w, to_width);
    assert_int_equal(h, to_height);
}

static void rendition_height__applies_to_the_shorter_side(void **state)
{
    (void)state;
    assert_size(1920, 1080, 360, 640, 360);
    assert_size(720, 1280, 360, 360, 640);
    assert_size(1080, 1920, 360, 360, 640);
    assert_size(3840, 2160, 360, 640, 360);
    assert_size(1000, 1000, 360, 360, 360);
    assert_size(854, 480, 360, 642, 360);
    assert_size(321, 241, 360, 322, 242);
    assert_size(1, 1, 360, 2, 2);
}

static void pixels__become_square(void **state)
{
    (void)state;
    struct codec_video pal = {.width = 720, .height = 576, .display_width = 1024};
    uint32_t w, h;
    encoder_size(&pal, 360, &w, &h);
    assert_true(w == 640 && h == 360);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hardware__is_used_until_it_fails_or_hangs),
        cmocka_unit_test(hardware__encodes_by_quality_if_its_driver_can),
        cmocka_unit_test(hardware__has_no_session_for_a_refused_rung),
        cmocka_unit_test(hardware__and_x264_take_turns_without_losing_a_frame),
        cmocka_unit_test(hardware__that_returns_no_frame_fails_the_probe),
        cmocka_unit_test(hardware__that_is_absent_leaves_x264),
        cmocka_unit_test(rendition_height__applies_to_the_shorter_side),
        cmocka_unit_test(pixels__become_square),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
