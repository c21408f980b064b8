#include "media/worker/soundtrack.h"

#include <libswresample/swresample.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/av.h"
#include "media/worker/downmix.h"

#define RATE          48000
#define STEP_SAMPLES  1024
#define DRIFT_SAMPLES (RATE / 40) /* that are not corrected */

struct soundtrack {
    struct pending *frames;
    struct downmix *encoder;
    AVCodecContext *decoder; /* NULL: the input has no sound */
    struct SwrContext *resampler;
    AVFrame *decoded, *resampled;
    int64_t next; /* samples; the end of what the encoder has got */
};

static int64_t samples_of(int64_t ticks)
{
    return ticks * RATE / CMAF_VIDEO_HZ;
}

void soundtrack_free(struct soundtrack *s)
{
    if (s != NULL) {
        downmix_free(s->encoder);
        avcodec_free_context(&s->decoder);
        swr_free(&s->resampler);
        av_frame_free(&s->decoded);
        av_frame_free(&s->resampled);
        free(s);
    }
}

int soundtrack_new(struct pending *frames, int64_t start, struct soundtrack **ret_track,
                   struct codec_audio *ret_codec)
{
    struct soundtrack *s = malloc(sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    *s = (struct soundtrack){.frames = frames,
                             .decoded = av_frame_alloc(),
                             .resampled = av_frame_alloc(),
                             .next = samples_of(start)};
    int rc = WEIR_ENOMEM;
    if (s->decoded != NULL && s->resampled != NULL) {
        rc = downmix_new_decoded(RATE, &s->encoder);
    }
    if (rc == 0) {
        size_t len = 0;
        const uint8_t *config = downmix_config(s->encoder, &len);
        rc = codec_audio_parse(config, len, ret_codec, NULL);
    }
    if (rc != 0) {
        soundtrack_free(s);
        return rc;
    }
    *ret_track = s;
    return 0;
}

int soundtrack_input(struct soundtrack *s, const struct codec_audio *input)
{
    const AVCodec *codec =
        avcodec_find_decoder(input->id == CODEC_OPUS ? AV_CODEC_ID_OPUS : AV_CODEC_ID_AAC);
    avcodec_free_context(&s->decoder);
    swr_free(&s->resampler);
    if (input->config_len == 0) {
        return 0;
    }
    s->decoder = ffmpeg_sound_decoder(codec, input->config, input->config_len);
    return s->decoder == NULL ? WEIR_EPROTO : 0;
}

static int on_encoded(void *data, const struct wire_audio *frame)
{
    struct soundtrack *s = data;
    const struct cmaf_sample sample = {STEP_SAMPLES, (uint32_t)frame->len, 0, true};
    return pending_add(s->frames, frame->samples, sample, frame->data, NULL);
}

/* `stereo` NULL: silence. */
static int encode(struct soundtrack *s, const AVFrame *stereo, int n)
{
    s->next += n;
    return downmix_decoded(s->encoder, stereo, n, s->next - n, on_encoded, s);
}

int soundtrack_fill(struct soundtrack *s, int64_t end)
{
    int rc = 0;
    while (rc == 0 && s->next < samples_of(end)) {
        rc = encode(s, NULL, (int)MIN(samples_of(end) - s->next, STEP_SAMPLES));
    }
    return rc;
}

/* The resampler takes its formats from the first frames, and fails when they change. */
static bool resample(struct soundtrack *s)
{
    if (s->decoded->ch_layout.order == AV_CHANNEL_ORDER_UNSPEC) {
        av_channel_layout_default(&s->decoded->ch_layout, s->decoded->ch_layout.nb_channels);
    }
    av_frame_unref(s->resampled);
    s->resampled->format = AV_SAMPLE_FMT_FLTP;
    s->resampled->sample_rate = RATE;
    av_channel_layout_default(&s->resampled->ch_layout, 2);
    if (s->resampler == NULL) {
        s->resampler = swr_alloc();
    }
    if (s->resampler == NULL || swr_convert_frame(s->resampler, s->resampled, s->decoded) < 0) {
        swr_free(&s->resampler);
        return false;
    }
    return true;
}

/* In steps, because a frame with a low rate becomes longer than the encoder takes at once. */
static int encode_resampled(struct soundtrack *s)
{
    AVFrame *f = s->resampled;
    int rc = 0;
    for (int left = f->nb_samples; rc == 0 && left > 0; left -= STEP_SAMPLES) {
        f->nb_samples = MIN(left, STEP_SAMPLES);
        rc = encode(s, f, f->nb_samples);
        f->data[0] += (size_t)f->nb_samples * sizeof(float);
        f->data[1] += (size_t)f->nb_samples * sizeof(float);
    }
    return rc;
}

int soundtrack_frame(struct soundtrack *s, int64_t time, const uint8_t *data, size_t len)
{
    if (s->decoder == NULL) {
        return WEIR_EPROTO;
    }
    bool good = ffmpeg_decode(s->decoder, data, len, s->decoded);
    int64_t gap = samples_of(time) - s->next;
    if (!good || gap < -DRIFT_SAMPLES || !resample(s)) {
        return 0;
    }
    int rc = gap > DRIFT_SAMPLES ? soundtrack_fill(s, time) : 0;
    return rc == 0 ? encode_resampled(s) : rc;
}
