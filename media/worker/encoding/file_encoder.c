#include "media/worker/encoding/file_encoder.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/av.h"
#include "media/codec/nal.h"
#include "media/package/cmaf.h"
#include "media/worker/decoder.h"

#define DELAY_TICKS_MAX   (CMAF_VIDEO_HZ / 10)
#define SEGMENT_BYTES_MAX (64U << 20)
#define CRF_PER_HALVING   7.0 /* of the bytes */
#define CRF_STEP_MIN      2.0
#define CRF_OFFSET_MAX    28.0
#define NAL_SEI           6
#define SEI_UNREGISTERED  5

struct segment {
    struct bytes frames; /* struct held_frame, in decoding order */
    struct bytes data;
};

struct held_frame {
    int64_t pts, dts;
    size_t at, len; /* in `data` */
    bool key;
};

struct file_encoder {
    struct encoder_events events;
    struct encoder *encoder;
    uint32_t delay;
    struct codec_video config;
    struct segment segment;
    int64_t dts_min; /* of the next frame */
};

uint32_t file_encoder_delay(uint32_t frame_ticks)
{
    uint64_t delay = (uint64_t)frame_ticks * PRESET_REORDERED_FRAMES;
    return delay <= DELAY_TICKS_MAX ? (uint32_t)delay : 0;
}

/* --- The held segment --- */

static void segment_init(struct segment *s)
{
    bytes_init(&s->frames, SEGMENT_BYTES_MAX);
    bytes_init(&s->data, SEGMENT_BYTES_MAX);
}

static void segment_close(struct segment *s)
{
    bytes_close(&s->frames);
    bytes_close(&s->data);
}

static size_t segment_count(const struct segment *s)
{
    return s->frames.len / sizeof(struct held_frame);
}

static struct held_frame *segment_frames(const struct segment *s)
{
    return (void *)s->frames.data;
}

static struct wire_video segment_frame(const struct segment *s, size_t i)
{
    const struct held_frame *held = &segment_frames(s)[i];
    return (struct wire_video){held->dts, (int32_t)(held->pts - held->dts), held->key,
                               s->data.data + held->at, held->len};
}

/* x264 would repeat 700 bytes about its version and options in each segment. */
static void put_without_version(struct bytes *out, const struct wire_video *frame)
{
    struct cursor c;
    struct nal_unit unit;
    cursor_init(&c, frame->data, frame->len);
    while (nal_next(&c, CODEC_H264, &unit)) {
        if (unit.type != NAL_SEI || unit.len < 2 || unit.data[1] != SEI_UNREGISTERED) {
            bytes_put_be32(out, (uint32_t)unit.len);
            bytes_put(out, unit.data, unit.len);
        }
    }
}

static int hold_frame(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct file_encoder *f = data;
    struct segment *s = &f->segment;
    struct held_frame held = {.pts = frame->dts + frame->composition,
                              .dts = frame->dts,
                              .at = s->data.len,
                              .key = frame->key};
    if (config != NULL) {
        f->config = *config;
    }
    put_without_version(&s->data, frame);
    held.len = s->data.len - held.at;
    bytes_put(&s->frames, &held, sizeof(held));
    return bytes_error(&s->data) != 0 ? bytes_error(&s->data) : bytes_error(&s->frames);
}

/* --- A segment that is too large --- */

static int on_decoded(void *data, const AVFrame *picture, struct error *err)
{
    const AVFrameSideData *side = av_frame_get_side_data(picture, AV_FRAME_DATA_A53_CC);
    struct sei_captions captions = {0};
    if (side != NULL) {
        sei_captions_add(&captions, side->data, side->size);
    }
    return file_encoder_push(data, picture, picture->pts, ffmpeg_is_key(picture), &captions, err);
}

/* The first result is the input, because a segment of raw frames can take a gigabyte. */
static int encode_again(struct file_encoder *f, const struct segment *first, struct error *err)
{
    struct decoder *decoder = NULL;
    segment_close(&f->segment);
    int rc = decoder_new(&f->config, on_decoded, f, &decoder, err);
    for (size_t i = 0; rc == 0 && i < segment_count(first); i++) {
        const struct wire_video frame = segment_frame(first, i);
        rc = decoder_push(decoder, &frame, err);
    }
    if (rc == 0) {
        rc = decoder_settle(decoder, err);
    }
    decoder_free(decoder);
    return rc == 0 ? encoder_flush(f->encoder, err) : rc;
}

static int shrink(struct file_encoder *f, size_t limit_bytes, struct error *err)
{
    struct segment first = f->segment;
    size_t len = first.data.len;
    double offset = 0;
    int rc = 0;
    segment_init(&f->segment);
    while (rc == 0 && len >= limit_bytes && offset < CRF_OFFSET_MAX) {
        double step = CRF_STEP_MIN + CRF_PER_HALVING * log2((double)len / (double)limit_bytes);
        offset = MIN(offset + MAX(step, offset / 2), CRF_OFFSET_MAX);
        encoder_set_crf_offset(f->encoder, offset);
        rc = encode_again(f, &first, err);
        len = f->segment.data.len;
    }
    encoder_set_crf_offset(f->encoder, 0);
    if (rc == 0 && segment_count(&f->segment) != segment_count(&first)) {
        rc = error_set(err, WEIR_EPROTO, "a second encoding of a segment has lost frames");
    }
    if (len >= limit_bytes) {
        FFSWAP(struct segment, first, f->segment); /* keep the better quality */
    }
    segment_close(&first);
    return rc;
}

/* --- Output --- */

/* x264 takes its delay from a segment's first frames, so its own decoding times could go back
 * between segments. These are the presentation times in order, minus a constant delay. */
static void set_decoding_times(struct file_encoder *f)
{
    struct held_frame *frames = segment_frames(&f->segment);
    const size_t n = segment_count(&f->segment);
    for (size_t i = 0; i < n; i++) {
        int64_t dts = frames[i].pts - f->delay;
        size_t at = i;
        for (; at > 0 && frames[at - 1].dts > dts; at--) {
            frames[at].dts = frames[at - 1].dts;
        }
        frames[at].dts = dts;
    }
    /* Around a gap in the source, that delay is too short. */
    int64_t dts_max = INT64_MAX;
    for (size_t i = n; i-- > 0;) {
        dts_max = MIN(dts_max, frames[i].pts);
        frames[i].dts = MIN(frames[i].dts, dts_max);
        dts_max = frames[i].dts - 1;
    }
    for (size_t i = 0; i < n; i++) {
        frames[i].dts = MAX(frames[i].dts, f->dts_min);
        f->dts_min = frames[i].dts + 1;
    }
}

int file_encoder_end_segment(struct file_encoder *f, size_t limit_bytes, struct error *err)
{
    int rc = encoder_flush(f->encoder, err);
    if (rc == 0 && limit_bytes != FILE_ENCODER_NO_LIMIT && f->segment.data.len >= limit_bytes) {
        rc = shrink(f, limit_bytes, err);
    }
    if (rc != 0) {
        return rc;
    }
    set_decoding_times(f);
    for (size_t i = 0; rc == 0 && i < segment_count(&f->segment); i++) {
        const struct wire_video frame = segment_frame(&f->segment, i);
        assert(i > 0 || frame.key);
        rc = f->events.frame(f->events.data, &frame, frame.key ? &f->config : NULL);
    }
    segment_close(&f->segment);
    return rc;
}

int file_encoder_push(struct file_encoder *f, const AVFrame *picture, int64_t pts, bool key,
                      const struct sei_captions *captions, struct error *err)
{
    return encoder_push(f->encoder, picture, pts, key, captions, err);
}

int file_encoder_new(const struct codec_video *source, const struct file_encoder_options *options,
                     const struct encoder_events *events, struct file_encoder **ret_encoder)
{
    struct file_encoder *f = malloc(sizeof(*f));
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    *f = (struct file_encoder){.events = *events, .delay = options->delay};
    segment_init(&f->segment);
    const struct encoder_events holding = {.data = f, .frame = hold_frame};
    int rc = encoder_new(source, options->lines, options->fps, &holding, &f->encoder);
    if (rc != 0) {
        free(f);
        return rc;
    }
    encoder_set_preset(f->encoder, f->delay > 0 ? PRESET_FILE : PRESET_FILE_IN_ORDER);
    *ret_encoder = f;
    return 0;
}

void file_encoder_free(struct file_encoder *f)
{
    if (f != NULL) {
        encoder_free(f->encoder);
        segment_close(&f->segment);
        free(f);
    }
}
