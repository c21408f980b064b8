#include "media/input/file/sound.h"

#include <libavcodec/avcodec.h>
#include <libavutil/opt.h>
#include <libswresample/swresample.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/input/file/decoder.h"
#include "media/worker/downmix.h"

#define RATE           48000
#define INPUT_RATE_MIN 1000
#define INPUT_RATE_MAX 768000
#define FRAME          INT64_C(1024)
#define WARM_UP        (4 * FRAME) /* encoded before the first frame that counts */
#define TOLERANCE      (RATE / 30) /* of a frame's time; within it, the sound just continues */
#define WIDE_TOLERANCE (RATE / 4)  /* ASF and RealMedia have the times of packets, not of frames */
#define LEVEL_MAX      16          /* of a mix; the encoder limits it to 1 */

/* Times are samples of the recording. */
struct input {
    struct file_demux demux;
    struct file_decoder *decoder;
    SwrContext *resampler;
    AVFrame *resampled;
    int64_t resampled_at, tolerance;
    float gains[2]; /* left and right */
    bool has_frames, has_ended;
};

struct file_sound {
    struct input inputs[2]; /* two: each is one channel */
    unsigned n_inputs;
    struct file_loss_report *losses;
    struct downmix *encoder;
    struct packager *packager;
    AVFrame *decoded, *chunk;
    int64_t origin_ticks;
    int64_t fed;  /* to the encoder */
    int64_t next; /* for the packager */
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

static int resample(struct input *in, AVFrame *frame)
{
    av_frame_unref(in->resampled);
    set_format(in->resampled);
    if (frame->sample_rate < INPUT_RATE_MIN || frame->sample_rate > INPUT_RATE_MAX) {
        return AVERROR(EINVAL);
    }
    if (frame->ch_layout.order == AV_CHANNEL_ORDER_UNSPEC || frame->ch_layout.nb_channels == 1) {
        const int n_channels = frame->ch_layout.nb_channels;
        av_channel_layout_uninit(&frame->ch_layout);
        av_channel_layout_default(&frame->ch_layout, n_channels);
    }
    int av = swr_convert_frame(in->resampler, in->resampled, frame);
    if (av < 0) { /* the format has changed */
        swr_close(in->resampler);
        av = swr_convert_frame(in->resampler, in->resampled, frame);
    }
    return av;
}

/* Takes the next frame. One that can't be converted leaves `resampled` empty. */
static int decode(struct file_sound *s, struct input *in)
{
    AVFrame *frame = s->decoded;
    int rc = file_decoder_next(in->decoder, frame);
    if (rc != 1) {
        in->has_ended = true;
        return rc;
    }
    int64_t expected = in->resampled_at + in->resampled->nb_samples;
    int64_t at = to_samples(frame->pts - s->origin_ticks);
    in->resampled_at = in->has_frames && llabs(at - expected) <= in->tolerance ? expected : at;
    int av = resample(in, frame);
    if (av < 0) {
        int64_t ticks = av_rescale(frame->nb_samples, FILE_HZ, MAX(frame->sample_rate, 1));
        file_losses_add_gap(s->losses, FILE_AUDIO, frame->pts, frame->pts + ticks);
        av_frame_unref(in->resampled);
    }
    in->has_frames |= av >= 0;
    return av == AVERROR(ENOMEM) ? WEIR_ENOMEM : 0;
}

/* The encoder fails on samples that are no numbers. */
static void copy_samples(struct file_sound *s, const struct input *in, int64_t from, int64_t to)
{
    for (int side = 0; side < 2; side++) {
        const float *samples = (const float *)(const void *)in->resampled->data[side];
        float *out = (float *)(void *)s->chunk->data[side];
        for (int64_t at = from; at < to && in->gains[side] > 0; at++) {
            float sample = samples[at - in->resampled_at] * in->gains[side];
            out[at - s->fed] = isnan(sample) ? 0 : av_clipf(sample, -LEVEL_MAX, LEVEL_MAX);
        }
    }
}

static int fill_from(struct file_sound *s, struct input *in)
{
    int rc = 0;
    while (rc == 0) {
        int64_t end = in->resampled_at + in->resampled->nb_samples;
        copy_samples(s, in, MAX(s->fed, in->resampled_at), MIN(s->fed + FRAME, end));
        if (in->has_ended || (in->resampled->nb_samples > 0 && end >= s->fed + FRAME)) {
            break;
        }
        rc = decode(s, in);
    }
    return rc;
}

static int fill_chunk(struct file_sound *s)
{
    int rc = 0;
    (void)av_samples_set_silence(s->chunk->data, 0, FRAME, 2, AV_SAMPLE_FMT_FLTP);
    for (unsigned i = 0; rc == 0 && i < s->n_inputs; i++) {
        rc = fill_from(s, &s->inputs[i]);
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
    return !s->inputs[0].has_frames && !s->inputs[1].has_frames;
}

static int open_encoder(struct file_sound *s, struct error *err)
{
    size_t len = 0;
    s->decoded = av_frame_alloc();
    s->chunk = av_frame_alloc();
    if (s->decoded == NULL || s->chunk == NULL) {
        return WEIR_ENOMEM;
    }
    set_format(s->chunk);
    s->chunk->nb_samples = FRAME;
    if (av_frame_get_buffer(s->chunk, 0) < 0 || downmix_new_decoded(RATE, &s->encoder) != 0) {
        return WEIR_ENOMEM;
    }
    const uint8_t *config = downmix_config(s->encoder, &len);
    return packager_audio_config(s->packager, config, len, err);
}

static int add_input(struct file_sound *s, const struct file_source *source,
                     const struct file_selection *selection, const float gains[2],
                     struct error *err)
{
    struct input *in = &s->inputs[s->n_inputs++];
    const struct file_decoder_options options = {.demux = &in->demux,
                                                 .track = FILE_AUDIO,
                                                 .from = s->origin_ticks +
                                                         av_rescale(s->fed - RATE, FILE_HZ, RATE),
                                                 .losses = s->losses};
    memcpy(in->gains, gains, sizeof(in->gains));
    in->resampler = swr_alloc();
    in->resampled = av_frame_alloc();
    if (in->resampler == NULL || in->resampled == NULL) {
        return WEIR_ENOMEM;
    }
    (void)av_opt_set_double(in->resampler, "rematrix_maxval", LEVEL_MAX, 0);
    int rc = file_demux_open(&in->demux, source, selection, err);
    if (rc != 0) {
        return rc;
    }
    in->tolerance = file_container_is(&in->demux.container, "asf,rm") ? WIDE_TOLERANCE : TOLERANCE;
    return file_decoder_new(&options, &in->decoder);
}

static int add_inputs(struct file_sound *s, const struct file_source *source,
                      const struct file_selection *selection, struct error *err)
{
    /* The resampler has spread mono over both sides, at -3 dB. */
    static const float both[] = {1, 1}, left[] = {(float)M_SQRT2, 0}, right[] = {0, (float)M_SQRT2};
    if (selection->right_channel < 0) {
        return add_input(s, source, selection, both, err);
    }
    struct file_selection second = *selection;
    memset(second.uses[FILE_AUDIO], 0, sizeof(second.uses[FILE_AUDIO]));
    second.uses[FILE_AUDIO][selection->right_channel] = true;
    int rc = add_input(s, source, selection, left, err);
    return rc == 0 ? add_input(s, source, &second, right, err) : rc;
}

int file_sound_new(const struct file_source *source, const struct file_survey *survey, int64_t from,
                   struct file_loss_report *losses, struct packager *packager,
                   struct file_sound **ret_sound, struct error *err)
{
    struct file_sound *s = *ret_sound = calloc(1, sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->losses = losses;
    s->packager = packager;
    s->origin_ticks = survey->origin;
    s->next = (to_samples(from) + FRAME - 1) / FRAME * FRAME;
    s->fed = s->next - WARM_UP;
    int rc = add_inputs(s, source, &survey->selection, err);
    return rc == 0 ? open_encoder(s, err) : rc;
}

void file_sound_free(struct file_sound *s)
{
    if (s == NULL) {
        return;
    }
    for (struct input *in = s->inputs; in < s->inputs + s->n_inputs; in++) {
        file_decoder_free(in->decoder);
        file_demux_close(&in->demux);
        swr_free(&in->resampler);
        av_frame_free(&in->resampled);
    }
    downmix_free(s->encoder);
    av_frame_free(&s->decoded);
    av_frame_free(&s->chunk);
    free(s);
}
