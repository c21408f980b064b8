#include "media/worker/convert.h"

#include <stdlib.h>
#include <sys/param.h>

#include "media/av.h"
#include "media/codec/nal.h"
#include "media/package/unpack.h"
#include "media/worker/decoder.h"
#include "media/worker/encoder.h"
#include "media/worker/soundtrack.h"

#define START_TICKS       CMAF_VIDEO_HZ /* the sound's encoder begins a little earlier */
#define LINES_MAX         1080
#define FAST_TICKS        (CMAF_VIDEO_HZ / 40)
#define MISSING_TICKS     (2 * (int64_t)CMAF_VIDEO_HZ) /* sound that is further behind is missing */
#define SOUND_DELAY_TICKS (CMAF_VIDEO_HZ / 25)         /* that its encoder holds back */
#define OUTPUT_MAX        (3 * (size_t)PENDING_BYTES_MAX)

struct convert {
    struct convert_events events;
    bool all;
    /* The input */
    struct codec_video video;
    struct codec_audio audio;
    bool jumps;        /* the next sample sets `shift` */
    int64_t shift;     /* from its times to the output's */
    uint32_t duration; /* of its newest picture */
    struct decoder *decoder;
    struct encoder *encoder;
    int64_t encoded; /* time of the picture that the encoder got last */
    /* The output */
    struct soundtrack *soundtrack;
    struct codec_video video_out; /* config_len 0: no init segment yet */
    struct codec_audio audio_out;
    struct pending pictures, sound;
    int64_t last, end, shown_end; /* of its pictures: the newest dts, and both kinds of ends */
    uint32_t n_fragments;
    struct bytes boxes, key;
};

static void close_codecs(struct convert *c)
{
    decoder_free(c->decoder);
    encoder_free(c->encoder);
    c->decoder = NULL;
    c->encoder = NULL;
}

void convert_free(struct convert *c)
{
    if (c != NULL) {
        close_codecs(c);
        soundtrack_free(c->soundtrack);
        pending_close(&c->pictures);
        pending_close(&c->sound);
        bytes_close(&c->boxes);
        bytes_close(&c->key);
        free(c);
    }
}

int convert_new(bool all, const struct convert_events *events, struct convert **ret_convert)
{
    struct convert *c = malloc(sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    *c = (struct convert){
        .events = *events, .all = all, .end = START_TICKS, .shown_end = START_TICKS};
    pending_init(&c->pictures);
    pending_init(&c->sound);
    bytes_init(&c->boxes, OUTPUT_MAX);
    bytes_init(&c->key, PENDING_BYTES_MAX);
    int rc = soundtrack_new(&c->sound, START_TICKS, &c->soundtrack, &c->audio_out);
    if (rc != 0) {
        convert_free(c);
        return rc;
    }
    *ret_convert = c;
    return 0;
}

/* --- The output --- */

static int put_fragment(struct convert *c, uint32_t n_pictures)
{
    const struct cmaf_run pictures = pending_run(&c->pictures, n_pictures);
    const struct cmaf_run sound = pending_run(&c->sound, c->sound.n);
    if (c->video_out.config_len == 0 || n_pictures + sound.n_samples == 0) {
        return 0;
    }
    bytes_reset(&c->boxes);
    cmaf_put_fragment(&c->boxes, ++c->n_fragments, &pictures, &sound);
    pending_drop(&c->pictures, &pictures);
    pending_drop(&c->sound, &sound);
    int rc = bytes_error(&c->boxes);
    return rc == 0 ? c->events.fragment(c->events.data, &c->boxes) : rc;
}

static int put_init(struct convert *c, const struct codec_video *config, int64_t dts)
{
    pending_extend(&c->pictures, dts);
    int rc = put_fragment(c, c->pictures.n);
    c->video_out = *config;
    bytes_reset(&c->boxes);
    cmaf_put_init(&c->boxes, config, &c->audio_out);
    rc = rc == 0 ? bytes_error(&c->boxes) : rc;
    return rc == 0 ? c->events.init(c->events.data, &c->boxes) : rc;
}

/* `config` may be NULL unless it has changed. */
static int add_picture(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct convert *c = data;
    const struct cmaf_sample sample = {c->duration, (uint32_t)frame->len, frame->composition,
                                       frame->key};
    c->last = MAX(frame->dts, c->last + 1);
    c->end = c->last + c->duration;
    c->shown_end = MAX(c->shown_end, c->end + frame->composition);
    int rc = 0;
    if (config != NULL && !codec_video_equal(config, &c->video_out)) {
        rc = put_init(c, config, c->last);
    }
    return rc == 0 ? pending_add(&c->pictures, c->last, sample, frame->data, NULL) : rc;
}

/* --- Pictures --- */

/* Players ignore a second init segment, so each key frame needs its parameter sets. */
static int copy_picture(struct convert *c, struct wire_video frame)
{
    if (frame.key && nal_parameters(&c->video, frame.data, frame.len) == NAL_PARAMETERS_NONE) {
        bytes_reset(&c->key);
        nal_put_with_parameters(&c->key, &c->video, frame.data, frame.len);
        if (bytes_error(&c->key) != 0) {
            return bytes_error(&c->key);
        }
        frame.data = c->key.data;
        frame.len = c->key.len;
    }
    return add_picture(c, &frame, &c->video);
}

static int on_decoded(void *data, const AVFrame *picture, struct error *err)
{
    struct convert *c = data;
    if (c->encoder == NULL) {
        const struct encoder_events events = {.data = c, .frame = add_picture}; /* no hardware */
        uint32_t fps = c->duration < FAST_TICKS ? 60 : 30;
        int rc = encoder_new(&c->video, LINES_MAX, fps, &events, &c->encoder);
        if (rc != 0) {
            return rc;
        }
    } else if (picture->pts <= c->encoded) {
        return 0;
    }
    c->encoded = picture->pts;
    return encoder_push(c->encoder, picture, picture->pts, ffmpeg_is_key(picture), NULL, err);
}

static int encode_picture(struct convert *c, const struct wire_video *frame)
{
    int rc = c->decoder == NULL ? decoder_new(&c->video, on_decoded, c, &c->decoder, NULL) : 0;
    rc = rc == 0 ? decoder_push(c->decoder, frame, NULL) : rc;
    return rc == WEIR_ECORRUPT ? 0 : rc; /* the last good picture stays */
}

/* Ends a stretch with one format and without jumps. */
static int settle(struct convert *c)
{
    int rc = c->decoder != NULL ? decoder_settle(c->decoder, NULL) : 0;
    if (rc == 0 && c->encoder != NULL) {
        rc = encoder_flush(c->encoder, NULL);
    }
    close_codecs(c);
    c->jumps = true;
    return rc;
}

/* --- The input --- */

static int take_sample(void *data, const struct unpack_sample *s)
{
    struct convert *c = data;
    if ((s->video && c->video.config_len == 0) || (!s->video && c->audio.config_len == 0)) {
        return WEIR_EPROTO;
    }
    int64_t time = s->video ? s->dts : s->dts * CMAF_VIDEO_HZ / c->audio.sample_rate;
    if (c->jumps) {
        c->shift = MAX(c->end, c->shown_end - s->facts.composition) - time;
        c->jumps = false;
    }
    if (!s->video) {
        return soundtrack_frame(c->soundtrack, time + c->shift, s->data, s->facts.size);
    }
    const struct wire_video frame = {time + c->shift, s->facts.composition, s->facts.sync, s->data,
                                     s->facts.size};
    c->duration = s->facts.duration;
    if (c->all || !codec_is_common(c->video.name)) {
        return encode_picture(c, &frame);
    }
    return copy_picture(c, frame);
}

int convert_init(struct convert *c, const uint8_t *data, size_t len)
{
    int rc = settle(c);
    rc = rc == 0 ? unpack_init(data, len, &c->video, &c->audio) : rc;
    return rc == 0 ? soundtrack_input(c->soundtrack, &c->audio) : rc;
}

int convert_segment(struct convert *c, const uint8_t *data, size_t len, bool jumps)
{
    int rc = jumps ? settle(c) : 0;
    rc = rc == 0 ? unpack_segment(data, len, take_sample, c) : rc;
    rc = rc == 0 ? soundtrack_fill(c->soundtrack, c->end - MISSING_TICKS) : rc;
    /* The newest picture stays, because it lasts until the next one. */
    return rc == 0 ? put_fragment(c, MAX(c->pictures.n, 1) - 1) : rc;
}

int convert_finish(struct convert *c)
{
    int rc = settle(c);
    rc = rc == 0 ? soundtrack_fill(c->soundtrack, c->shown_end + SOUND_DELAY_TICKS) : rc;
    return rc == 0 ? put_fragment(c, c->pictures.n) : rc;
}
