#include "media/worker/pipeline.h"

#include <assert.h>
#include <libavutil/time.h>

/* --- Items --- */

static void encode_step(void *data, unsigned i)
{
    struct pipeline *p = data;
    p->steps[i].rc = rung_picture(p->steps[i].rung, p->picture, &p->steps[i].err);
}

static int on_picture(void *data, const struct AVFrame *picture, struct error *err)
{
    struct pipeline *p = data;
    int rc = p->observer != NULL ? p->observer(p->observer_data, picture, err) : 0;
    if (rc != 0) {
        return rc;
    }
    p->picture = picture;
    crew_run(&p->crew, p->n_rungs);
    for (unsigned i = 0; i < p->n_rungs; i++) {
        if (p->steps[i].rc < 0) {
            return error_set(err, p->steps[i].rc, "%s", p->steps[i].err.text);
        }
    }
    return 0;
}

/* Takes all pictures out of the decoder, then calls `last` for each rung. */
static int settle(struct pipeline *p, int (*last)(struct rung *r, struct error *err),
                  struct error *err)
{
    int rc = p->decoder != NULL ? decoder_settle(p->decoder, err) : 0;
    for (unsigned i = 0; rc == 0 && i < p->n_rungs; i++) {
        rc = last(p->steps[i].rung, err);
    }
    return rc;
}

static int follow_overload(struct pipeline *p, const char *why, struct error *err)
{
    bool changed = false;
    for (unsigned i = 0; i < p->n_rungs; i++) {
        struct rung *r = p->steps[i].rung;
        bool thin = i >= p->overload.active;
        r->is_cheap = p->overload.is_cheap || r->is_frugal;
        if (r->thin != thin) {
            changed = true;
            rung_set_thin(r, thin);
            const char *reason = r->is_refused ? "the node's budget for encoding is used up" : why;
            outlet_warn(r->sink->outlet, WIRE_WARN_LOW_RENDITION_THIN, "%s: %s shows %s",
                        thin ? reason : "transcoding keeps up again",
                        r->sink->outlet->start.names[r->sink->rendition.rendition],
                        thin ? "key frames only" : "all frames");
        }
    }
    return changed && p->overload.active == 0 ? settle(p, rung_fill, err) : 0;
}

static bool is_needed(const struct pipeline *p, const struct wire_video *frame)
{
    const struct delayed_frames *delayed = decoder_delayed(p->decoder);
    for (unsigned i = 0; i < p->n_rungs; i++) {
        if (rung_needs(p->steps[i].rung, delayed, frame->dts + frame->composition)) {
            return true;
        }
    }
    return false;
}

static enum decoder_deblocking needed_deblocking(const struct pipeline *p)
{
    enum decoder_deblocking most = DEBLOCK_KEYFRAMES;
    for (unsigned i = 0; i < p->n_rungs; i++) {
        most = MAX(most, rung_deblocking(p->steps[i].rung));
    }
    return most;
}

static int decode(struct pipeline *p, const struct wire_video *frame, struct error *err)
{
    if (p->observer != NULL) {
        return decoder_push(p->decoder, frame, err);
    }
    if (!is_needed(p, frame) && decoder_can_skip(p->decoder, frame)) {
        return decoder_skip(p->decoder, frame, err);
    }
    decoder_set_deblocking(p->decoder, needed_deblocking(p));
    return decoder_push(p->decoder, frame, err);
}

static int handle_video(struct pipeline *p, const struct item *item, int64_t waited_us,
                        struct error *err)
{
    int64_t now_us = av_gettime_relative();
    const struct overload_frame frame = {now_us, item->video.dts * 100 / 9, waited_us, p->idle_us,
                                         item->video.key};
    p->idle_us = 0;
    overload_frame(&p->overload, &frame);
    int rc = follow_overload(p, "transcoding can't keep up", err);
    if (rc < 0 || (p->overload.active == 0 && !item->video.key)) {
        return rc;
    }
    if (p->decoder == NULL) {
        rc = decoder_new_parallel(p->steps[0].rung->source, p->decoder_threads, on_picture, p,
                                  &p->decoder, err);
    }
    rc = rc < 0 ? rc : decode(p, &item->video, err);
    if (rc == WEIR_ECORRUPT) {
        overload_drop(&p->overload, 0, now_us);
        return follow_overload(p, err->text, err);
    }
    return rc == 0 && p->overload.active == 0 ? decoder_settle(p->decoder, err) : rc;
}

static int handle_part(struct pipeline *p, const struct follower_part *part, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < p->n_rungs; i++) {
        rc = rung_part(p->steps[i].rung, part);
        rc = rc == 0 && p->overload.active == 0 ? rung_fill(p->steps[i].rung, err) : rc;
    }
    return rc;
}

static void close_decoder(struct pipeline *p)
{
    decoder_free(p->decoder);
    p->decoder = NULL;
}

int pipeline_set_decoder_threads(struct pipeline *p, unsigned threads, struct error *err)
{
    int rc = p->decoder != NULL ? decoder_settle(p->decoder, err) : 0;
    close_decoder(p);
    p->decoder_threads = threads;
    return rc;
}

int pipeline_handle(struct pipeline *p, const struct item *item, int64_t waited_us,
                    struct error *err)
{
    if (p->n_rungs == 0 || item->type == ITEM_THUMBNAIL || item->type == ITEM_DEMAND) {
        return 0;
    }
    if (item->type == ITEM_VIDEO) {
        return handle_video(p, item, waited_us, err);
    }
    if (item->type == ITEM_PART) {
        return handle_part(p, item->owned, err);
    }
    int rc = settle(p, rung_flush, err);
    close_decoder(p);
    return rc;
}

/* --- Rungs --- */

void pipeline_init(struct pipeline *p, unsigned helpers)
{
    *p = (struct pipeline){.decoder_threads = 1};
    overload_init(&p->overload, 0);
    crew_init(&p->crew, helpers, encode_step, p);
}

void pipeline_close(struct pipeline *p)
{
    crew_close(&p->crew);
    close_decoder(p);
}

static unsigned rank_of(const struct pipeline *p, const struct rung *r)
{
    unsigned i = 0;
    while (i < p->overload.all &&
           rendition_cost(&p->steps[i].rung->what) <= rendition_cost(&r->what)) {
        i++;
    }
    return r->is_refused ? p->n_rungs : i;
}

bool pipeline_has_room(const struct pipeline *p, const struct rung *r)
{
    unsigned rank = rank_of(p, r);
    return !r->is_refused &&
           (p->overload.active == p->overload.all || rank < p->overload.active || rank == 0);
}

void pipeline_add(struct pipeline *p, struct rung *r, bool is_thin)
{
    assert(p->n_rungs < WIRE_RENDITIONS);
    unsigned rank = rank_of(p, r);
    for (unsigned i = p->n_rungs++; i > rank; i--) {
        p->steps[i].rung = p->steps[i - 1].rung;
    }
    p->steps[rank].rung = r;
    if (!r->is_refused) {
        p->idle_us = 0;
        overload_add(&p->overload, !is_thin, av_gettime_relative());
    }
}

static void take_out(struct pipeline *p, const struct rung *r)
{
    unsigned n = 0;
    for (unsigned i = 0; i < p->n_rungs; i++) {
        if (p->steps[i].rung != r) {
            p->steps[n++].rung = p->steps[i].rung;
        }
    }
    assert(n + 1 == p->n_rungs);
    p->n_rungs = n;
    if (!r->is_refused) {
        overload_remove(&p->overload);
    }
}

void pipeline_remove(struct pipeline *p, const struct rung *r)
{
    take_out(p, r);
    if (p->n_rungs == 0) {
        close_decoder(p);
    }
}

void pipeline_set_refused(struct pipeline *p, struct rung *r, bool is_refused)
{
    take_out(p, r);
    r->is_refused = is_refused;
    pipeline_add(p, r, !pipeline_has_room(p, r));
}

static bool has_better_decoder(const struct pipeline *other, const struct pipeline *p)
{
    if (other->decoder == NULL) {
        return false;
    }
    /* Without an active rung, a decoder lacks the frames since the last key frame. */
    if (p->overload.active == 0 || p->decoder == NULL) {
        return true;
    }
    return other->overload.active > 0 && decoder_is_more_exact(other->decoder, p->decoder);
}

void pipeline_merge(struct pipeline *p, struct pipeline *other)
{
    assert(other->n_rungs == 1);
    if (has_better_decoder(other, p)) {
        close_decoder(p);
        p->decoder = other->decoder;
        other->decoder = NULL;
        decoder_set_data(p->decoder, p);
    }
    struct rung *r = other->steps[0].rung;
    const bool is_thin = other->overload.active == 0;
    /* Catching up needs more than the budget has granted, so failing at it is no overload. */
    r->is_refused = r->is_refused || (is_thin && p->overload.has_budget);
    pipeline_add(p, r, is_thin);
}
