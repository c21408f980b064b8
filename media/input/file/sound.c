#include "media/input/file/sound.h"

#include <libavcodec/avcodec.h>
#include <libavutil/opt.h>
#include <libswresample/swresample.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/worker/downmix.h"

#define RATE           48000
#define INPUT_RATE_MIN 1000
#define INPUT_RATE_MAX 768000
#define FRAME          INT64_C(1024)
#define WARM_UP        (4 * FRAME) /* encoded before the first frame that counts */
#define TOLERANCE      (RATE / 30) /* of a frame's time; within it, the sound just continues */

/* Times are samples of the recording. */
struct file_sound {
    struct file_demux demux;
    AVCodecContext *decoder;
    SwrContext *resampler;
    struct downmix *encoder;
    struct packager *packager;
    AVFrame *decoded, *resampled, *chunk;
    int64_t origin_ticks;
    int64_t resampled_at;
    int64_t fed;  /* to the encoder */
    int64_t next; /* for the packager */
    bool has_packets, has_frames, has_ended;
};

static int64_t to_samples(int64_t ticks)
{
    return av_rescale_rnd(ticks, RATE, FILE_HZ, AV_ROUND_UP);
}

static void set_format(AVFrame *f)
{
    f->format = AV_SAMPLE_FMT_FLTP;
    f->sample_rate = RATE;
    av_channel_layout_default(&f->ch_layout, 2);
}

/* --- Decoding --- */

/* A frame that can't be converted leaves `resampled` empty. */
static int resample(struct file_sound *s)
{
    AVFrame *in = s->decoded;
    int64_t expected = s->resampled_at + s->resampled->nb_samples;
    int64_t at = in->pts != AV_NOPTS_VALUE ? to_samples(in->pts - s->origin_ticks) : expected;
    s->resampled_at = s->has_frames && llabs(at - expected) <= TOLERANCE ? expected : at;
    av_frame_unref(s->resampled);
    set_format(s->resampled);
    if (in->sample_rate < INPUT_RATE_MIN || in->sample_rate > INPUT_RATE_MAX) {
        return 0;
    }
    if (in->ch_layout.order == AV_CHANNEL_ORDER_UNSPEC) {
        av_channel_layout_default(&in->ch_layout, in->ch_layout.nb_channels);
    }
    int av = swr_convert_frame(s->resampler, s->resampled, in);
    if (av < 0) { /* the format has changed */
        swr_close(s->resampler);
        av = swr_convert_frame(s->resampler, s->resampled, in);
    }
    if (av < 0) {
        av_frame_unref(s->resampled);
    }
    s->has_frames = s->has_frames || av >= 0;
    return av == AVERROR(ENOMEM) ? WEIR_ENOMEM : 0;
}

/* One step: takes a frame, or else sends a packet. Damaged packets leave gaps. */
static int decode(struct file_sound *s)
{
    int av = avcodec_receive_frame(s->decoder, s->decoded);
    if (av == 0) {
        return resample(s);
    }
    s->has_ended = av == AVERROR_EOF;
    int rc = av == AVERROR(ENOMEM) ? WEIR_ENOMEM : file_demux_next(&s->demux, FILE_AUDIO);
    const AVPacket *p = s->demux.packet;
    if (rc == 0) {
        (void)avcodec_send_packet(s->decoder, NULL);
    } else if (rc == 1 && to_samples(p->pts + p->duration - s->origin_ticks) >= s->fed - RATE) {
        s->has_packets = true;
        (void)avcodec_send_packet(s->decoder, p);
    }
    return MIN(rc, 0);
}

/* The encoder fails on samples that are no numbers. */
static void copy_samples(struct file_sound *s, int64_t from, int64_t to)
{
    for (int side = 0; side < 2; side++) {
        const float *in = (const float *)(const void *)s->resampled->data[side];
        float *out = (float *)(void *)s->chunk->data[side];
        for (int64_t at = from; at < to; at++) {
            float sample = in[at - s->resampled_at];
            out[at - s->fed] = isnan(sample) ? 0 : av_clipf(sample, -1, 1);
        }
    }
}

static int fill_chunk(struct file_sound *s)
{
    int rc = 0;
    (void)av_samples_set_silence(s->chunk->data, 0, FRAME, 2, AV_SAMPLE_FMT_FLTP);
    while (rc == 0) {
        int64_t end = s->resampled_at + s->resampled->nb_samples;
        copy_samples(s, MAX(s->fed, s->resampled_at), MIN(s->fed + FRAME, end));
        if (s->has_ended || (s->resampled->nb_samples > 0 && end >= s->fed + FRAME)) {
            break;
        }
        rc = decode(s);
    }
    return rc;
}

/* --- Encoding --- */

static int on_frame(void *data, const struct wire_audio *frame)
{
    struct file_sound *s = data;
    if (frame->samples < s->next) {
        return 0;
    }
    s->next = frame->samples + FRAME;
    return packager_audio(s->packager, frame, NULL);
}

int file_sound_until(struct file_sound *s, int64_t ticks)
{
    int rc = 0;
    while (rc == 0 && s->next < to_samples(ticks)) {
        rc = fill_chunk(s);
        if (rc == 0) {
            rc = downmix_decoded(s->encoder, s->chunk, FRAME, s->fed, on_frame, s);
        }
        s->fed += FRAME;
    }
    return rc;
}

bool file_sound_is_unreadable(const struct file_sound *s)
{
    return s->has_packets && !s->has_frames;
}

static int open_encoder(struct file_sound *s, struct error *err)
{
    size_t len = 0;
    s->resampler = swr_alloc();
    s->decoded = av_frame_alloc();
    s->resampled = av_frame_alloc();
    s->chunk = av_frame_alloc();
    if (s->resampler == NULL || s->decoded == NULL || s->resampled == NULL || s->chunk == NULL) {
        return WEIR_ENOMEM;
    }
    (void)av_opt_set_double(s->resampler, "rematrix_maxval", 1, 0); /* surround must not clip */
    set_format(s->chunk);
    s->chunk->nb_samples = FRAME;
    if (av_frame_get_buffer(s->chunk, 0) < 0 || downmix_new_decoded(RATE, &s->encoder) != 0) {
        return WEIR_ENOMEM;
    }
    const uint8_t *config = downmix_config(s->encoder, &len);
    return packager_audio_config(s->packager, config, len, err);
}

int file_sound_new(const struct file_source *source, const struct file_survey *survey, int64_t from,
                   struct packager *packager, struct file_sound **ret_sound, struct error *err)
{
    struct file_sound *s = *ret_sound = calloc(1, sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->packager = packager;
    s->origin_ticks = survey->origin;
    s->next = (to_samples(from) + FRAME - 1) / FRAME * FRAME;
    s->fed = s->next - WARM_UP;
    int rc = file_demux_open(&s->demux, source, err);
    if (rc != 0) {
        return rc;
    }
    rc = file_decoder_open(s->demux.streams[FILE_AUDIO], &s->decoder, err);
    return rc == 0 ? open_encoder(s, err) : rc;
}

void file_sound_free(struct file_sound *s)
{
    if (s == NULL) {
        return;
    }
    file_demux_close(&s->demux);
    avcodec_free_context(&s->decoder);
    swr_free(&s->resampler);
    downmix_free(s->encoder);
    av_frame_free(&s->decoded);
    av_frame_free(&s->resampled);
    av_frame_free(&s->chunk);
    free(s);
}
