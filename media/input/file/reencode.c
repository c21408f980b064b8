/* A stretch is a series of segments with one format and continuous timestamps. Each has its own
 * decoder and encoder, so no frame crosses a cut. */
#include "media/input/file/reencode.h"

#include <libavutil/log.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/av.h"
#include "media/input/file/wire.h"
#include "media/package/unpack.h"
#include "media/worker/pipeline.h"

#define RENDITION_ID  1   /* any but the source's */
#define DELAYED_MAX   40  /* a decoder holds back 16 frames, or 32 fields */
#define UNDECODED_MAX 900 /* frames in a row: 30 s at 30 fps */
#define NO_KEYFRAME   INT64_MAX
#define ASSUMED_FPS   20 /* its delay for B-frames suffices for all higher rates */

struct reencode {
    struct rendition what;
    struct outlet outlet;
    struct sink sink;
    struct pipeline pipeline; /* has `rung` from a stretch's first segment on */
    struct rung rung;
    struct sound audio_only;
    struct codec_video video; /* config_len 0: no init segment has come */
    /* The comparison of the decoder's input and output */
    int64_t first_pts; /* of the stretch's first keyframe; no player shows earlier frames */
    int64_t undecoded_pts[UNDECODED_MAX];
    unsigned n_undecoded;
    unsigned n_second_fields; /* of the last frame, which may have been two samples */
    bool has_reported_loss;
    /* The present segment */
    struct bytes segment;
    struct follower_part part;
    struct pending audio, copied_video;
    uint32_t n_frames;
    struct error err;
};

static int request_input(struct reencode *r)
{
    struct bytes out;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    file_put_range(&out, FILE_READ, &(struct file_range){0});
    return outlet_send(&r->outlet, &out);
}

/* --- Losses --- */

static int report_loss(struct reencode *r)
{
    struct bytes out;
    if (r->has_reported_loss) {
        return 0;
    }
    r->has_reported_loss = true;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    file_put_losses(&out, &(struct file_losses){0});
    return outlet_send(&r->outlet, &out);
}

static int refuse(struct reencode *r)
{
    struct bytes out;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    file_put_refusal(&out, "damaged the video can't be decoded");
    int rc = outlet_send(&r->outlet, &out);
    return rc == 0 ? 1 : rc;
}

/* 1: it has refused. */
static int expect_frame(struct reencode *r, const struct wire_video *frame)
{
    const int64_t pts = frame->dts + frame->composition;
    if (frame->key && r->first_pts == NO_KEYFRAME) {
        r->first_pts = pts;
    }
    if (pts < r->first_pts) {
        return 0;
    }
    if (r->n_undecoded == UNDECODED_MAX) {
        return refuse(r);
    }
    r->undecoded_pts[r->n_undecoded++] = pts;
    return r->n_undecoded > DELAYED_MAX ? report_loss(r) : 0;
}

/* Frames come in the order of their timestamps, so earlier ones are lost. */
static int on_decoded(void *data, const AVFrame *frame, struct error *err)
{
    struct reencode *r = data;
    unsigned n_later = 0, n_earlier = 0;
    (void)err;
    for (unsigned i = 0; i < r->n_undecoded; i++) {
        const int64_t pts = r->undecoded_pts[i];
        n_earlier += pts < frame->pts;
        if (pts > frame->pts) {
            r->undecoded_pts[n_later++] = pts;
        }
    }
    const bool has_lost = n_earlier > r->n_second_fields;
    r->n_undecoded = n_later;
    r->n_second_fields = ffmpeg_is_interlaced(frame) ? 1 : 0;
    return has_lost ? report_loss(r) : 0;
}

static int drain_decoder(struct reencode *r)
{
    int rc = r->pipeline.decoder != NULL ? decoder_settle(r->pipeline.decoder, &r->err) : 0;
    return rc == 0 && r->n_undecoded > r->n_second_fields ? report_loss(r) : rc;
}

/* --- Video --- */

static int end_stretch(struct reencode *r)
{
    if (r->pipeline.n_rungs == 0) {
        return 0;
    }
    int rc = drain_decoder(r);
    if (rc != 0) {
        return rc;
    }
    rc = pipeline_handle(&r->pipeline, &(struct item){.type = ITEM_FINISH}, 0, &r->err);
    if (r->rung.thin) {
        rung_set_thin(&r->rung, false);
    }
    pipeline_remove(&r->pipeline, &r->rung);
    rung_close(&r->rung);
    return rc;
}

static int decode_sample(void *data, const struct unpack_sample *s)
{
    struct reencode *r = data;
    const struct item item = {
        .type = ITEM_VIDEO,
        .video = {s->dts, s->facts.composition, s->facts.sync, s->data, s->facts.size}};
    if (!s->video) {
        return 0;
    }
    int rc = expect_frame(r, &item.video);
    return rc == 0 ? pipeline_handle(&r->pipeline, &item, 0, &r->err) : rc;
}

/* A lead-in (packager.h) does not show the rate of the frames after it. */
static uint32_t frame_ticks(const struct reencode *r)
{
    const uint32_t duration = r->part.part.duration;
    if (r->n_frames == 1 && duration <= PACKAGER_LEAD_IN_TICKS) {
        return MIN(duration, CMAF_VIDEO_HZ / ASSUMED_FPS);
    }
    return duration / MAX(r->n_frames, 1);
}

static int encode_video(struct reencode *r)
{
    /* After many damaged frames, the pipeline would go on with keyframes only. */
    int rc = r->rung.thin && r->part.part.independent ? end_stretch(r) : 0;
    if (rc != 0) {
        return rc;
    }
    if (r->pipeline.n_rungs == 0) {
        rung_init(&r->rung, &r->what, &r->video, &r->sink);
        rung_use_file_profile(&r->rung, frame_ticks(r));
        pipeline_add(&r->pipeline, &r->rung, false);
    }
    rc = unpack_segment(r->segment.data, r->segment.len, decode_sample, r);
    if (rc != 0) {
        return rc;
    }
    const struct item item = {.type = ITEM_PART, .owned = &r->part};
    return pipeline_handle(&r->pipeline, &item, 0, &r->err);
}

/* --- Audio only --- */

/* A stretch without audio becomes silence. */
static int describe_audio(struct reencode *r)
{
    static const uint8_t aac_stereo_48_khz[] = {0x11, 0x90};
    struct codec_audio input = r->part.audio;
    int rc = 0;
    if (input.config_len == 0) {
        rc = codec_audio_parse(aac_stereo_48_khz, sizeof(aac_stereo_48_khz), &input, &r->err);
    }
    if (rc == 0) {
        rc = sound_config(&r->audio_only, &input, &r->err);
    }
    return rc == 0 ? sink_config(&r->sink, NULL, &r->audio_only.codec, 0, false) : rc;
}

static int extract_audio(struct reencode *r)
{
    struct packager_part part = r->part.part;
    part.independent = true;
    part.video.len = 0;
    int rc = r->part.announces ? describe_audio(r) : 0;
    if (rc != 0) {
        return rc;
    }
    rc = sound_run(&r->audio_only, &part.audio);
    if (rc != 0) {
        return rc;
    }
    rc = sound_take_alone(&r->audio_only, &part, &part.audio);
    return rc == 0 ? sink_part(&r->sink, &part) : rc;
}

/* --- The same video with other audio, which the sink converts --- */

static int copy_video(struct reencode *r)
{
    struct packager_part part = r->part.part;
    const struct codec_audio *audio = r->part.audio.config_len > 0 ? &r->part.audio : NULL;
    int rc = r->part.announces ? sink_config(&r->sink, &r->video, audio, 0, false) : 0;
    part.video = pending_run(&r->copied_video, r->copied_video.n);
    if (rc == 0) {
        rc = sink_part(&r->sink, &part);
    }
    pending_drop(&r->copied_video, &part.video);
    return rc;
}

/* --- Input --- */

static int convert_segment(struct reencode *r)
{
    if (r->what.kind == RENDITION_TRACK) {
        return copy_video(r);
    }
    return r->what.kind == RENDITION_ENCODED ? encode_video(r) : extract_audio(r);
}

static int survey_sample(void *data, const struct unpack_sample *s)
{
    struct reencode *r = data;
    if (!s->video) {
        const bool is_repeated = r->audio.n > 0 && s->dts <= r->audio.last;
        return is_repeated ? 0 : pending_add(&r->audio, s->dts, s->facts, s->data, &r->err);
    }
    struct packager_part *part = &r->part.part;
    if (r->n_frames++ == 0 && s->facts.sync) {
        part->independent = true;
        part->composition = s->facts.composition;
    }
    part->video.len += s->facts.size; /* the limit for the encoded segment */
    if (r->what.kind != RENDITION_TRACK) {
        return 0;
    }
    return pending_add(&r->copied_video, s->dts, s->facts, s->data, &r->err);
}

static int take_segment(struct reencode *r, const struct wire_part *m)
{
    struct packager_part *part = &r->part.part;
    r->n_frames = 0;
    part->independent = false;
    part->video.len = 0;
    int rc = unpack_segment(r->segment.data, r->segment.len, survey_sample, r);
    if (rc != 0) {
        return rc;
    }
    part->msn = m->msn;
    part->start = m->start;
    part->duration = m->duration;
    part->audio = pending_run(&r->audio, r->audio.n);
    rc = convert_segment(r);
    r->part.announces = false;
    pending_drop(&r->audio, &part->audio);
    bytes_reset(&r->segment);
    return rc;
}

static int on_part(struct reencode *r, const struct wire_frame *f)
{
    struct wire_part m;
    if (wire_get_part(f, &m) != 0 || r->video.config_len == 0) {
        return WEIR_EPROTO;
    }
    bytes_put(&r->segment, m.data, m.len);
    int rc = bytes_error(&r->segment);
    if (rc != 0 || !m.last) {
        return rc;
    }
    rc = request_input(r); /* the node reads it meanwhile */
    return rc == 0 ? take_segment(r, &m) : rc;
}

static int on_rendition(struct reencode *r, const struct wire_frame *f)
{
    struct wire_rendition m;
    int rc = wire_get_rendition(f, &m) == 0 ? end_stretch(r) : WEIR_EPROTO;
    if (rc != 0) {
        return rc;
    }
    r->first_pts = NO_KEYFRAME;
    r->n_undecoded = 0;
    r->outlet.start.target_duration_ms = m.target_duration_ms;
    r->outlet.start.mixes_to_stereo = (m.traits & RENDITION_SURROUND) != 0;
    r->part = (struct follower_part){.part = {.last = true, .target_ms = m.target_duration_ms},
                                     .announces = true};
    rc = unpack_init(m.init, m.init_len, &r->video, &r->part.audio);
    return rc == 0 ? request_input(r) : rc;
}

/* Without any decoded frame, the rendition would be black. The check precedes the output of the
 * last segment, so that a later run can't complete the rendition either. */
static int check_decoded(struct reencode *r)
{
    if (r->pipeline.decoder == NULL) {
        return 0;
    }
    int rc = drain_decoder(r);
    return rc == 0 && r->pipeline.picture == NULL ? refuse(r) : rc;
}

static int on_end(struct reencode *r)
{
    struct bytes out;
    int rc = check_decoded(r);
    if (rc == 0) {
        rc = end_stretch(r);
    }
    if (rc != 0) {
        return rc;
    }
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    wire_put_empty(&out, WIRE_END);
    rc = outlet_send(&r->outlet, &out);
    return rc == 0 ? 1 : rc;
}

int reencode_take(struct reencode *r, const struct wire_frame *f)
{
    switch (f->type) {
    case WIRE_RENDITION:
        return on_rendition(r, f);
    case WIRE_PART:
        return on_part(r, f);
    case WIRE_END:
        return on_end(r);
    default:
        return WEIR_EPROTO;
    }
}

void reencode_free(struct reencode *r)
{
    if (r->pipeline.n_rungs > 0) {
        rung_close(&r->rung);
    }
    pipeline_close(&r->pipeline);
    sound_close(&r->audio_only);
    pending_close(&r->audio);
    pending_close(&r->copied_video);
    bytes_close(&r->segment);
    sink_close(&r->sink);
    outlet_close(&r->outlet);
    free(r);
}

int reencode_new(const char *name, int fd, struct reencode **ret_reencode)
{
    const struct rendition what = rendition_of(name);
    if (what.kind != RENDITION_ENCODED && what.kind != RENDITION_SOUND &&
        strcmp(name, RENDITION_WITH_AAC) != 0) {
        return WEIR_EINVAL;
    }
    struct reencode *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    av_log_set_level(AV_LOG_QUIET);
    r->what = what;
    outlet_init(&r->outlet, fd);
    sink_init(&r->sink, &r->outlet, RENDITION_ID);
    pipeline_init(&r->pipeline, 0);
    r->pipeline.observer = on_decoded;
    r->pipeline.observer_data = r;
    sound_init(&r->audio_only);
    pending_init(&r->audio);
    pending_init(&r->copied_video);
    bytes_init(&r->segment, REENCODE_SEGMENT_MAX);
    int rc = request_input(r);
    if (rc != 0) {
        reencode_free(r);
        return rc;
    }
    *ret_reencode = r;
    return 0;
}
