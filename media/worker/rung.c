#include "media/worker/rung.h"

#include <assert.h>
#include <libavutil/frame.h>

#include "media/av.h"

#define NEVER (INT64_MIN / 2)
/* The source's lines, as a percentage of the rung's, from which scaling hides the blocks of single
 * frames, and most of the errors that add up until a keyframe. */
#define BLOCKS_PERCENT 150
#define DRIFT_PERCENT  300

void rung_init(struct rung *r, const struct rendition *what, const struct codec_video *source,
               struct sink *sink)
{
    *r = (struct rung){.what = *what,
                       .sink = sink,
                       .source = source,
                       .encoded = NEVER,
                       .skipping = sink_skips(sink, sink->outlet->start.first_msn[0], 0)};
    sink->cap_fps = what->fps;
    follower_init(&r->follower, &(struct packager_events){sink, sink_config, sink_part});
}

void rung_use_file_profile(struct rung *r, uint32_t frame_ticks)
{
    assert(r->encoded == NEVER);
    r->file.frame_ticks = MAX(frame_ticks, 1);
}

static void close_encoder(struct rung *r)
{
    encoder_free(r->encoder);
    r->encoder = NULL;
    file_encoder_free(r->file.encoder);
    r->file = (struct rung_file){.frame_ticks = r->file.frame_ticks};
}

void rung_close(struct rung *r)
{
    close_encoder(r);
    follower_close(&r->follower);
}

void rung_set_thin(struct rung *r, bool thin)
{
    r->thin = thin;
    sink_set_thin(r->sink, thin);
}

/* From four thirds of its frame rate on, pictures are left out. */
static int64_t step_min(const struct rung *r)
{
    return CMAF_VIDEO_HZ * 3 / 4 / r->what.fps;
}

/* Whether it encodes a picture that comes `step` ticks after the last one that it has encoded. */
static bool takes(const struct rung *r, int64_t step, bool is_key)
{
    return is_key ? step > 0 : !r->thin && step > step_min(r);
}

/* --- The file profile --- */

static int on_file_frame(void *data, const struct wire_video *frame,
                         const struct codec_video *config)
{
    struct rung *r = data;
    return follower_video(&r->follower, frame, config);
}

static int open_file_encoder(struct rung *r)
{
    uint32_t step = r->file.frame_ticks * (uint32_t)(step_min(r) / r->file.frame_ticks + 1);
    const struct file_encoder_options options = {r->what.lines, r->what.fps,
                                                 file_encoder_delay(step)};
    const struct encoder_events events = {.data = r, .frame = on_file_frame};
    return file_encoder_new(r->source, &options, &events, &r->file.encoder);
}

/* Without a keyframe, the source's segment is no measure for one that needs a keyframe. */
static void limit_file_segment(struct rung *r, const struct follower_part *p)
{
    r->file.has_segment = true;
    r->file.limit_bytes = p->part.independent ? p->video_bytes : FILE_ENCODER_NO_LIMIT;
}

static int end_file_segment(struct rung *r, struct error *err)
{
    r->file.has_segment = false;
    return file_encoder_end_segment(r->file.encoder, r->file.limit_bytes, err);
}

static int encode_file(struct rung *r, const AVFrame *picture, int64_t pts, struct error *err)
{
    if (r->file.encoder == NULL && open_file_encoder(r) < 0) {
        return error_set(err, WEIR_ENOMEM, "encoder: out of memory");
    }
    int rc = r->file.has_segment ? end_file_segment(r, err) : 0;
    if (rc != 0) {
        return rc;
    }
    return file_encoder_push(r->file.encoder, picture, pts, r->key_due, &r->captions, err);
}

/* --- The live profile --- */

static int on_frame(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct rung *r = data;
    /* x264 returns a picture when it gets the next one. */
    int64_t next = frame->dts == r->before ? r->encoded : CHUNKER_UNKNOWN;
    chunker_video(&r->sink->chunker, frame, config, next);
    return follower_video(&r->follower, frame, config);
}

static void on_hardware_failed(void *data, const char *why)
{
    const struct rung *r = data;
    outlet_warn(r->sink->outlet, WIRE_WARN_HARDWARE, "%s; x264 continues", why);
}

static int encode_live(struct rung *r, const AVFrame *picture, int64_t pts, struct error *err)
{
    const struct encoder_events events = {r, on_frame, on_hardware_failed};
    if (r->encoder == NULL &&
        encoder_new(r->source, r->what.lines, r->what.fps, &events, &r->encoder) < 0) {
        return error_set(err, WEIR_ENOMEM, "encoder: out of memory");
    }
    encoder_set_preset(r->encoder, r->is_cheap ? PRESET_LIVE_CHEAP : PRESET_LIVE);
    encoder_set_software(r->encoder, r->is_refused); /* GPUs limit their sessions */
    return encoder_push(r->encoder, picture, pts, r->key_due, &r->captions, err);
}

/* --- Frames and parts --- */

static int encode(struct rung *r, const AVFrame *picture, int64_t pts, struct error *err)
{
    r->before = r->encoded;
    r->encoded = pts;
    int rc = r->file.frame_ticks > 0 ? encode_file(r, picture, pts, err)
                                     : encode_live(r, picture, pts, err);
    r->captions.len = 0;
    r->key_due = false;
    return rc;
}

/* Passes the parts that end by `until`. One without sound must have a picture, and in a thin rung
 * or a file every part. Encoding it completes only earlier parts. */
static int pass_parts(struct rung *r, int64_t until, struct error *err)
{
    int rc = 0;
    LIST_FOREACH(it, &r->follower.parts)
    {
        struct follower_part *p = list_entry(it, struct follower_part, link);
        const struct packager_part *part = &p->part;
        if (rc < 0 || follower_part_end(part) > until) {
            break;
        }
        if (p->seen) {
            continue;
        }
        p->seen = true;
        bool empty = r->encoded < follower_part_end(part) - part->duration;
        bool needs_frame = r->thin || part->audio.n_samples == 0 || r->file.frame_ticks > 0;
        if (empty && !r->skipping && needs_frame) {
            rc = encode(r, NULL, follower_part_begin(part), err);
        }
        if (r->file.encoder != NULL && !r->file.has_segment) {
            limit_file_segment(r, p);
        }
        r->key_due = r->key_due || part->last;
        r->skipping = sink_skips(r->sink, part->msn + part->last, part->last ? 0 : part->part + 1);
    }
    return rc;
}

int rung_part(struct rung *r, const struct follower_part *part)
{
    return follower_part(&r->follower, part);
}

int rung_picture(struct rung *r, const AVFrame *picture, struct error *err)
{
    const AVFrameSideData *side = av_frame_get_side_data(picture, AV_FRAME_DATA_A53_CC);
    int rc = pass_parts(r, picture->pts, err);
    if (rc < 0 || r->skipping) {
        return rc;
    }
    if (side != NULL) {
        sei_captions_add(&r->captions, side->data, side->size);
    }
    r->key_due = r->key_due || ffmpeg_is_key(picture);
    bool wanted = takes(r, picture->pts - r->encoded, r->key_due);
    return wanted ? encode(r, picture, picture->pts, err) : 0;
}

static bool begins_segment_by(const struct rung *r, int64_t pts)
{
    LIST_FOREACH(it, &r->follower.parts)
    {
        const struct follower_part *p = list_entry(it, struct follower_part, link);
        if (!p->seen && p->part.last && follower_part_end(&p->part) <= pts) {
            return true;
        }
    }
    return false;
}

bool rung_needs(const struct rung *r, const struct delayed_frames *delayed, int64_t pts)
{
    if (r->file.frame_ticks > 0 || r->skipping || r->key_due || begins_segment_by(r, pts)) {
        return true;
    }
    int64_t encoded = r->encoded;
    for (unsigned i = 0; i < delayed->n && delayed->frames[i].pts < pts; i++) {
        const struct delayed_frame *f = &delayed->frames[i];
        if (!f->is_skipped && takes(r, f->pts - encoded, f->is_key)) {
            encoded = f->pts;
        }
    }
    return takes(r, pts - encoded, false);
}

enum decoder_deblocking rung_deblocking(const struct rung *r)
{
    const uint32_t source_percent = 100 * codec_video_lines(r->source) / r->what.lines;
    if (r->file.frame_ticks > 0) {
        return DEBLOCK_ALL;
    }
    /* A rung of 60 fps keeps its decoder when another one joins (decoder_is_more_exact), so that
     * decoder must not drift. */
    const bool may_drift = r->is_cheap && source_percent >= DRIFT_PERCENT && r->what.fps < 60;
    if (r->thin || may_drift) {
        return DEBLOCK_KEYFRAMES;
    }
    return source_percent >= BLOCKS_PERCENT ? DEBLOCK_ANCHORS : DEBLOCK_ALL;
}

int rung_fill(struct rung *r, struct error *err)
{
    return pass_parts(r, INT64_MAX, err);
}

int rung_flush(struct rung *r, struct error *err)
{
    int rc = rung_fill(r, err);
    if (rc == 0 && r->encoder != NULL) {
        rc = encoder_flush(r->encoder, err);
    } else if (rc == 0 && r->file.encoder != NULL) {
        rc = end_file_segment(r, err);
    }
    close_encoder(r);
    r->encoded = NEVER;
    return rc < 0 ? rc : follower_flush(&r->follower);
}

/* --- Pauses --- */

void rung_reset(struct rung *r)
{
    const struct rendition what = r->what;
    rung_close(r);
    rung_init(r, &what, r->source, r->sink);
    r->skipping = false;
    chunker_forget(&r->sink->chunker);
}

struct probe {
    struct rung *rung;
    const struct codec_audio *audio;
    bool has_config;
};

static int on_probed(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct probe *p = data;
    if (!frame->key) {
        return 0;
    }
    p->has_config = true;
    return sink_config(p->rung->sink, config, p->audio->sample_rate > 0 ? p->audio : NULL, 0,
                       false);
}

static void on_probe_failed(void *data, const char *why)
{
    const struct probe *p = data;
    on_hardware_failed(p->rung, why);
}

int rung_probe(struct rung *r, const struct codec_audio *audio, struct error *err)
{
    struct probe probe = {.rung = r, .audio = audio};
    const struct encoder_events events = {&probe, on_probed, on_probe_failed};
    struct encoder *e = NULL;
    int rc = encoder_new(r->source, r->what.lines, r->what.fps, &events, &e);
    if (rc < 0) {
        return rc;
    }
    rc = encoder_push(e, NULL, 0, true, NULL, err);
    if (rc == 0) {
        rc = encoder_flush(e, err);
    }
    encoder_free(e);
    if (rc == 0 && !probe.has_config) {
        return error_set(err, WEIR_EPROTO, "the video encoder returns no frame");
    }
    return rc;
}

int rung_pause(struct rung *r, const struct rung_rates *source)
{
    uint32_t left_out = (uint32_t)(step_min(r) * source->frame_rate_milli / 1000 / CMAF_VIDEO_HZ);
    return sink_pause(r->sink, source->sound_bps, source->frame_rate_milli / (left_out + 1),
                      source->target_ms);
}
