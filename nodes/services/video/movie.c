#include "nodes/services/video/movie.h"

#include <stdio.h>
#include <stdlib.h>

#include "media/package/mp4_worker.h"
#include "media/package/rendition.h"
#include "nodes/runtime/children/child.h"
#include "nodes/services/video/reading.h"
#include "nodes/services/video/source_copy.h"

#define READ_TIMEOUT_US    60000000
#define CONVERT_DEADLINE_S 600
#define ROUNDING_US        1000

struct movie {
    const struct node *node;
    struct movie_options options;
    char channel[NAME_LEN_MAX + 1];
    struct child child; /* stopped: the movie has ended */
    struct env_timer timer;
    struct recording_span rest;
    int64_t init;             /* the last one sent; -1: none */
    enum mp4_message message; /* the last one; its bytes may still be read */
    bool converting;
    bool reading, paused;
    bool exited; /* the worker has, with this result: */
    int status;
    uint64_t video_bytes;
};

void movie_cancel(struct movie *m)
{
    if (m == NULL) {
        return;
    }
    child_close(&m->child);
    env_timer_close(&m->timer);
    if (!m->reading) {
        free(m);
    }
}

static void finish(struct movie *m, int status)
{
    const struct movie_options o = m->options;
    struct bytes *output = &m->child.output;
    struct movie_result result = {.video_bytes = m->video_bytes};
    if (status == 0) {
        result.body = http_body_new(output->data, output->len);
        bytes_init(output, 0);
    }
    movie_cancel(m);
    o.cb(o.data, status == 0 && result.body == NULL ? WEIR_ENOMEM : status, &result);
    http_body_unref(result.body);
}

static void on_late(struct env_timer *timer)
{
    finish(timer->data, WEIR_ETIMEOUT);
}

static void send_message(struct movie *m, const uint8_t *data, size_t len)
{
    uint8_t head[MP4_MESSAGE_HEAD] = {(uint8_t)m->message};
    store_le32(head + 1, (uint32_t)len);
    child_send(&m->child, head, sizeof(head));
    child_send(&m->child, data, len);
    m->child.is_awaited =
        m->message == MP4_INDEX || m->message == MP4_POSTER || m->message == MP4_LARGE_POSTER;
}

static void on_next(struct env_timer *timer);

/* Goes on, unless it waits for a read, for its owner or for the worker. */
static void proceed(void *data)
{
    struct movie *m = data;
    if (m->reading || m->paused) {
        return;
    }
    if (m->exited || (!m->child.is_awaited && child_is_drained(&m->child))) {
        env_timer_start(&m->timer, 0, on_next);
    }
}

void movie_resume(struct movie *m)
{
    m->paused = false;
    proceed(m);
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct movie *m = data;
    m->reading = false;
    if (!m->child.is_started) {
        free(m);
    } else if (status != 0) {
        finish(m, status);
    } else {
        env_timer_stop(&m->timer);
        send_message(m, body->data, body->len);
        proceed(m);
    }
}

static int read_segment(void *data, const struct lifecycle_segment *s)
{
    struct movie *m = data;
    const struct reader reader = {
        .node = m->node, .once = true, .cb = on_read, .data = m, .channel = m->channel};
    struct lifecycle_object init;
    if (s->init != m->init) {
        m->init = s->init;
        m->message = MP4_INIT;
        int rc = lifecycle_init(m->node->views, m->channel, m->options.broadcast,
                                m->options.rendition, s->init, &init);
        return rc == 0 ? reading_object(&reader, &init) : rc;
    }
    bool jumps = s->discontinuity || (int64_t)s->msn != m->rest.from.msn;
    m->message = jumps ? MP4_JUMP : MP4_SEGMENT;
    if (m->options.poster) {
        m->message = m->options.is_large ? MP4_LARGE_POSTER : MP4_POSTER;
    }
    m->rest.from.msn = (int64_t)s->msn + 1;
    m->rest.from.position_us = s->us_before + (int64_t)s->duration_us;
    return reading_segment(&reader, s, NULL);
}

static int send_next(struct movie *m)
{
    struct recording r;
    struct recording_span rest = m->rest, kept;
    int rc = recording_open(m->node->views, m->channel, m->options.broadcast, &r);
    if (rc == 0 && recording_next_kept(&r, &rest, &kept)) {
        rc = lifecycle_segment(m->node->views, m->channel, r.id, m->options.rendition,
                               (uint64_t)kept.from.msn, read_segment, m);
        m->reading = rc == 0;
        env_timer_start(&m->timer, READ_TIMEOUT_US, on_late);
    } else if (rc == 0) {
        m->message = MP4_INDEX;
        send_message(m, NULL, 0);
        rc = m->init >= 0 ? 0 : WEIR_ENOTFOUND;
    }
    recording_close(&r);
    return rc;
}

static int status_of(const struct child *c)
{
    if (c->end.error != WEIR_ECLOSED) {
        return c->end.error;
    }
    if (child_was_killed(c)) {
        return WEIR_EUNAVAILABLE;
    }
    if (c->end.status == MP4_EXIT_OK && c->end.signal == 0 && c->output.len > sizeof(uint64_t)) {
        return 0;
    }
    if (c->end.status == MP4_EXIT_CODEC) {
        return WEIR_EVERSION;
    }
    return c->end.status == MP4_EXIT_LONG ? WEIR_ETOOBIG : WEIR_EPROTO;
}

static void on_ended(void *data)
{
    struct movie *m = data;
    m->exited = true;
    m->status = status_of(&m->child);
    if (m->status == 0 && m->converting) {
        m->video_bytes = mp4_video_bytes(m->child.output.data + m->child.output.len);
    }
    proceed(m);
}

/* Starts a worker, or replaces it. `mode` is its first message; 0: none. */
static int begin(struct movie *m, enum mp4_message mode)
{
    const struct child_options options = {CHILD_MP4, .output_max = MP4_INDEX_MAX, .data = m,
                                          .drained = proceed, .ended = on_ended};
    m->rest = m->options.span;
    m->init = -1;
    m->message = mode;
    m->converting = mode == MP4_CONVERT || mode == MP4_CONVERT_ALL;
    m->exited = false;
    m->status = 0;
    env_timer_start(&m->timer, 0, on_next);
    int rc = child_start(&m->child, m->node->env, &options);
    if (m->converting) {
        m->child.deadline_s = CONVERT_DEADLINE_S;
    }
    if (mode != 0) {
        send_message(m, NULL, 0);
    }
    return rc;
}

static int hand_over_piece(struct movie *m)
{
    const struct movie_result piece = {
        .body = http_body_copy(m->child.output.data, m->options.piece_bytes), .more = true};
    if (piece.body == NULL) {
        return WEIR_ENOMEM;
    }
    bytes_consume(&m->child.output, m->options.piece_bytes);
    m->paused = true;
    m->options.cb(m->options.data, 0, &piece);
    http_body_unref(piece.body);
    return 0;
}

static void on_next(struct env_timer *timer)
{
    struct movie *m = timer->data;
    size_t piece_bytes = m->options.piece_bytes;
    int rc = m->status;
    if (rc == WEIR_EVERSION && m->options.converts && !m->converting) {
        rc = begin(m, MP4_CONVERT);
    } else if (rc == 0 && piece_bytes > 0 && m->child.output.len > piece_bytes) {
        rc = hand_over_piece(m);
    } else if (m->exited) {
        finish(m, rc);
        return;
    } else {
        rc = send_next(m);
    }
    if (rc != 0) {
        finish(m, rc);
    }
}

/* 1: the source has open GOPs. */
static int is_open_source(void *data, const struct lifecycle_rendition *r)
{
    (void)data;
    return r->id == 0 && (r->traits & RENDITION_OPEN_GOP) != 0;
}

static enum mp4_message first_mode(const struct node *node, const struct movie_options *o)
{
    if (!o->converts || o->poster) {
        return 0;
    }
    if (o->rendition == 0 &&
        lifecycle_renditions(node->views, o->channel, o->broadcast, is_open_source, NULL) == 1) {
        return MP4_CONVERT_ALL;
    }
    return MP4_STRICT;
}

int movie_start(const struct node *node, const struct movie_options *options,
                struct movie **ret_movie)
{
    struct movie *m = malloc(sizeof(*m));
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    *m = (struct movie){.node = node, .options = *options};
    (void)snprintf(m->channel, sizeof(m->channel), "%s", options->channel);
    int rc = env_timer_init(node->env, &m->timer);
    m->timer.data = m;
    rc = rc == 0 ? begin(m, first_mode(node, options)) : rc;
    if (rc != 0) {
        movie_cancel(m);
        return rc;
    }
    *ret_movie = m;
    return 0;
}

int movie_clip_segments(struct views *views, const struct recording *r, struct recording_span span,
                        uint32_t rendition, lifecycle_segment_cb cb, void *data)
{
    struct recording_span kept;
    int rc = 0;
    while (rc == 0 && recording_next_kept(r, &span, &kept)) {
        for (int64_t msn = kept.from.msn; rc == 0 && msn < kept.to.msn; msn++) {
            rc = lifecycle_segment(views, r->channel, r->id, rendition, (uint64_t)msn, cb, data);
        }
    }
    return rc;
}

struct copy_search {
    struct lifecycle_rendition source;
    uint32_t copy, rate_milli; /* 0: none */
    int64_t from_us, end_us;   /* bounds for the starts of the segments */
};

static int find_copy(void *data, const struct lifecycle_rendition *r)
{
    struct copy_search *search = data;
    if (r->id == 0) {
        search->source = *r;
    } else if ((search->source.traits & RENDITION_OPEN_GOP) != 0 &&
               source_copy_is(r, &search->source) && r->frame_rate_milli >= search->rate_milli) {
        search->copy = r->id;
        search->rate_milli = r->frame_rate_milli;
    }
    return 0;
}

/* Segment numbers of two renditions can differ after an encoder was cut off. */
static int is_outside(void *data, const struct lifecycle_segment *s)
{
    const struct copy_search *search = data;
    return !s->complete || s->unrecorded != GAP_NONE || s->start_us < search->from_us ||
           s->start_us >= search->end_us;
}

uint32_t movie_clip_rendition(struct views *views, const struct recording *r,
                              struct recording_span span)
{
    struct copy_search search = {.from_us = span.from.us, .end_us = span.to.us - ROUNDING_US};
    if (lifecycle_renditions(views, r->channel, r->id, find_copy, &search) != 0 ||
        search.copy == 0 ||
        movie_clip_segments(views, r, span, search.copy, is_outside, &search) != 0) {
        return 0;
    }
    return search.copy;
}

unsigned movie_percent(const struct movie *m)
{
    const struct recording_span *all = &m->options.span;
    const int64_t done_us = m->rest.from.position_us - all->from.position_us;
    return (unsigned)(100 * done_us / (all->to.position_us - all->from.position_us + 1));
}

const char *movie_refusal(int status)
{
    return status == WEIR_EVERSION
               ? "the codec changes within this video, which an MP4 file can't hold"
           : status == WEIR_ETOOBIG   ? "this video is too long for one MP4 file"
           : status == WEIR_ENOTFOUND ? "no video is left"
                                      : NULL;
}
