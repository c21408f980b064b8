#include "media/worker/rung.h"

#include <libavutil/frame.h>

#include "media/av.h"

#define NEVER (INT64_MIN / 2)

void rung_init(struct rung *r, const struct rendition *what, const struct codec_video *source,
               struct sink *sink)
{
    *r = (struct rung){.what = *what,
                       .sink = sink,
                       .source = source,
                       .encoded = NEVER,
                       .skipping = sink_skips(sink, sink->outlet->start.first_msn[0], 0)};
    follower_init(&r->follower, &(struct packager_events){sink, sink_config, sink_part});
}

void rung_close(struct rung *r)
{
    encoder_free(r->encoder);
    r->encoder = NULL;
    follower_close(&r->follower);
}

void rung_set_thin(struct rung *r, bool thin)
{
    r->thin = thin;
    sink_set_thin(r->sink, thin);
}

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

static int encode(struct rung *r, const AVFrame *picture, int64_t pts, struct error *err)
{
    const struct encoder_events events = {r, on_frame, on_hardware_failed};
    if (r->encoder == NULL &&
        encoder_new(r->source, r->what.lines, r->what.fps, &events, &r->encoder) < 0) {
        return error_set(err, WEIR_ENOMEM, "encoder: out of memory");
    }
    r->before = r->encoded;
    r->encoded = pts;
    int rc = encoder_push(r->encoder, picture, pts, r->key_due, &r->captions, err);
    r->captions.len = 0;
    r->key_due = false;
    return rc;
}

/* Passes the parts that end by `until`. One without sound must have a picture, and in a thin rung
 * every part. Encoding it completes only earlier parts. */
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
        if (empty && !r->skipping && (r->thin || part->audio.n_samples == 0)) {
            rc = encode(r, NULL, follower_part_begin(part), err);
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
    /* From four thirds of its frame rate on, pictures are left out. */
    int64_t step = picture->pts - r->encoded, least = CMAF_VIDEO_HZ * 3 / 4 / r->what.fps;
    bool wanted = r->key_due ? step > 0 : !r->thin && step > least;
    return wanted ? encode(r, picture, picture->pts, err) : 0;
}

int rung_fill(struct rung *r, struct error *err)
{
    return pass_parts(r, INT64_MAX, err);
}

int rung_flush(struct rung *r, struct error *err)
{
    int rc = rung_fill(r, err);
    rc = rc < 0 || r->encoder == NULL ? rc : encoder_flush(r->encoder, err);
    encoder_free(r->encoder);
    r->encoder = NULL;
    r->encoded = NEVER;
    return rc < 0 ? rc : follower_flush(&r->follower);
}
