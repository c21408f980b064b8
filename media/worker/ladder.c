#include "media/worker/ladder.h"

#include <libavutil/cpu.h>
#include <libavutil/time.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "media/sandbox.h"
#include "media/worker/crew.h"
#include "media/worker/decoder.h"
#include "media/worker/overload.h"
#include "media/worker/thumbnail.h"

#define THREAD_COST 400 /* as rendition_cost */

enum item_type { ITEM_CONFIG, ITEM_VIDEO, ITEM_THUMBNAIL, ITEM_PART, ITEM_FINISH };

struct item {
    struct list link;
    enum item_type type;
    int64_t queued_us;
    size_t bytes;
    struct wire_video video; /* VIDEO, THUMBNAIL */
    uint64_t msn;
    void *owned; /* the configuration, the frame's bytes, or the part */
};

struct ladder {
    struct outlet *outlet;
    unsigned n_rungs;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    atomic_bool ended; /* the rungs have */
    /* Protected by the lock. */
    struct list queue;
    size_t queued_bytes;
    bool stop;
    /* The source's thread. */
    bool begun, joined;
    bool skip; /* frames were dropped: so are those that depend on them */
    int64_t thumbnail_due;
    /* The ladder's thread. */
    struct codec_video source;
    struct decoder *decoder;
    struct overload overload;
    int64_t idle_us;
    struct crew crew;
    const struct AVFrame *picture; /* that the crew encodes */
    struct step {
        struct rung rung;
        struct error err;
        int rc;
    } steps[]; /* the cheapest first */
};

static void item_free(struct item *item)
{
    free(item->owned);
    free(item);
}

static void end_rungs(struct ladder *l, const char *why)
{
    if (!atomic_exchange(&l->ended, true) && l->n_rungs > 0) {
        outlet_warn(l->outlet, WIRE_WARN_LOW_RENDITION_DROPPED, "%s", why);
    }
}

/* --- The ladder's thread --- */

static void encode_step(void *data, unsigned i)
{
    struct ladder *l = data;
    l->steps[i].rc = rung_picture(&l->steps[i].rung, l->picture, &l->steps[i].err);
}

static int on_picture(void *data, const struct AVFrame *picture, struct error *err)
{
    struct ladder *l = data;
    l->picture = picture;
    crew_run(&l->crew, l->n_rungs);
    for (unsigned i = 0; i < l->n_rungs; i++) {
        if (l->steps[i].rc < 0) {
            return error_set(err, l->steps[i].rc, "%s", l->steps[i].err.text);
        }
    }
    return 0;
}

/* Takes all pictures out of the decoder, then calls `last` for each rung. */
static int settle(struct ladder *l, int (*last)(struct rung *r, struct error *err),
                  struct error *err)
{
    int rc = l->decoder != NULL ? decoder_settle(l->decoder, err) : 0;
    for (unsigned i = 0; rc == 0 && i < l->n_rungs; i++) {
        rc = last(&l->steps[i].rung, err);
    }
    return rc;
}

static int follow_overload(struct ladder *l, const char *why, struct error *err)
{
    bool changed = false;
    for (unsigned i = 0; i < l->n_rungs; i++) {
        struct rung *r = &l->steps[i].rung;
        bool thin = i >= l->overload.active;
        if (r->thin != thin) {
            changed = true;
            rung_set_thin(r, thin);
            outlet_warn(l->outlet, WIRE_WARN_LOW_RENDITION_THIN, "%s: %s shows %s",
                        thin ? why : "transcoding keeps up again",
                        l->outlet->start.names[r->sink->rendition.rendition],
                        thin ? "key frames only" : "all pictures");
        }
    }
    return changed && l->overload.active == 0 ? settle(l, rung_fill, err) : 0;
}

static int handle_video(struct ladder *l, const struct item *item, struct error *err)
{
    int64_t now_us = av_gettime_relative();
    const struct overload_frame frame = {now_us, item->video.dts * 100 / 9,
                                         now_us - item->queued_us, l->idle_us, item->video.key};
    l->idle_us = 0;
    overload_frame(&l->overload, &frame);
    int rc = follow_overload(l, "transcoding can't keep up", err);
    if (rc < 0 || (l->overload.active == 0 && !item->video.key)) {
        return rc;
    }
    rc = l->decoder == NULL ? decoder_new(&l->source, on_picture, l, &l->decoder, err) : 0;
    rc = rc < 0 ? rc : decoder_push(l->decoder, &item->video, err);
    if (rc == WEIR_ECORRUPT) {
        overload_drop(&l->overload, 0, now_us);
        return follow_overload(l, err->text, err);
    }
    return rc == 0 && l->overload.active == 0 ? decoder_settle(l->decoder, err) : rc;
}

static int handle_part(struct ladder *l, const struct follower_part *part, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < l->n_rungs; i++) {
        rc = rung_part(&l->steps[i].rung, part);
        rc = rc == 0 && l->overload.active == 0 ? rung_fill(&l->steps[i].rung, err) : rc;
    }
    return rc;
}

static int handle_for_rungs(struct ladder *l, const struct item *item, struct error *err)
{
    if (item->type == ITEM_VIDEO) {
        return handle_video(l, item, err);
    }
    if (item->type == ITEM_PART) {
        return handle_part(l, item->owned, err);
    }
    int rc = settle(l, rung_flush, err);
    decoder_free(l->decoder);
    l->decoder = NULL;
    return rc;
}

static void handle(struct ladder *l, const struct item *item)
{
    struct error err = {0};
    struct bytes out;
    int rc = 0;
    if (item->type == ITEM_THUMBNAIL && l->source.config_len > 0) {
        bytes_init(&out, WIRE_PAYLOAD_MAX);
        thumbnail_put(&out, &l->source, &item->video, item->msn, THUMBNAIL_HEIGHT);
        (void)outlet_send(l->outlet, &out);
    } else if (!l->ended && (rc = handle_for_rungs(l, item, &err)) < 0) {
        end_rungs(l, err.code != 0 ? err.text : error_name(rc));
    }
    if (item->type == ITEM_CONFIG) {
        l->source = *(const struct codec_video *)item->owned;
    }
}

/* NULL: the thread must end. */
static struct item *queue_pop(struct ladder *l)
{
    int64_t since_us = av_gettime_relative();
    pthread_mutex_lock(&l->lock);
    while (list_empty(&l->queue) && !l->stop) {
        pthread_cond_wait(&l->wake, &l->lock);
    }
    struct item *item = l->stop ? NULL : list_entry(list_pop(&l->queue), struct item, link);
    if (item != NULL) {
        l->queued_bytes -= item->bytes;
        l->stop = item->type == ITEM_FINISH;
        l->idle_us += item->queued_us > since_us ? item->queued_us - since_us : 0;
    }
    pthread_mutex_unlock(&l->lock);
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
    crew_init(&l->crew, helpers_for(l), encode_step, l);
    for (struct item *item; (item = queue_pop(l)) != NULL; item_free(item)) {
        handle(l, item);
    }
    crew_close(&l->crew);
    return NULL;
}

/* --- The source's thread --- */

/* Numbers of the encoded renditions, the cheapest first. */
static unsigned find_rungs(const struct wire_start *start, unsigned ret_ids[WIRE_RENDITIONS])
{
    uint32_t costs[WIRE_RENDITIONS];
    unsigned n = 0;
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        struct rendition r = rendition_of(start->names[id]);
        if (r.kind != RENDITION_ENCODED) {
            continue;
        }
        unsigned i = n++;
        for (costs[id] = rendition_cost(&r); i > 0 && costs[ret_ids[i - 1]] > costs[id]; i--) {
            ret_ids[i] = ret_ids[i - 1];
        }
        ret_ids[i] = id;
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
    }
    overload_init(&l->overload, n);
    list_init(&l->queue);
    pthread_mutex_init(&l->lock, NULL);
    pthread_cond_init(&l->wake, NULL);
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
    pthread_mutex_lock(&l->lock);
    l->stop = true;
    pthread_cond_signal(&l->wake);
    pthread_mutex_unlock(&l->lock);
    if (!l->joined) {
        pthread_join(l->thread, NULL);
    }
    while (!list_empty(&l->queue)) {
        item_free(list_entry(list_pop(&l->queue), struct item, link));
    }
    for (unsigned i = 0; i < l->n_rungs; i++) {
        rung_close(&l->steps[i].rung);
    }
    decoder_free(l->decoder);
    pthread_cond_destroy(&l->wake);
    pthread_mutex_destroy(&l->lock);
    free(l);
}

static void *copy_of(const void *data, size_t len)
{
    void *copy = malloc(len + 1); /* not 0 */
    return copy != NULL ? memcpy(copy, data, len) : NULL;
}

/* Takes ownership of what.owned. False when memory is short or the queue is full. The rungs survive
 * a missing frame, but no other missing item. */
static bool push(struct ladder *l, struct item what)
{
    bool frame = what.type == ITEM_VIDEO || what.type == ITEM_THUMBNAIL;
    what.bytes += sizeof(what);
    what.queued_us = av_gettime_relative();
    what.video.data = what.owned;
    struct item *item =
        what.owned != NULL || what.type == ITEM_FINISH ? copy_of(&what, sizeof(what)) : NULL;
    pthread_mutex_lock(&l->lock);
    bool fits =
        item != NULL && l->queued_bytes + what.bytes <= (frame ? 1u : 2u) * LADDER_QUEUE_BYTES_MAX;
    if (fits) {
        l->queued_bytes += what.bytes;
        list_push_back(&l->queue, &item->link);
        pthread_cond_signal(&l->wake);
    }
    pthread_mutex_unlock(&l->lock);
    if (!fits) {
        free(what.owned);
        free(item);
    }
    if (!fits && !frame) {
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
                                 .video = *frame,
                                 .msn = msn,
                                 .owned = copy_of(frame->data, frame->len)});
}

void ladder_video(struct ladder *l, const struct wire_video *frame, uint64_t msn)
{
    if (l->begun && !l->ended && (frame->key || !l->skip)) {
        l->skip = !push_frame(l, ITEM_VIDEO, frame, msn);
    }
    if (frame->key && frame->dts >= l->thumbnail_due) {
        l->thumbnail_due = frame->dts + LADDER_THUMBNAIL_TICKS;
        (void)push_frame(l, ITEM_THUMBNAIL, frame, msn);
    }
}

void ladder_part(struct ladder *l, const struct follower_part *part)
{
    if (l->begun && !l->ended) {
        (void)push(l, (struct item){.type = ITEM_PART,
                                    .bytes = part->part.audio.len,
                                    .owned = follower_part_copy(part)});
    }
}

void ladder_finish(struct ladder *l)
{
    if (push(l, (struct item){.type = ITEM_FINISH})) {
        pthread_join(l->thread, NULL);
        l->joined = true;
    }
}
