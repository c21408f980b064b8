#include "media/worker/downmix.h"

#include <float.h>
#include <libavutil/audio_fifo.h>
#include <libavutil/channel_layout.h>
#include <libavutil/opt.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "media/av.h"
#include "media/codec/g711.h"

#define BITS_PER_SECOND   160000
#define BITS_PER_SAMPLE   5 /* of both channels; it limits low rates */
#define MINUS_3_DB        0.70710678f
#define RELEASE_S         0.2f
#define EXCESS_MAX        15.0f /* a damaged frame must not mute what follows */
#define FRAME_SAMPLES     1024
#define INPUT_SAMPLES_MAX 5760

struct downmix {
    AVCodecContext *decoder, *encoder;
    AVPacket *packet;
    AVFrame *decoded, *mixed;
    struct codec_audio input;
    AVAudioFifo *fifo;
    int64_t next; /* time of its first sample */
    float excess; /* the limiter divides samples by 1 + this */
};

void downmix_free(struct downmix *d)
{
    if (d == NULL) {
        return;
    }
    avcodec_free_context(&d->decoder);
    avcodec_free_context(&d->encoder);
    av_packet_free(&d->packet);
    av_frame_free(&d->decoded);
    av_frame_free(&d->mixed);
    av_audio_fifo_free(d->fifo);
    free(d);
}

static int open_decoder(struct downmix *d, const uint8_t *config, size_t len)
{
    static const enum AVCodecID ids[CODEC_AUDIO_IDS] = {[CODEC_AAC] = AV_CODEC_ID_AAC,
                                                        [CODEC_OPUS] = AV_CODEC_ID_OPUS,
                                                        [CODEC_ALAW] = AV_CODEC_ID_PCM_ALAW,
                                                        [CODEC_ULAW] = AV_CODEC_ID_PCM_MULAW};
    const AVCodec *codec = avcodec_find_decoder(ids[d->input.id]);
    d->decoder = codec_is_g711(d->input.id) ? ffmpeg_pcm_decoder(codec, G711_HZ, 1)
                                            : ffmpeg_sound_decoder(codec, config, len);
    return d->decoder == NULL ? WEIR_EVERSION : 0;
}

static int open_encoder(struct downmix *d, int sample_rate)
{
    const AVCodec *codec = avcodec_find_encoder(AV_CODEC_ID_AAC);
    d->encoder = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (d->encoder == NULL) {
        return WEIR_ENOMEM;
    }
    AVCodecContext *e = d->encoder;
    e->sample_rate = sample_rate;
    e->sample_fmt = AV_SAMPLE_FMT_FLTP;
    e->time_base = (AVRational){1, e->sample_rate};
    e->bit_rate = FFMIN(BITS_PER_SECOND, BITS_PER_SAMPLE * (int64_t)sample_rate);
    e->thread_count = 1;
    e->flags = AV_CODEC_FLAG_GLOBAL_HEADER; /* its configuration is in extradata */
    av_channel_layout_default(&e->ch_layout, 2);
    (void)av_opt_set(e->priv_data, "aac_coder", "fast", 0);
    return avcodec_open2(e, codec, NULL) < 0 ? WEIR_EVERSION : 0;
}

static int open_frames(struct downmix *d)
{
    d->packet = av_packet_alloc();
    d->decoded = av_frame_alloc();
    d->mixed = av_frame_alloc();
    d->fifo = av_audio_fifo_alloc(AV_SAMPLE_FMT_FLTP, 2, INPUT_SAMPLES_MAX + FRAME_SAMPLES);
    if (d->fifo == NULL || d->packet == NULL || d->decoded == NULL || d->mixed == NULL) {
        return WEIR_ENOMEM;
    }
    d->mixed->nb_samples = INPUT_SAMPLES_MAX;
    d->mixed->format = AV_SAMPLE_FMT_FLTP;
    d->mixed->sample_rate = d->encoder->sample_rate;
    return av_channel_layout_copy(&d->mixed->ch_layout, &d->encoder->ch_layout) < 0 ||
                   av_frame_get_buffer(d->mixed, 0) < 0
               ? WEIR_ENOMEM
               : 0;
}

int downmix_new(const uint8_t *config, size_t len, struct downmix **ret_downmix, struct error *err)
{
    struct downmix *d = calloc(1, sizeof(*d));
    int rc = d == NULL ? WEIR_ENOMEM : codec_audio_parse(config, len, &d->input, NULL);
    rc = rc == 0 ? open_decoder(d, config, len) : rc;
    /* With SBR the decoder gives more samples than the times count. */
    if (rc == 0 && d->input.id == CODEC_AAC && strcmp(d->input.name, "mp4a.40.2") != 0) {
        rc = WEIR_EVERSION;
    }
    rc = rc == 0 ? open_encoder(d, (int)d->input.sample_rate) : rc;
    rc = rc == 0 ? open_frames(d) : rc;
    if (rc < 0) {
        downmix_free(d);
        return error_set(err, rc,
                         "Browsers cannot play this audio's channel layout. Set the encoder to "
                         "stereo (ffmpeg: -ac 2).");
    }
    *ret_downmix = d;
    return 0;
}

int downmix_new_decoded(int sample_rate, struct downmix **ret_downmix)
{
    struct downmix *d = calloc(1, sizeof(*d));
    int rc = d == NULL ? WEIR_ENOMEM : open_encoder(d, sample_rate);
    rc = rc == 0 ? open_frames(d) : rc;
    if (rc < 0) {
        downmix_free(d);
        return rc;
    }
    *ret_downmix = d;
    return 0;
}

const uint8_t *downmix_config(const struct downmix *d, size_t *ret_len)
{
    *ret_len = (size_t)d->encoder->extradata_size;
    return d->encoder->extradata;
}

/* The gains of a channel for left and right. The low-frequency channel is omitted, as usual. */
static void gains(enum AVChannel channel, float ret[2])
{
    static const struct {
        enum AVChannel channel;
        float left, right;
    } table[] = {
        {AV_CHAN_FRONT_LEFT, 1, 0},
        {AV_CHAN_FRONT_RIGHT, 0, 1},
        {AV_CHAN_FRONT_CENTER, MINUS_3_DB, MINUS_3_DB},
        {AV_CHAN_BACK_LEFT, MINUS_3_DB, 0},
        {AV_CHAN_BACK_RIGHT, 0, MINUS_3_DB},
        {AV_CHAN_SIDE_LEFT, MINUS_3_DB, 0},
        {AV_CHAN_SIDE_RIGHT, 0, MINUS_3_DB},
        {AV_CHAN_FRONT_LEFT_OF_CENTER, MINUS_3_DB, 0},
        {AV_CHAN_FRONT_RIGHT_OF_CENTER, 0, MINUS_3_DB},
        {AV_CHAN_BACK_CENTER, 0.5f, 0.5f},
    };
    ret[0] = ret[1] = 0;
    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
        if (table[i].channel == channel) {
            ret[0] = table[i].left;
            ret[1] = table[i].right;
        }
    }
}

/* The decoder does not name the channels of an explicit layout. They are in the usual order. */
static AVChannelLayout layout_of(const AVFrame *in)
{
    AVChannelLayout layout = in->ch_layout;
    if (layout.order == AV_CHANNEL_ORDER_UNSPEC && layout.nb_channels == 4) {
        layout = (AVChannelLayout)AV_CHANNEL_LAYOUT_QUAD;
    } else if (layout.order == AV_CHANNEL_ORDER_UNSPEC && layout.nb_channels > 0) {
        av_channel_layout_default(&layout, layout.nb_channels);
    }
    return layout;
}

static float sample_of(const AVFrame *in, int channel, int i)
{
    const void *all = in->data[0];
    int at = i * in->ch_layout.nb_channels + channel;
    switch (in->format) {
    case AV_SAMPLE_FMT_FLTP:
        return ((const float *)(const void *)in->extended_data[channel])[i];
    case AV_SAMPLE_FMT_S16P:
        return (float)((const int16_t *)(const void *)in->extended_data[channel])[i] / 0x1p15F;
    case AV_SAMPLE_FMT_FLT:
        return ((const float *)all)[at];
    case AV_SAMPLE_FMT_S16:
        return (float)((const int16_t *)all)[at] / 0x1p15F;
    case AV_SAMPLE_FMT_S32:
        return (float)((const int32_t *)all)[at] / 0x1p31F;
    default:
        return 0;
    }
}

/* The front channels keep their level, so the mix can exceed full scale. */
static void mix(const AVFrame *in, AVFrame *out)
{
    float *const to[2] = {(float *)(void *)out->data[0], (float *)(void *)out->data[1]};
    int n = in->nb_samples < out->nb_samples ? in->nb_samples : out->nb_samples;
    float gain[2];
    AVChannelLayout layout = layout_of(in);
    for (int side = 0; side < 2; side++) {
        memset(to[side], 0, (size_t)out->nb_samples * sizeof(float));
    }
    for (int c = 0; c < in->ch_layout.nb_channels; c++) {
        gains(av_channel_layout_channel_from_index(&layout, (unsigned)c), gain);
        for (int side = 0; side < 2; side++) {
            for (int i = 0; i < n && gain[side] > 0; i++) {
                to[side][i] += sample_of(in, c, i) * gain[side];
            }
        }
    }
}

/* Lowers both sides at once for a peak, and raises them slowly. */
static void limit(struct downmix *d)
{
    float *left = (float *)(void *)d->mixed->data[0], *right = (float *)(void *)d->mixed->data[1];
    const float decay = 1 - 1 / (RELEASE_S * (float)d->encoder->sample_rate);
    for (int i = 0; i < d->mixed->nb_samples; i++) {
        const float peak = FFMAX(fabsf(left[i]), fabsf(right[i]));
        if (peak > 1 || d->excess > FLT_EPSILON) {
            d->excess = FFMAX(d->excess * decay, FFMIN(peak - 1, EXCESS_MAX));
            left[i] = av_clipf(left[i] / (1 + d->excess), -1, 1);
            right[i] = av_clipf(right[i] / (1 + d->excess), -1, 1);
        }
    }
}

static int encode(struct downmix *d, downmix_cb cb, void *data)
{
    d->mixed->nb_samples = av_audio_fifo_read(d->fifo, (void **)d->mixed->data, FRAME_SAMPLES);
    d->mixed->pts = d->next;
    d->next += FRAME_SAMPLES;
    int rc = avcodec_send_frame(d->encoder, d->mixed) < 0 ? WEIR_ENOMEM : 0;
    while (rc == 0 && avcodec_receive_packet(d->encoder, d->packet) == 0) {
        struct wire_audio out = {
            .samples = d->packet->pts, .data = d->packet->data, .len = (size_t)d->packet->size};
        rc = cb(data, &out);
        av_packet_unref(d->packet);
    }
    return rc;
}

int downmix_decoded(struct downmix *d, const AVFrame *decoded, int n, int64_t samples,
                    downmix_cb cb, void *data)
{
    static const AVFrame nothing;
    d->mixed->nb_samples = INPUT_SAMPLES_MAX;
    if (av_frame_make_writable(d->mixed) < 0) {
        return WEIR_ENOMEM;
    }
    n = n < INPUT_SAMPLES_MAX ? n : INPUT_SAMPLES_MAX;
    d->mixed->nb_samples = n;
    mix(decoded != NULL ? decoded : &nothing, d->mixed);
    limit(d);
    d->next = samples - av_audio_fifo_size(d->fifo);
    int rc = av_audio_fifo_write(d->fifo, (void **)d->mixed->data, n) < 0 ? WEIR_ENOMEM : 0;
    while (rc == 0 && av_audio_fifo_size(d->fifo) >= FRAME_SAMPLES) {
        rc = encode(d, cb, data);
    }
    return rc;
}

int downmix_frame(struct downmix *d, const struct wire_audio *frame, downmix_cb cb, void *data)
{
    bool good = ffmpeg_decode(d->decoder, frame->data, frame->len, d->decoded);
    int n = (int)codec_audio_samples(&d->input, frame->data, frame->len);
    int rc = downmix_decoded(d, good ? d->decoded : NULL, n, frame->samples, cb, data);
    av_frame_unref(d->decoded);
    return rc;
}
