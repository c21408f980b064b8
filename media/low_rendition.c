#include "media/low_rendition.h"

#include <libavutil/time.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "media/pending.h"
#include "media/transcoder.h"

/* Items that the source's thread queues, in order. */
enum item_type { ITEM_CONFIG, ITEM_VIDEO, ITEM_ANNOUNCE, ITEM_PART, ITEM_FINISH };

struct item {
    struct list link;
    enum item_type type;
    int64_t queued_us;
    size_t bytes;
    struct codec_video *avc; /* CONFIG */
    struct wire_video video; /* VIDEO, its data behind the item */
    bool transcode, thumbnail;
    uint64_t msn;           /* VIDEO, ANNOUNCE */
    struct codec_audio aac; /* ANNOUNCE */
    bool has_audio, again;
    struct packager_part part; /* PART; the audio run's samples and data behind the item */
};

struct low_rendition {
    struct low_rendition_options options;
    struct low_rendition_events events;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    /* Protected by the lock. */
    struct list queue;
    size_t queued_bytes;
    bool stop, dropped;
    /* The source's thread. */
    bool transcode; /* from the first large source on */
    bool skip;      /* frames were dropped: so are those that depend on them */
    int64_t thumbnail_due;
    bool joined;
    /* The low rendition's thread. */
    struct codec_video source;
    struct transcoder *transcoder;
    struct list parts;     /* ITEM_PARTs with missing frames, and ITEM_ANNOUNCEs between */
    struct item *announce; /* not sent yet: no part of it has closed */
    struct pending frames;
    uint64_t thumbnail_msn;
    bool begun;               /* a part has been sent */
    int64_t encoded;          /* time of the last encoded picture */
    bool thin, key_seen;      /* key_seen: the last key frame could be decoded */
    int64_t full_us, rest_us; /* end of this rest; length of the next one */
    uint64_t video_msn;       /* segment of the last frame */
};

/* --- The low rendition's thread --- */

static void item_free(struct item *item)
{
    if (item != NULL) {
        free(item->avc);
        free(item);
    }
}

static void free_parts(struct low_rendition *r)
{
    while (!list_empty(&r->parts)) {
        item_free(list_entry(list_pop(&r->parts), struct item, link));
    }
}

static void drop(struct low_rendition *r, const char *why)
{
    pthread_mutex_lock(&r->lock);
    bool first = !r->dropped;
    r->dropped = true;
    pthread_mutex_unlock(&r->lock);
    if (first && r->options.lines > 0) {
        r->events.dropped(r->events.data, why);
    }
    free_parts(r);
    transcoder_free(r->transcoder);
    r->transcoder = NULL;
}

static bool is_dropped(struct low_rendition *r)
{
    pthread_mutex_lock(&r->lock);
    bool dropped = r->dropped;
    pthread_mutex_unlock(&r->lock);
    return dropped;
}

static bool before_next(const struct low_rendition *r, uint64_t msn, uint32_t part)
{
    const struct wire_position *next = &r->options.next;
    return msn < next->msn || (msn == next->msn && part < next->part);
}

/* Sends the configuration that applies from part `msn` on. */
static int announce(struct low_rendition *r, uint64_t msn)
{
    struct item *a = r->announce;
    const struct codec_video *config = transcoder_config(r->transcoder);
    if (a == NULL || config == NULL) {
        return 0;
    }
    r->announce = NULL;
    int rc = r->events.config(r->events.data, config, a->has_audio ? &a->aac : NULL, msn, a->again);
    item_free(a);
    return rc;
}

/* Start and end of the part's pictures. The source counts decoding times; here there are only
 * presentation times. */
static int64_t part_begin(const struct packager_part *part)
{
    return part->start + part->composition;
}

static int64_t part_end(const struct packager_part *part)
{
    return part_begin(part) + part->duration;
}

static int close_part(struct low_rendition *r, struct item *item)
{
    struct packager_part part = item->part;
    int rc = announce(r, part.msn);
    part.video = pending_run(&r->frames, pending_before(&r->frames, part_end(&part)));
    part.independent = part.video.n_samples > 0 && part.video.samples[0].sync;
    if (rc == 0 && !before_next(r, part.msn, part.part)) {
        r->begun = true;
        rc = r->events.part(r->events.data, &part);
    }
    pending_drop(&r->frames, &part.video);
    item_free(item);
    return rc;
}

/* Closes all parts that end by `pts`, the time of the next frame. */
static int close_parts(struct low_rendition *r, int64_t pts)
{
    int rc = 0;
    while (rc == 0 && !list_empty(&r->parts)) {
        struct item *item = list_entry(r->parts.next, struct item, link);
        if (item->type == ITEM_ANNOUNCE) {
            list_remove(&item->link);
            item_free(r->announce);
            r->announce = item;
            continue;
        }
        if (part_end(&item->part) > pts) {
            break;
        }
        pending_extend(&r->frames, pts == INT64_MAX ? part_end(&item->part) : pts);
        list_remove(&item->link);
        rc = close_part(r, item);
    }
    return rc;
}

static int on_frame(void *data, int64_t pts, bool key, const uint8_t *bytes, size_t len)
{
    struct low_rendition *r = data;
    int rc = close_parts(r, pts);
    if (rc < 0) {
        return rc;
    }
    uint32_t duration = r->frames.n > 0 ? (uint32_t)(pts - r->frames.last) : CMAF_VIDEO_HZ / 30;
    struct cmaf_sample sample = {.duration = duration, .size = (uint32_t)len, .sync = key};
    return pending_add(&r->frames, pts, sample, bytes, NULL);
}

/* True when the frame behind this part must be a key frame: a segment starts there, or this
 * worker's output. */
static bool breaks_behind(const struct low_rendition *r, const struct packager_part *part)
{
    const struct wire_position *next = &r->options.next;
    return part->last || (part->msn == next->msn && part->part + 1 == next->part);
}

/* Repeats a picture in parts without one that end by `until`. A part without sound must have a
 * picture, and in a thin low rendition every part. */
static int fill_parts(struct low_rendition *r, int64_t until, struct error *err)
{
    int rc = 0;
    LIST_FOREACH_SAFE(it, next, &r->parts)
    {
        const struct item *item = list_entry(it, struct item, link);
        const struct packager_part *part = &item->part;
        if (item->type != ITEM_PART || r->encoded >= part_end(part)) {
            continue;
        }
        if (part_end(part) > until || rc < 0) {
            break;
        }
        if (r->encoded < part_begin(part) && (r->thin || part->audio.n_samples == 0)) {
            rc = transcoder_repeat(r->transcoder, part_begin(part), err);
            r->encoded = part_begin(part);
        }
        if (breaks_behind(r, part)) {
            transcoder_force_key(r->transcoder, part_end(part));
        }
    }
    return rc;
}

static int before_picture(void *data, int64_t pts)
{
    struct low_rendition *r = data;
    int rc = fill_parts(r, pts, NULL);
    r->encoded = pts;
    r->key_seen = true;
    return rc;
}

static void on_thumbnail(void *data, uint32_t width, uint32_t height, const uint8_t *jpeg,
                         size_t len)
{
    struct low_rendition *r = data;
    r->events.thumbnail(r->events.data, r->thumbnail_msn, width, height, jpeg, len);
}

static int open_transcoder(struct low_rendition *r, bool thumbnails_only, struct error *err)
{
    struct transcoder_options options = {
        .lines = thumbnails_only ? 0 : r->options.lines,
        .bps = r->options.bps,
        .thumbnail_height = LOW_RENDITION_THUMBNAIL_HEIGHT,
    };
    struct transcoder_events events = {r, before_picture, on_frame, on_thumbnail};
    return transcoder_new(&r->source, &options, &events, &r->transcoder, err);
}

/* Completes the output: takes out every frame, closes every part. */
static int flush(struct low_rendition *r, struct error *err)
{
    if (r->transcoder == NULL && r->begun && !list_empty(&r->parts)) {
        int rc = open_transcoder(r, false, err); /* for parts without any frame */
        if (rc < 0) {
            return rc;
        }
    }
    if (r->transcoder == NULL) {
        return 0;
    }
    int rc = transcoder_settle(r->transcoder, err);
    rc = rc < 0 ? rc : fill_parts(r, INT64_MAX, err);
    rc = rc < 0 ? rc : transcoder_flush(r->transcoder, err);
    rc = rc < 0 ? rc : close_parts(r, INT64_MAX);
    transcoder_free(r->transcoder);
    r->transcoder = NULL;
    pending_close(&r->frames);
    return rc;
}

/* Without a low rendition the decoder is opened for each thumbnail. */
static int push_thumbnail(struct low_rendition *r, const struct item *item, struct error *err)
{
    int rc = open_transcoder(r, true, err);
    if (rc == 0) {
        rc = transcoder_push(r->transcoder, &item->video, true, err);
        (void)transcoder_flush(r->transcoder, NULL);
        transcoder_free(r->transcoder);
        r->transcoder = NULL;
    }
    return rc;
}

/* --- Thin mode --- */

static int become_thin(struct low_rendition *r, const char *why, struct error *err)
{
    int rc = 0;
    r->thin = true;
    r->key_seen = false;
    r->full_us = av_gettime_relative() + r->rest_us;
    r->rest_us = r->rest_us < LOW_RENDITION_REST_US_MAX ? 2 * r->rest_us : r->rest_us;
    r->events.thin(r->events.data, true, why);
    if (!r->begun) { /* it has no viewers yet: it starts later */
        LIST_FOREACH_SAFE(it, next, &r->parts)
        {
            struct item *item = list_entry(it, struct item, link);
            list_remove(it);
            if (item->type == ITEM_ANNOUNCE) {
                item_free(r->announce);
                r->announce = item;
            } else {
                item_free(item);
            }
        }
        transcoder_free(r->transcoder);
        r->transcoder = NULL;
        pending_close(&r->frames);
    } else if (r->transcoder != NULL) {
        rc = transcoder_settle(r->transcoder, err);
        rc = rc < 0 ? rc : fill_parts(r, INT64_MAX, err);
    }
    return rc;
}

/* At a key frame: ends thin mode if the rest is over and the lag is small. */
static void end_thin(struct low_rendition *r, const struct item *item, bool begins_segment,
                     int64_t lag_us)
{
    bool rested = av_gettime_relative() >= r->full_us && lag_us < LOW_RENDITION_LAG_US_MAX / 3;
    if (!rested || (r->begun ? !r->key_seen : !begins_segment)) {
        return;
    }
    r->thin = false;
    r->events.thin(r->events.data, false, "transcoding keeps up again");
    if (!r->begun) {
        r->options.next = (struct wire_position){item->msn, 0};
    }
}

/* In thin mode only key frames are decoded, and before the start only thumbnails. */
static int push_thin(struct low_rendition *r, const struct item *item, struct error *err)
{
    if (!r->begun) {
        return item->thumbnail ? push_thumbnail(r, item, err) : 0;
    }
    if (!item->video.key) {
        return 0;
    }
    r->key_seen = false;
    int rc = transcoder_push(r->transcoder, &item->video, item->thumbnail, err);
    return rc < 0 ? rc : transcoder_settle(r->transcoder, err);
}

static int transcode_video(struct low_rendition *r, const struct item *item, struct error *err)
{
    int64_t lag_us = av_gettime_relative() - item->queued_us;
    bool begins_segment = item->video.key && item->msn != r->video_msn;
    r->video_msn = item->msn;
    int rc = 0;
    if (!r->thin && lag_us > LOW_RENDITION_LAG_US_MAX) {
        rc = become_thin(r, "transcoding can't keep up", err);
    } else if (r->thin && item->video.key) {
        end_thin(r, item, begins_segment, lag_us);
    }
    if (rc == 0 && r->transcoder == NULL && (r->begun || !r->thin)) {
        rc = open_transcoder(r, false, err);
    }
    if (rc < 0 || r->thin) {
        return rc < 0 ? rc : push_thin(r, item, err);
    }
    rc = transcoder_push(r->transcoder, &item->video, item->thumbnail, err);
    return rc == WEIR_ECORRUPT ? become_thin(r, err->text, err) : rc;
}

/* --- Items --- */

static int handle_video(struct low_rendition *r, const struct item *item, bool transcode,
                        struct error *err)
{
    r->thumbnail_msn = item->thumbnail ? item->msn : r->thumbnail_msn;
    if (!transcode) {
        return item->thumbnail ? push_thumbnail(r, item, err) : 0;
    }
    return transcode_video(r, item, err);
}

/* Takes ownership of the item. */
static int handle_part(struct low_rendition *r, struct item *item, struct error *err)
{
    if (r->thin && !r->begun) {
        item_free(item);
        return 0;
    }
    list_push_back(&r->parts, &item->link);
    if (!r->thin) {
        return 0;
    }
    int rc = r->transcoder != NULL ? 0 : open_transcoder(r, false, err);
    return rc < 0 ? rc : fill_parts(r, INT64_MAX, err);
}

/* Takes ownership of the item. */
static int handle(struct low_rendition *r, struct item *item, bool transcode, struct error *err)
{
    int rc = 0;
    switch (item->type) {
    case ITEM_CONFIG:
        rc = flush(r, err);
        r->source = *item->avc;
        break;
    case ITEM_VIDEO:
        rc = handle_video(r, item, transcode, err);
        break;
    case ITEM_ANNOUNCE:
        if (!r->thin || r->begun) {
            list_push_back(&r->parts, &item->link);
        } else {
            item_free(r->announce);
            r->announce = item;
        }
        return 0;
    case ITEM_PART:
        return handle_part(r, item, err);
    case ITEM_FINISH:
        rc = flush(r, err);
        break;
    }
    item_free(item);
    return rc;
}

static struct item *queue_pop(struct low_rendition *r)
{
    pthread_mutex_lock(&r->lock);
    while (list_empty(&r->queue) && !r->stop) {
        pthread_cond_wait(&r->wake, &r->lock);
    }
    struct list *l = r->stop ? NULL : list_pop(&r->queue);
    struct item *item = l != NULL ? list_entry(l, struct item, link) : NULL;
    if (item != NULL) {
        r->queued_bytes -= item->bytes;
    }
    pthread_mutex_unlock(&r->lock);
    return item;
}

static void *run(void *arg)
{
    struct low_rendition *r = arg;
    bool finished = false;
    while (!finished) {
        struct item *item = queue_pop(r);
        if (item == NULL) {
            break;
        }
        finished = item->type == ITEM_FINISH;
        bool transcode = item->transcode && !is_dropped(r);
        if (!transcode && (item->type == ITEM_ANNOUNCE || item->type == ITEM_PART)) {
            item_free(item);
            continue;
        }
        struct error err = {0};
        int rc = handle(r, item, transcode, &err);
        if (rc < 0 && transcode) {
            drop(r, err.code != 0 ? err.text : error_name(rc));
        }
    }
    return NULL;
}

/* --- The source's thread --- */

int low_rendition_new(const struct low_rendition_options *options,
                      const struct low_rendition_events *events,
                      struct low_rendition **ret_low_rendition)
{
    struct low_rendition *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    r->options = *options;
    r->events = *events;
    r->transcode = r->begun = options->begun && options->lines > 0;
    r->rest_us = LOW_RENDITION_REST_US;
    r->encoded = INT64_MIN;
    r->video_msn = UINT64_MAX;
    list_init(&r->queue);
    list_init(&r->parts);
    pending_init(&r->frames);
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->wake, NULL);
    int rc = pthread_create(&r->thread, NULL, run, r);
    if (rc != 0) {
        pthread_cond_destroy(&r->wake);
        pthread_mutex_destroy(&r->lock);
        free(r);
        return error_from_errno(rc);
    }
    *ret_low_rendition = r;
    return 0;
}

void low_rendition_free(struct low_rendition *r)
{
    if (r == NULL) {
        return;
    }
    pthread_mutex_lock(&r->lock);
    r->stop = true;
    pthread_cond_signal(&r->wake);
    pthread_mutex_unlock(&r->lock);
    if (!r->joined) {
        pthread_join(r->thread, NULL);
    }
    while (!list_empty(&r->queue)) {
        item_free(list_entry(list_pop(&r->queue), struct item, link));
    }
    free_parts(r);
    item_free(r->announce);
    transcoder_free(r->transcoder);
    pending_close(&r->frames);
    pthread_cond_destroy(&r->wake);
    pthread_mutex_destroy(&r->lock);
    free(r);
}

/* An item followed by `bytes` more; NULL: out of memory. */
static struct item *item_new(enum item_type type, size_t bytes)
{
    struct item *item = calloc(1, sizeof(*item) + bytes);
    if (item != NULL) {
        item->type = type;
        item->bytes = sizeof(*item) + bytes;
        item->queued_us = av_gettime_relative();
    }
    return item;
}

/* Takes ownership of the item. False when it is NULL or the queue is full. The low rendition
 * survives a missing frame, but no other missing item. */
static bool push(struct low_rendition *r, struct item *item)
{
    pthread_mutex_lock(&r->lock);
    bool video = item != NULL && item->type == ITEM_VIDEO;
    size_t max = video ? LOW_RENDITION_QUEUE_BYTES_MAX : 2 * (size_t)LOW_RENDITION_QUEUE_BYTES_MAX;
    bool full = item == NULL || r->queued_bytes + item->bytes > max;
    bool lost = full && !video;
    bool report = lost && !r->dropped && r->transcode;
    if (!full) {
        item->transcode = r->transcode;
        r->queued_bytes += item->bytes;
        list_push_back(&r->queue, &item->link);
        pthread_cond_signal(&r->wake);
    }
    r->dropped = r->dropped || lost;
    pthread_mutex_unlock(&r->lock);
    if (full) {
        item_free(item);
    }
    if (report) {
        r->events.dropped(r->events.data, "the transcoding queue is full");
    }
    return !full;
}

void low_rendition_config(struct low_rendition *r, const struct codec_video *video)
{
    struct item *item = item_new(ITEM_CONFIG, 0);
    if (item != NULL) {
        item->avc = malloc(sizeof(*item->avc));
        if (item->avc == NULL) {
            item_free(item);
            item = NULL;
        } else {
            *item->avc = *video;
        }
    }
    uint32_t shorter = video->display_width < video->height ? video->display_width : video->height;
    bool wanted = shorter > r->options.lines || !codec_is_common(video->name);
    r->transcode = r->transcode || (r->options.lines > 0 && wanted);
    (void)push(r, item);
}

void low_rendition_video(struct low_rendition *r, const struct wire_video *frame, uint64_t msn)
{
    bool thumbnail = frame->key && frame->dts >= r->thumbnail_due;
    if (thumbnail) {
        r->thumbnail_due = frame->dts + LOW_RENDITION_THUMBNAIL_TICKS;
    }
    r->skip = r->skip && !frame->key;
    if (!thumbnail && (!r->transcode || r->skip || is_dropped(r))) {
        return;
    }
    struct item *item = item_new(ITEM_VIDEO, frame->len);
    if (item == NULL) {
        r->skip = true;
        return;
    }
    uint8_t *data = (uint8_t *)(item + 1);
    memcpy(data, frame->data, frame->len);
    item->video = *frame;
    item->video.data = data;
    item->thumbnail = thumbnail;
    item->msn = msn;
    r->skip = !push(r, item);
}

void low_rendition_announce(struct low_rendition *r, const struct codec_audio *audio,
                            uint64_t first_msn, bool again)
{
    if (!r->transcode || is_dropped(r)) {
        return;
    }
    struct item *item = item_new(ITEM_ANNOUNCE, 0);
    if (item != NULL) {
        item->has_audio = audio != NULL;
        if (audio != NULL) {
            item->aac = *audio;
        }
        item->msn = first_msn;
        item->again = again;
    }
    (void)push(r, item);
}

void low_rendition_part(struct low_rendition *r, const struct packager_part *part)
{
    if (!r->transcode || is_dropped(r)) {
        return;
    }
    size_t samples = part->audio.n_samples * sizeof(struct cmaf_sample);
    struct item *item = item_new(ITEM_PART, samples + part->audio.len);
    if (item != NULL) {
        struct cmaf_sample *copy = (struct cmaf_sample *)(item + 1);
        uint8_t *data = (uint8_t *)copy + samples;
        if (part->audio.n_samples > 0) {
            memcpy(copy, part->audio.samples, samples);
            memcpy(data, part->audio.data, part->audio.len);
        }
        item->part = *part;
        item->part.audio.samples = copy;
        item->part.audio.data = data;
    }
    (void)push(r, item);
}

void low_rendition_finish(struct low_rendition *r)
{
    struct item *item = item_new(ITEM_FINISH, 0);
    if (push(r, item)) {
        pthread_join(r->thread, NULL);
        r->joined = true;
    }
}
