/* Audio in ffmpeg's 5.1(side): encoded here, mixed down, decoded again. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <libavcodec/avcodec.h>
#include <libavutil/channel_layout.h>

#include "media/codec/aac.h"
#include "media/codec/codec.h"
#include "media/worker/downmix.h"

#define RATE     48000
#define FRAME    1024
#define FRAMES   40
#define FIRST_AT 48000

static AVCodecContext *open_encoder(const char *layout)
{
    const AVCodec *codec = avcodec_find_encoder(AV_CODEC_ID_AAC);
    AVCodecContext *e = avcodec_alloc_context3(codec);
    assert_non_null(e);
    e->sample_rate = RATE;
    e->sample_fmt = AV_SAMPLE_FMT_FLTP;
    e->flags = AV_CODEC_FLAG_GLOBAL_HEADER;
    assert_int_equal(av_channel_layout_from_string(&e->ch_layout, layout), 0);
    assert_int_equal(avcodec_open2(e, codec, NULL), 0);
    return e;
}

struct seen {
    AVCodecContext *decoder;
    int64_t next;
    double power[2];
};

/* Measures the left and right output. */
static int on_mixed(void *data, const struct wire_audio *frame)
{
    struct seen *s = data;
    AVPacket *packet = av_packet_alloc();
    AVFrame *out = av_frame_alloc();
    assert_true(s->next == 0 || frame->samples == s->next);
    s->next = frame->samples + FRAME;
    assert_int_equal(av_new_packet(packet, (int)frame->len), 0);
    memcpy(packet->data, frame->data, frame->len);
    assert_int_equal(avcodec_send_packet(s->decoder, packet), 0);
    assert_int_equal(avcodec_receive_frame(s->decoder, out), 0);
    assert_int_equal(out->ch_layout.nb_channels, 2);
    for (int side = 0; side < 2; side++) {
        const float *samples = (const float *)(const void *)out->data[side];
        for (int i = 0; i < out->nb_samples; i++) {
            s->power[side] += (double)samples[i] * (double)samples[i];
        }
    }
    av_frame_free(&out);
    av_packet_free(&packet);
    return 0;
}

static AVCodecContext *open_decoder(const uint8_t *config, size_t len)
{
    const AVCodec *codec = avcodec_find_decoder(AV_CODEC_ID_AAC);
    AVCodecContext *d = avcodec_alloc_context3(codec);
    assert_non_null(d);
    d->extradata = av_mallocz(len + AV_INPUT_BUFFER_PADDING_SIZE);
    memcpy(d->extradata, config, len);
    d->extradata_size = (int)len;
    assert_int_equal(avcodec_open2(d, codec, NULL), 0);
    return d;
}

/* A tone in one of the channels. */
static struct seen mixed(const char *layout, enum AVChannel channel)
{
    struct seen seen = {0};
    struct downmix *d;
    AVCodecContext *e = open_encoder(layout);
    size_t len;
    assert_int_equal(aac_channel_config(e->extradata, (size_t)e->extradata_size), 0);
    assert_int_equal(downmix_new(e->extradata, (size_t)e->extradata_size, &d, NULL), 0);
    const uint8_t *config = downmix_config(d, &len);
    assert_int_equal(aac_channel_config(config, len), 2);
    seen.decoder = open_decoder(config, len);
    AVFrame *frame = av_frame_alloc();
    AVPacket *packet = av_packet_alloc();
    frame->nb_samples = FRAME;
    frame->format = AV_SAMPLE_FMT_FLTP;
    assert_int_equal(av_channel_layout_copy(&frame->ch_layout, &e->ch_layout), 0);
    assert_int_equal(av_frame_get_buffer(frame, 0), 0);
    int index = av_channel_layout_index_from_channel(&e->ch_layout, channel);
    int64_t at = FIRST_AT;
    for (int n = 0; n < FRAMES; n++) {
        assert_int_equal(av_frame_make_writable(frame), 0);
        for (int c = 0; c < e->ch_layout.nb_channels; c++) {
            float *samples = (float *)(void *)frame->extended_data[c];
            for (int i = 0; i < FRAME; i++) {
                samples[i] = c == index ? 0.5f * sinf((float)(n * FRAME + i) * 0.05f) : 0;
            }
        }
        frame->pts = (int64_t)n * FRAME;
        assert_int_equal(avcodec_send_frame(e, frame), 0);
        while (avcodec_receive_packet(e, packet) == 0) {
            struct wire_audio in = {
                .samples = at, .data = packet->data, .len = (size_t)packet->size};
            assert_int_equal(downmix_frame(d, &in, on_mixed, &seen), 0);
            at += FRAME;
            av_packet_unref(packet);
        }
    }
    /* The output is as long as the input, except for the encoder's delay. */
    assert_in_range(seen.next, at - 3 * FRAME, at);
    av_packet_free(&packet);
    av_frame_free(&frame);
    avcodec_free_context(&seen.decoder);
    avcodec_free_context(&e);
    downmix_free(d);
    return seen;
}

static void downmix__keeps_each_channel_on_its_side(void **state)
{
    (void)state;
    struct seen left = mixed("5.1(side)", AV_CHAN_FRONT_LEFT);
    struct seen centre = mixed("5.1(side)", AV_CHAN_FRONT_CENTER);
    struct seen right = mixed("5.1(side)", AV_CHAN_SIDE_RIGHT);
    assert_true(left.power[0] > 100 && left.power[1] < left.power[0] / 100);
    assert_true(right.power[1] > 50 && right.power[0] < right.power[1] / 100);
    assert_true(centre.power[0] > 50 && fabs(centre.power[0] / centre.power[1] - 1) < 0.1);
    assert_true(mixed("quad", AV_CHAN_BACK_LEFT).power[0] > 50);
}

/* The tone has a power of 1/8. The encoder's delay takes some frames. */
static void downmix__keeps_the_loudness(void **state)
{
    (void)state;
    struct seen centre = mixed("5.1(side)", AV_CHAN_FRONT_CENTER);
    assert_in_range(8 * (centre.power[0] + centre.power[1]) / FRAME, FRAMES * 3 / 4, FRAMES + 1);
}

/* A sawtooth at full scale has a power of 1/3, and this mix has 0.6 if it is clipped. */
static void loud_mix__is_lowered_instead_of_clipped(void **state)
{
    (void)state;
    float tone[FRAME], silence[FRAME] = {0};
    uint8_t *planes[6];
    const AVFrame in = {.extended_data = planes,
                        .nb_samples = FRAME,
                        .format = AV_SAMPLE_FMT_FLTP,
                        .ch_layout = AV_CHANNEL_LAYOUT_5POINT1};
    struct downmix *d;
    size_t len;
    for (int i = 0; i < FRAME; i++) {
        tone[i] = (float)(i % 128) / 64 - 1;
        planes[i % 6] = (uint8_t *)(i % 6 % 4 == 0 ? tone : silence); /* front left and side left */
    }
    assert_int_equal(downmix_new_decoded(RATE, &d), 0);
    const uint8_t *config = downmix_config(d, &len);
    struct seen seen = {.decoder = open_decoder(config, len)};
    for (int n = 0; n < FRAMES; n++) {
        assert_int_equal(downmix_decoded(d, &in, FRAME, FIRST_AT + n * FRAME, on_mixed, &seen), 0);
    }
    assert_in_range(3 * seen.power[0] / FRAME, FRAMES * 3 / 4, FRAMES + 1);
    avcodec_free_context(&seen.decoder);
    downmix_free(d);
}

static void damaged_audio__becomes_silence_of_the_same_length(void **state)
{
    (void)state;
    AVCodecContext *e = open_encoder("5.1(side)");
    struct downmix *d;
    struct seen seen = {0};
    uint8_t silence[AAC_SILENCE_MAX];
    size_t len;
    assert_int_equal(downmix_new(e->extradata, (size_t)e->extradata_size, &d, NULL), 0);
    const uint8_t *config = downmix_config(d, &len);
    seen.decoder = open_decoder(config, len);
    size_t n = aac_silence_for(e->extradata, (size_t)e->extradata_size, silence);
    assert_true(n > 0);
    for (int64_t i = 0; i < 10; i++) {
        struct wire_audio in = {.samples = FIRST_AT + i * FRAME,
                                .data = i % 3 == 2 ? (const uint8_t *)"damaged" : silence,
                                .len = i % 3 == 2 ? 7 : n};
        assert_int_equal(downmix_frame(d, &in, on_mixed, &seen), 0);
    }
    assert_in_range(seen.next, FIRST_AT + 7 * FRAME, FIRST_AT + 10 * FRAME);
    assert_true(seen.power[0] + seen.power[1] < 0.01);
    avcodec_free_context(&seen.decoder);
    avcodec_free_context(&e);
    downmix_free(d);
}

/* Decodes the silence of each numbered layout. */
static void silence__can_be_decoded_in_every_layout(void **state)
{
    (void)state;
    static const uint8_t channels[] = {0, 1, 2, 3, 4, 5, 6, 8};
    for (uint8_t layout = 1; layout <= 7; layout++) {
        const uint8_t config[] = {0x11, (uint8_t)(0x80 | layout << 3)};
        uint8_t data[AAC_SILENCE_MAX];
        AVCodecContext *d = open_decoder(config, sizeof(config));
        AVPacket *packet = av_packet_alloc();
        AVFrame *frame = av_frame_alloc();
        size_t n = aac_silence(layout, data);
        assert_int_equal(av_new_packet(packet, (int)n), 0);
        memcpy(packet->data, data, n);
        assert_int_equal(avcodec_send_packet(d, packet), 0);
        assert_int_equal(avcodec_receive_frame(d, frame), 0);
        assert_int_equal(frame->ch_layout.nb_channels, channels[layout]);
        assert_int_equal(frame->nb_samples, FRAME);
        av_frame_free(&frame);
        av_packet_free(&packet);
        avcodec_free_context(&d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(downmix__keeps_each_channel_on_its_side),
        cmocka_unit_test(downmix__keeps_the_loudness),
        cmocka_unit_test(loud_mix__is_lowered_instead_of_clipped),
        cmocka_unit_test(damaged_audio__becomes_silence_of_the_same_length),
        cmocka_unit_test(silence__can_be_decoded_in_every_layout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
