#include "media/input/speech/decoder.h"

#include <libswresample/swresample.h>
#include <stdlib.h>

#include "media/av.h"
#include "media/package/unpack.h"

#define FRAME_MS_MAX 300 /* HE-AAC at the lowest rate has 280 */

struct speech_decoder {
    struct splitter *splitter;
    struct codec_audio format; /* config_len 0: no audio */
    AVCodecContext *codec;     /* NULL: the format can't be decoded */
    AVFrame *decoded;
    SwrContext *resampler; /* NULL: the next frame opens it */
    struct {
        int rate, format, channels;
    } resampled;
    int64_t offset_us;
    int16_t samples[FRAME_MS_MAX * SPLIT_SAMPLES_PER_MS];
};

struct speech_decoder *speech_decoder_new(struct splitter *splitter)
{
    struct speech_decoder *d = calloc(1, sizeof(*d));
    if (d == NULL) {
        return NULL;
    }
    d->splitter = splitter;
    d->decoded = av_frame_alloc();
    if (d->decoded == NULL) {
        free(d);
        return NULL;
    }
    return d;
}

void speech_decoder_free(struct speech_decoder *d)
{
    if (d != NULL) {
        avcodec_free_context(&d->codec);
        av_frame_free(&d->decoded);
        swr_free(&d->resampler);
        free(d);
    }
}

void speech_decoder_break(struct speech_decoder *d)
{
    splitter_break(d->splitter);
    swr_free(&d->resampler);
    if (d->codec != NULL) {
        avcodec_flush_buffers(d->codec);
    }
}

void speech_decoder_init(struct speech_decoder *d, const uint8_t *init, size_t len)
{
    struct codec_video video;
    struct codec_audio audio = {0};
    const bool has_audio = unpack_init(init, len, &video, &audio) == 0 && audio.config_len > 0 &&
                           audio.sample_rate > 0;
    if (has_audio && codec_audio_equal(&audio, &d->format)) {
        return;
    }
    speech_decoder_break(d);
    avcodec_free_context(&d->codec);
    d->format = audio;
    if (has_audio) {
        const enum AVCodecID id = audio.id == CODEC_OPUS ? AV_CODEC_ID_OPUS : AV_CODEC_ID_AAC;
        d->codec = ffmpeg_sound_decoder(avcodec_find_decoder(id), audio.config, audio.config_len);
    }
}

/* A frame may have another format than its init segment states, as with SBR. */
static bool open_resampler(struct speech_decoder *d)
{
    const AVFrame *f = d->decoded;
    if (d->resampler != NULL && d->resampled.rate == f->sample_rate &&
        d->resampled.format == f->format && d->resampled.channels == f->ch_layout.nb_channels) {
        return true;
    }
    AVChannelLayout mono = AV_CHANNEL_LAYOUT_MONO, layout = f->ch_layout;
    if (layout.order != AV_CHANNEL_ORDER_NATIVE) {
        av_channel_layout_default(&layout, layout.nb_channels);
    }
    d->resampled.rate = f->sample_rate;
    d->resampled.format = f->format;
    d->resampled.channels = f->ch_layout.nb_channels;
    swr_free(&d->resampler);
    if (swr_alloc_set_opts2(&d->resampler, &mono, AV_SAMPLE_FMT_S16, SPLIT_HZ, &layout, f->format,
                            f->sample_rate, 0, NULL) != 0 ||
        swr_init(d->resampler) != 0) {
        swr_free(&d->resampler);
    }
    return d->resampler != NULL;
}

/* Returns the number of samples, or a negative one for a damaged frame. */
static int decode(struct speech_decoder *d, const struct unpack_sample *frame)
{
    if (frame->facts.size == 0) { /* an empty packet would end the decoder's stream */
        return -1;
    }
    if (!ffmpeg_decode(d->codec, frame->data, frame->facts.size, d->decoded) ||
        !open_resampler(d)) {
        avcodec_flush_buffers(d->codec); /* the packet's rest would block the next one */
        return -1;
    }
    uint8_t *to = (uint8_t *)d->samples;
    const uint8_t **planes = (void *)d->decoded->extended_data;
    return swr_convert(d->resampler, &to, FRAME_MS_MAX * SPLIT_SAMPLES_PER_MS, planes,
                       d->decoded->nb_samples);
}

static int on_sample(void *data, const struct unpack_sample *frame)
{
    static const int16_t silence[FRAME_MS_MAX * SPLIT_SAMPLES_PER_MS];
    struct speech_decoder *d = data;
    if (frame->video) {
        return 0;
    }
    const int64_t rate = d->format.sample_rate;
    const int64_t start_ms = ((frame->dts * 1000000 / rate) + d->offset_us) / 1000;
    const int n = decode(d, frame);
    if (n >= 0) {
        splitter_put(d->splitter, (struct split_audio){start_ms, d->samples, (size_t)n});
        return 0;
    }
    const size_t n_silent = (size_t)((int64_t)frame->facts.duration * SPLIT_HZ / rate);
    if (n_silent <= sizeof(silence) / sizeof(silence[0])) {
        splitter_put(d->splitter, (struct split_audio){start_ms, silence, n_silent});
    }
    return 0;
}

void speech_decoder_media(struct speech_decoder *d, const uint8_t *data, size_t len,
                          int64_t offset_us)
{
    d->offset_us = offset_us;
    if (d->codec != NULL) {
        (void)unpack_segment(data, len, on_sample, d);
    }
}
