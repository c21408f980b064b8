#include "media/worker/ladder.h"

#include <libavutil/cpu.h>
#include <libavutil/time.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "media/budget/meter.h"
#include "media/sandbox.h"
#include "media/worker/catch_up.h"
#include "media/worker/thumbnail.h"

#define THREAD_COST 250 /* as rendition_cost */

/* A rung is in the live pipeline, or catches up, or is paused. */
struct step {
    struct rung rung;
    uint32_t bit; /* of its number */
    bool is_live;
    struct catch_up *catch_up;
};

struct ladder {
    struct outlet *outlet;
    unsigned n_rungs;
    pthread_t thread;
    struct spool spool;
    atomic_bool ended; /* the rungs have */
    /* The source's thread. */
    bool begun, joined;
    bool skip; /* frames were dropped: so are those that depend on them */
    bool is_thumbnail_requested;
    int64_t thumbnail_dts;
    uint64_t msn; /* of the last frame */
    /* The ladder's thread. */
    struct codec_video source; /* constant while a rung catches up */
    struct demand_bits demand;
    unsigned n_starts_kept, n_catching_up;
    struct rung_rates rates;
    uint64_t ticks, frames, sound_bytes; /* for these rates */
    struct meter meter;
    struct pipeline live;
    struct step steps[];
};

static void end_rungs(struct ladder *l, const char *why)
{
    if (!atomic_exchange(&l->ended, true) && l->n_rungs > 0) {
        outlet_warn(l->outlet, WIRE_WARN_LOW_RENDITION_DROPPED, "%s", why);
    }
}

static void end_on_error(struct ladder *l, int rc, const struct error *err)
{
    if (rc < 0) {
        end_rungs(l, err->code != 0 ? err->text : error_name(rc));
    }
}

/* --- The ladder's thread: rungs on demand --- */

static int resume(struct ladder *l, struct step *s)
{
    const bool is_refused = (l->demand.refused & s->bit) != 0;
    /* The keyframes of a refused one cost little. */
    const bool affords_past = !l->demand.is_busy || is_refused;
    const bool with_past = affords_past && (l->demand.watched & s->bit) == 0;
    const struct item *first =
        catch_up_first(&l->spool, &s->rung, with_past, l->rates.frame_rate_milli);
    if (first == NULL) {
        return 0;
    }
    sink_resume(s->rung.sink);
    s->rung.is_refused = is_refused;
    bool is_thin = !pipeline_has_room(&l->live, &s->rung);
    int rc = catch_up_start(&l->spool, first, &s->rung, is_thin, &s->catch_up);
    l->n_catching_up += rc == 0;
    return rc;
}

/* Those that have reached this item; NULL: waits for all. */
static void end_catch_ups(struct ladder *l, const struct item *taken)
{
    for (struct step *s = l->steps; s < l->steps + l->n_rungs; s++) {
        if (s->catch_up != NULL && (taken == NULL || catch_up_has_reached(s->catch_up, taken))) {
            struct error err = {0};
            end_on_error(l, catch_up_end(s->catch_up, &l->live, &err), &err);
            s->catch_up = NULL;
            s->is_live = true;
            l->n_catching_up--;
        }
    }
}

/* Runs after each item, for a rung that does not catch up. */
static int follow_demand(struct ladder *l, struct step *s, const struct item *item,
                         struct error *err)
{
    struct sink *sink = s->rung.sink;
    bool is_needed = (l->demand.needed & s->bit) != 0;
    if (s->is_live && sink->state != SINK_STOPPED) {
        sink_set_needed(sink, is_needed);
        return 0;
    }
    if (s->is_live) {
        s->is_live = false;
        pipeline_remove(&l->live, &s->rung);
        rung_reset(&s->rung);
    }
    const struct follower_part *part = item->type == ITEM_PART ? item->owned : NULL;
    int rc = part != NULL && part->announces ? rung_probe(&s->rung, &part->audio, err) : 0;
    if (rc == 0 && sink->state == SINK_STOPPED && l->rates.target_ms != 0) {
        rc = rung_pause(&s->rung, &l->rates);
    }
    return rc == 0 && sink->state == SINK_PAUSED && is_needed ? resume(l, s) : rc;
}

static void measure(struct ladder *l, const struct item *item)
{
    const struct follower_part *p = item->owned;
    if (p->announces) {
        l->ticks = l->frames = l->sound_bytes = 0;
    }
    l->ticks += MAX(p->part.duration, 1);
    l->frames += item->n_frames;
    l->sound_bytes += p->part.audio.len;
    l->rates = (struct rung_rates){
        .frame_rate_milli = (uint32_t)(l->frames * 1000 * CMAF_VIDEO_HZ / l->ticks),
        .sound_bps = (uint32_t)(l->sound_bytes * 8 * CMAF_VIDEO_HZ / l->ticks),
        .target_ms = p->part.target_ms};
    if (p->part.last && p->part.target_ms == 0) { /* a lead-in has another frame rate */
        l->ticks = l->frames = l->sound_bytes = 0;
    }
}

/* --- The ladder's thread: the node's budget --- */

static void follow_grant(struct ladder *l, const struct wire_video *frame)
{
    l->live.overload.has_budget = true;
    for (struct step *s = l->steps; s < l->steps + l->n_rungs; s++) {
        if (!s->is_live) {
            continue;
        }
        const bool is_refused = (l->demand.refused & s->bit) != 0;
        s->rung.is_frugal = (l->demand.frugal & s->bit) != 0;
        if (is_refused != s->rung.is_refused && (is_refused || frame->key)) {
            pipeline_set_refused(&l->live, &s->rung, is_refused);
        }
    }
}

/* 0 while a rung catches up, because that is not the usual cost. */
static uint32_t moving_bits(const struct ladder *l)
{
    uint32_t bits = 0;
    for (const struct step *s = l->steps; s < l->steps + l->n_rungs; s++) {
        bits |= s->is_live && !s->rung.thin ? s->bit : 0;
    }
    return l->n_catching_up == 0 ? bits : 0;
}

static int64_t cpu_time_us(void)
{
    struct rusage use = {0};
    (void)getrusage(RUSAGE_SELF, &use);
    return ((use.ru_utime.tv_sec + use.ru_stime.tv_sec) * 1000000) + use.ru_utime.tv_usec +
           use.ru_stime.tv_usec;
}

static void report_load(struct ladder *l, const struct wire_video *frame)
{
    const uint32_t moving = moving_bits(l);
    const bool is_behind = l->live.overload.is_behind;
    if (!is_behind && !meter_is_due(&l->meter, moving, frame->dts)) {
        return;
    }
    const struct meter_reading now = {cpu_time_us(), av_gettime_relative(), frame->dts};
    struct wire_load load = meter_take(&l->meter, moving, &now);
    struct bytes out;
    load.is_behind = is_behind;
    l->live.overload.is_behind = false;
    bytes_init(&out, 64);
    wire_put_load(&out, &load);
    (void)outlet_send(l->outlet, &out);
}

/* --- The ladder's thread: items --- */

static void handle(struct ladder *l, const struct item *item)
{
    struct error err = {0};
    struct bytes out;
    if (item->type == ITEM_THUMBNAIL && l->source.config_len > 0) {
        bytes_init(&out, WIRE_PAYLOAD_MAX);
        thumbnail_put(&out, &l->source, &item->video, item->msn, THUMBNAIL_HEIGHT);
        (void)outlet_send(l->outlet, &out);
    } else if (item->type == ITEM_DEMAND) {
        l->demand = *(const struct demand_bits *)item->owned;
    } else if (item->type == ITEM_PART) {
        measure(l, item);
    }
    if (l->ended) {
        return;
    }
    const bool is_budgeted = item->type == ITEM_VIDEO && l->demand.has_budget;
    if (is_budgeted) {
        follow_grant(l, &item->video);
    }
    int64_t waited_us = av_gettime_relative() - item->queued_us;
    end_on_error(l, pipeline_handle(&l->live, item, waited_us, &err), &err);
    if (is_budgeted) {
        report_load(l, &item->video);
    }
}

static void take_next(struct ladder *l, const struct item *item)
{
    struct error err = {0};
    spool_take(&l->spool);
    end_catch_ups(l, item);
    handle(l, item);
    for (struct step *s = l->steps; !l->ended && s < l->steps + l->n_rungs; s++) {
        if (s->catch_up == NULL) {
            end_on_error(l, follow_demand(l, s, item, &err), &err);
        }
    }
    bool has_surplus =
        item->is_start || l->n_starts_kept == 0 || l->spool.kept_bytes > SPOOL_KEPT_BYTES_MAX;
    if (has_surplus && l->n_catching_up == 0) {
        spool_trim(&l->spool, l->n_starts_kept);
    }
}

/* The frames before a new configuration or the end can't be decoded later. */
static void take_boundary(struct ladder *l, const struct item *item)
{
    end_catch_ups(l, NULL);
    spool_take(&l->spool);
    handle(l, item);
    if (item->type == ITEM_CONFIG) {
        l->source = *(const struct codec_video *)item->owned;
    } else {
        spool_stop(&l->spool);
    }
    spool_trim(&l->spool, 0);
}

/* NULL: the thread must end. */
static const struct item *await_item(struct ladder *l)
{
    int64_t since_us = av_gettime_relative();
    const struct item *item = spool_peek(&l->spool, l->live.n_rungs + l->n_catching_up > 0);
    if (item != NULL) {
        l->live.idle_us += MAX(item->queued_us - since_us, 0);
    }
    return item;
}

/* Waiting for another thread takes longer than a small rung does. */
static unsigned helpers_for(const struct ladder *l)
{
    unsigned cost = 0, n = 0;
    for (unsigned i = 0; i < l->n_rungs; i++) {
        cost += rendition_cost(&l->steps[i].rung.what);
    }
    while (n < cost / THREAD_COST && n + 1 < l->n_rungs && (int)n + 1 < av_cpu_count()) {
        n++;
    }
    return n;
}

static void *run(void *arg)
{
    struct ladder *l = arg;
    sandbox_yield();
    pipeline_init(&l->live, helpers_for(l));
    for (struct step *s = l->steps; s < l->steps + l->n_rungs; s++) {
        s->is_live = s->rung.sink->state == SINK_RUNNING;
        if (s->is_live) {
            pipeline_add(&l->live, &s->rung, false);
        } else {
            rung_reset(&s->rung);
        }
    }
    for (const struct item *item; (item = await_item(l)) != NULL;) {
        if (item->type == ITEM_CONFIG || item->type == ITEM_FINISH) {
            take_boundary(l, item);
        } else {
            take_next(l, item);
        }
    }
    end_catch_ups(l, NULL);
    pipeline_close(&l->live);
    return NULL;
}

/* --- The source's thread --- */

/* Numbers of the encoded renditions. */
static unsigned find_rungs(const struct wire_start *start, unsigned ret_ids[WIRE_RENDITIONS])
{
    unsigned n = 0;
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        if (rendition_of(start->names[id]).kind == RENDITION_ENCODED) {
            ret_ids[n++] = id;
        }
    }
    return n;
}

int ladder_new(struct outlet *outlet, struct sink *sinks, struct ladder **ret_ladder)
{
    const struct wire_start *start = &outlet->start;
    unsigned ids[WIRE_RENDITIONS], n = find_rungs(start, ids);
    struct ladder *l = calloc(1, sizeof(*l) + n * sizeof(l->steps[0]));
    if (l == NULL) {
        return WEIR_ENOMEM;
    }
    l->outlet = outlet;
    l->n_rungs = n;
    l->ended = n == 0;
    l->begun = start->planned || start->low_rendition_started;
    for (unsigned i = 0; i < n; i++) {
        struct rendition r = rendition_of(start->names[ids[i]]);
        rung_init(&l->steps[i].rung, &r, &l->source, &sinks[ids[i]]);
        l->steps[i].bit = 1u << ids[i];
        if ((start->on_demand & l->steps[i].bit) != 0) {
            l->n_starts_kept = DEMAND_PAST_SEGMENTS + 1;
        }
    }
    l->demand.needed = ~start->paused;
    l->thumbnail_dts = -LADDER_RARE_THUMBNAIL_TICKS;
    l->msn = UINT64_MAX;
    spool_init(&l->spool);
    int rc = pthread_create(&l->thread, NULL, run, l);
    if (rc != 0) {
        l->joined = true;
        ladder_free(l);
        return error_from_errno(rc);
    }
    *ret_ladder = l;
    return 0;
}

void ladder_free(struct ladder *l)
{
    if (l == NULL) {
        return;
    }
    spool_stop(&l->spool);
    if (!l->joined) {
        pthread_join(l->thread, NULL);
    }
    for (unsigned i = 0; i < l->n_rungs; i++) {
        rung_close(&l->steps[i].rung);
    }
    spool_close(&l->spool);
    free(l);
}

static void *copy_of(const void *data, size_t len)
{
    void *copy = malloc(len + 1); /* not 0 */
    return copy != NULL ? memcpy(copy, data, len) : NULL;
}

/* As spool_push. The rungs survive a missing frame, but no other missing item. */
static bool push(struct ladder *l, struct item what)
{
    bool fits = spool_push(&l->spool, what);
    if (!fits && what.type != ITEM_VIDEO && what.type != ITEM_THUMBNAIL) {
        end_rungs(l, "the transcoding queue is full");
    }
    return fits;
}

void ladder_config(struct ladder *l, const struct codec_video *video)
{
    l->begun = l->begun || codec_video_lines(video) > l->outlet->start.low_rendition_height ||
               !codec_is_common(video->name);
    (void)push(l, (struct item){.type = ITEM_CONFIG,
                                .bytes = sizeof(*video),
                                .owned = copy_of(video, sizeof(*video))});
}

static bool push_frame(struct ladder *l, enum item_type type, const struct wire_video *frame,
                       uint64_t msn)
{
    return push(l, (struct item){.type = type,
                                 .bytes = frame->len,
                                 .can_wait = !frame->key,
                                 .is_start = type == ITEM_VIDEO && frame->key && msn != l->msn,
                                 .video = *frame,
                                 .msn = msn,
                                 .owned = copy_of(frame->data, frame->len)});
}

static int64_t thumbnail_interval(const struct ladder *l)
{
    bool is_rare = (l->outlet->start.on_demand >> WIRE_THUMBNAILS & 1) != 0;
    return is_rare && !l->is_thumbnail_requested ? LADDER_RARE_THUMBNAIL_TICKS
                                                 : LADDER_THUMBNAIL_TICKS;
}

void ladder_request_thumbnail(struct ladder *l)
{
    l->is_thumbnail_requested = true;
}

void ladder_video(struct ladder *l, const struct wire_video *frame, uint64_t msn)
{
    if (l->begun && !l->ended && (frame->key || !l->skip)) {
        l->skip = !push_frame(l, ITEM_VIDEO, frame, msn);
    }
    l->msn = msn;
    if (frame->key && frame->dts >= l->thumbnail_dts + thumbnail_interval(l)) {
        l->thumbnail_dts = frame->dts;
        l->is_thumbnail_requested = false;
        (void)push_frame(l, ITEM_THUMBNAIL, frame, msn);
    }
}

void ladder_part(struct ladder *l, const struct follower_part *part)
{
    if (l->begun && !l->ended) {
        (void)push(l, (struct item){.type = ITEM_PART,
                                    .bytes = part->part.audio.len,
                                    .can_wait = !part->announces,
                                    .n_frames = part->part.video.n_samples,
                                    .owned = follower_part_copy(part)});
    }
}

void ladder_demand(struct ladder *l, const struct demand_bits *demand)
{
    if (!l->ended) {
        (void)push(l,
                   (struct item){.type = ITEM_DEMAND, .owned = copy_of(demand, sizeof(*demand))});
    }
}

void ladder_finish(struct ladder *l)
{
    if (push(l, (struct item){.type = ITEM_FINISH})) {
        pthread_join(l->thread, NULL);
        l->joined = true;
    }
}
