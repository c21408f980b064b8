/* Media playlists of whole broadcasts. Twelve hours have 21,600 segments, and a playlist of 1.3 MB.
 * Its lines are rendered once, in pieces, one piece per loop iteration, while the requests wait. An
 * update of a running broadcast costs as much as its new segments, and players that have the
 * playlist fetch only its end (a delta update). The newest few are kept, for all viewers. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/memory.h"
#include "media/codec/codec.h"
#include "media/package/rendition.h"
#include "media/worker/demand.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/hls/seams.h"
#include "views/ladder/ladder.h"

#define KEPT_MAX       128
#define KEPT_BYTES_MAX (64u << 20)
#define SEGMENTS_MAX   400000 /* nine days of 2 s each */
#define PIECE_SEGMENTS 128    /* about a millisecond */
#define WAITERS_MAX    10000
#define URI_BYTES      96
/* With those that the source gets while the first part is on its way. */
#define RESUMABLE_SEGMENTS (DEMAND_PAST_SEGMENTS + 2)

/* The lines of PIECE_SEGMENTS segments, plain and compressed. */
struct piece {
    uint8_t *text;
    struct http_gzip_piece gzip;
};

struct timeline {
    struct lru_entry cached;
    struct list work; /* in struct edge_timelines, while segments are missing */
    char channel[NAME_LEN_MAX + 1];
    char name[LIFECYCLE_NAME_MAX + 1];
    uint64_t broadcast;
    uint32_t rendition;
    struct playlist_media media;
    char prefix[EDGE_FOLDER_SIZE], source_prefix[EDGE_FOLDER_SIZE];
    struct seams seams;
    uint64_t next_msn; /* the source's; a lower rendition has its position in `aligned` */
    struct edge_aligned aligned;
    struct playlist_segment *segments; /* NULL once it has ended and is rendered */
    unsigned n_segments, cap;
    struct piece *pieces;
    unsigned n_pieces;
    uint64_t state; /* state that the bodies were rendered from */
    struct http_body *full, *delta;
    uint64_t took_ns; /* duration of the last step */
    unsigned busy;    /* in use: an answer may bring the next request of its connection */
    struct list waiters;
};

struct waiter {
    struct list link;
    struct edge *edge;
    struct http_exchange *ex;
    bool skip;
};

struct edge_timelines {
    struct edge *edge;
    struct lru kept;
    struct list work;
    unsigned n_waiters;
    struct env_timer timer;
};

/* --- Memory --- */

static void bodies_drop(struct timeline *t)
{
    http_body_unref(t->full);
    http_body_unref(t->delta);
    t->full = NULL;
    t->delta = NULL;
}

static void text_drop(struct timeline *t)
{
    for (unsigned i = 0; i < t->n_pieces; i++) {
        free(t->pieces[i].text);
        free(t->pieces[i].gzip.data);
    }
    free(t->pieces);
    t->pieces = NULL;
    t->n_pieces = 0;
}

static void pieces_drop(struct timeline *t)
{
    text_drop(t);
    free(t->segments);
    t->segments = NULL;
    t->cap = 0;
}

static void timeline_free(struct lru *lru, void *element)
{
    struct timeline *t = element;
    (void)lru;
    list_remove(&t->work);
    bodies_drop(t);
    pieces_drop(t);
    free(t);
}

static bool is_in_use(const void *element)
{
    const struct timeline *t = element;
    return t->busy > 0 || !list_empty(&t->waiters);
}

LRU_KIND(timelines, "dvr_playlists", .release = timeline_free, .is_pinned = is_in_use);

static size_t body_bytes(const struct http_body *b)
{
    return b == NULL ? 0 : b->len + (b->gzip != NULL ? b->gzip->len : 0);
}

/* Ends a use: recounts the memory, and frees the oldest unused timelines over the limits. */
static void timeline_release(struct edge_timelines *all, struct timeline *t)
{
    size_t bytes = sizeof(*t) + t->cap * sizeof(*t->segments) + body_bytes(t->full);
    for (unsigned i = 0; i < t->n_pieces; i++) {
        bytes += t->pieces[i].gzip.n + t->pieces[i].gzip.len;
    }
    t->busy--;
    lru_resize(&all->kept, &t->cached, bytes);
    lru_trim(&all->kept, NULL);
}

/* --- Stored segments as playlist entries --- */

struct collected {
    struct timeline *t;
    unsigned left;
    int rc;
};

static bool is_unrecorded(const struct playlist_segment *s)
{
    return s->gap && s->removed;
}

/* FFmpeg stops if it can't load the init segment of a gap, and a full disk may have refused that
 * too. So unrecorded video has that of the segment before it, or else of the first recorded one. */
static void lend_init(struct timeline *t, struct playlist_segment *added)
{
    if (added > t->segments && is_unrecorded(added)) {
        added->init = added[-1].init;
        added->prefix = added[-1].prefix;
        return;
    }
    for (const struct playlist_segment *s = added; s > t->segments; s--) {
        if (!is_unrecorded(s - 1)) {
            return;
        }
    }
    for (struct playlist_segment *s = t->segments; s < added; s++) {
        s->init = added->init;
        s->prefix = added->prefix;
    }
    text_drop(t);
}

static int segment_add(struct timeline *t, const struct playlist_segment *s)
{
    if (t->n_segments == t->cap) {
        unsigned cap = t->cap == 0 ? PIECE_SEGMENTS : 2 * t->cap;
        struct playlist_segment *grown =
            cap > 2 * SEGMENTS_MAX ? NULL : realloc(t->segments, cap * sizeof(*grown));
        if (grown == NULL) {
            return cap > 2 * SEGMENTS_MAX ? WEIR_ETOOBIG : WEIR_ENOMEM;
        }
        t->segments = grown;
        t->cap = cap;
    }
    /* The numbers of a playlist are consecutive, also where those of the broadcast jump. */
    struct playlist_segment *added = &t->segments[t->n_segments];
    *added = *s;
    added->msn = t->segments[0].msn + t->n_segments++;
    added->ahead += (int64_t)(s->msn - added->msn);
    lend_init(t, added);
    return 0;
}

static int collect(void *data, const struct lifecycle_segment *s)
{
    struct collected *c = data;
    if (!s->complete || c->left == 0) {
        return 1;
    }
    struct playlist_segment listed = edge_recorded_segment(s);
    const struct seam_source source = seam_source_of(s);
    const int is_listed = seams_next(&c->t->seams, &source, &listed);
    c->rc = is_listed == 1 ? segment_add(c->t, &listed) : is_listed;
    c->t->next_msn = s->msn + 1;
    c->left--;
    return c->rc != 0;
}

static int piece_add(struct timeline *t)
{
    struct bytes out;
    struct piece *pieces = realloc(t->pieces, (t->n_pieces + 1) * sizeof(*pieces));
    if (pieces == NULL) {
        return WEIR_ENOMEM;
    }
    t->pieces = pieces;
    struct piece *p = &pieces[t->n_pieces];
    bytes_init(&out, EDGE_PLAYLIST_MAX);
    int rc = playlist_render_segments(&t->media, t->n_pieces * PIECE_SEGMENTS,
                                      (t->n_pieces + 1) * PIECE_SEGMENTS, &out);
    rc = rc == 0 ? http_gzip_piece(out.data, out.len, &p->gzip) : rc;
    if (rc != 0) {
        bytes_close(&out);
        return rc;
    }
    p->text = out.data;
    t->n_pieces++;
    return 0;
}

/* 1: there may be more; 0: that was the end. */
static int collect_source(struct edge *e, struct timeline *t)
{
    struct collected c = {.t = t, .left = PIECE_SEGMENTS};
    int rc = lifecycle_segments_from(e->node->views, t->channel, t->broadcast, t->rendition,
                                     t->next_msn, collect, &c);
    rc = rc < 0 ? rc : c.rc;
    return rc != 0 ? rc : c.left == 0;
}

/* A paused rendition may still resume with the last segments. Listed ones must never change. */
static uint64_t final_msn(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    if (r == NULL || edge_rendition_stale(c, r)) {
        return UINT64_MAX;
    }
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    if (!r->is_paused || source == NULL || source->next_msn < RESUMABLE_SEGMENTS) {
        return 0;
    }
    return source->next_msn - RESUMABLE_SEGMENTS;
}

static int collect_lower(struct edge *e, struct timeline *t)
{
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, t->channel);
    bool live = c != NULL && c->broadcast.id == t->broadcast;
    const struct lifecycle_rendition *r = live ? lifecycle_rendition_find(c, t->name) : NULL;
    struct playlist_segment found[EDGE_ALIGNED_MAX];
    unsigned n = 0;
    t->aligned.final_msn = final_msn(c, r);
    int rc = edge_aligned_next(&t->aligned, found, &n);
    for (unsigned i = 0; rc >= 0 && i < n; i++) {
        int added = segment_add(t, &found[i]);
        rc = added < 0 ? added : rc;
    }
    return rc;
}

/* Adds the next segments, a piece at most. 1: there may be more; 0: that was the end. */
static int timeline_step(struct edge *e, struct timeline *t)
{
    int more = t->rendition == 0 ? collect_source(e, t) : collect_lower(e, t);
    int rc = more < 0 ? more : 0;
    t->media.segments = t->segments;
    t->media.n_segments = t->n_segments;
    while (rc == 0 && t->n_segments >= (t->n_pieces + 1) * PIECE_SEGMENTS) {
        rc = piece_add(t);
    }
    return rc != 0 ? rc : more;
}

/* `codecs` are the newest ones. Other codecs have a copy while they last, so what a copy lacks is
 * in the common one. */
static int has_common_source(void *data, const struct lifecycle_rendition *r)
{
    (void)data;
    return r->id == 0 && (codec_is_common(r->codecs) || (r->traits & RENDITION_COMMON) != 0);
}

bool edge_source_fits(const struct edge *e, const struct edge_path *path,
                      const struct lifecycle_rendition *r)
{
    return rendition_has_video(r->name) && !ladder_is_added(r->name) &&
           lifecycle_renditions(e->node->views, path->channel, path->broadcast, has_common_source,
                                NULL) == 1;
}

/* --- Rendering --- */

/* Size of the pieces, with space for the newest segments. */
static size_t text_bytes(const struct timeline *t)
{
    size_t n = PIECE_SEGMENTS * URI_BYTES;
    for (unsigned i = 0; i < t->n_pieces; i++) {
        n += t->pieces[i].gzip.n;
    }
    return n;
}

/* Head, pieces, and the newest segments; compressed in the same pieces. */
static int render_full(struct timeline *t)
{
    struct bytes out, tail;
    struct http_gzip_piece *gzip = calloc(t->n_pieces + 2, sizeof(*gzip));
    bytes_init(&out, EDGE_PLAYLIST_MAX);
    bytes_init(&tail, EDGE_PLAYLIST_MAX);
    int rc = gzip == NULL ? WEIR_ENOMEM : playlist_render_head(&t->media, &out);
    rc = rc == 0 ? http_gzip_piece(out.data, out.len, &gzip[0]) : rc;
    (void)bytes_reserve(&out, text_bytes(t)); /* in one step, instead of growing by copying */
    for (unsigned i = 0; rc == 0 && i < t->n_pieces; i++) {
        gzip[i + 1] = t->pieces[i].gzip;
        bytes_put(&out, t->pieces[i].text, t->pieces[i].gzip.n);
    }
    if (rc == 0) {
        rc =
            playlist_render_segments(&t->media, t->n_pieces * PIECE_SEGMENTS, t->n_segments, &tail);
        bytes_printf(&tail, "%s", t->media.ended ? "#EXT-X-ENDLIST\n" : "");
    }
    if (rc == 0) {
        bytes_put(&out, tail.data, tail.len);
        rc = bytes_error(&tail) != 0 ? bytes_error(&tail) : bytes_error(&out);
    }
    rc = rc == 0 ? http_gzip_piece(tail.data, tail.len, &gzip[t->n_pieces + 1]) : rc;
    if (rc == 0) {
        t->full = http_body_new(out.data, out.len); /* owns the memory, also on failure */
        rc = t->full == NULL ? WEIR_ENOMEM : 0;
    } else {
        bytes_close(&out);
    }
    if (rc == 0) {
        http_body_set_gzip(t->full, http_gzip_join(gzip, t->n_pieces + 2));
    }
    if (gzip != NULL) {
        free(gzip[0].data);
        free(gzip[t->n_pieces + 1].data);
    }
    free(gzip);
    bytes_close(&tail);
    return rc;
}

static int render_delta(struct timeline *t)
{
    struct bytes out;
    struct playlist_media media = t->media;
    media.skip = true;
    bytes_init(&out, EDGE_PLAYLIST_MAX);
    int rc = playlist_render_media(&media, &out);
    if (rc != 0) {
        bytes_close(&out);
        return rc;
    }
    t->delta = http_body_new(out.data, out.len);
    if (t->delta == NULL) {
        return WEIR_ENOMEM;
    }
    (void)http_body_gzip(t->delta, true); /* it is small, but requested every two seconds */
    return 0;
}

/* Answers with all current segments. */
static void timeline_answer(struct edge *e, struct timeline *t, struct http_exchange *ex, bool skip)
{
    struct playlist_media requested = t->media;
    requested.skip = skip;
    bool delta = t->segments != NULL && playlist_skipped(&requested) > 0;
    struct http_body **body = delta ? &t->delta : &t->full;
    int rc = 0;
    if (t->n_segments == 0) {
        edge_error(ex, 404, "the broadcast has no complete segment\n");
        return;
    }
    if (*body == NULL) {
        rc = delta ? render_delta(t) : render_full(t);
    }
    if (rc != 0) {
        edge_fail(ex, rc, "playlist");
        return;
    }
    metric_add(e->playlists, 1);
    edge_send_playlist(ex, *body, EDGE_VOD_AGE_S);
    if (t->media.ended) {
        pieces_drop(t); /* it is final */
    }
}

/* --- Requests --- */

/* While it runs, the number of complete segments; else one that they never reach. */
static uint64_t state_now(struct edge *e, const char *channel, uint64_t broadcast, const char *name)
{
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, channel);
    if (c == NULL || c->broadcast.id != broadcast) {
        return UINT64_MAX;
    }
    const struct lifecycle_rendition *r = lifecycle_rendition_find(c, name);
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    if (rendition_language(name) != NULL) {
        r = source;
    }
    return r == NULL ? 0 : r->next_msn + (source != NULL && source != r ? source->next_msn : 0);
}

static void timeline_reset(struct timeline *t)
{
    bodies_drop(t);
    pieces_drop(t);
    t->n_segments = 0;
    t->next_msn = t->aligned.source_msn = t->aligned.own_msn = 0;
    t->seams.at = (struct seam_position){0};
}

/* Runs one step. True: all current segments are in. After a failure the next request retries. */
static bool timeline_advance(struct edge *e, struct timeline *t, int *ret_rc)
{
    uint64_t state = state_now(e, t->channel, t->broadcast, t->name);
    if (t->state == state && (t->full != NULL || t->delta != NULL)) {
        *ret_rc = 0;
        return true;
    }
    int rc = timeline_step(e, t);
    *ret_rc = rc < 0 ? rc : 0;
    if (rc < 0) {
        timeline_reset(t); /* it may have passed a segment that it does not list */
    }
    if (rc != 0) {
        return false;
    }
    bodies_drop(t);
    t->state = state;
    t->media.ended = state == UINT64_MAX;
    t->media.kind = t->media.ended ? PLAYLIST_VOD : PLAYLIST_EVENT;
    return true;
}

static void waiter_free(struct waiter *w)
{
    w->edge->timelines->n_waiters--;
    list_remove(&w->link);
    free(w);
}

static void waiter_aborted(void *data, struct http_exchange *ex)
{
    (void)ex;
    waiter_free(data);
}

/* rc < 0: the playlist failed. */
static void answer_waiters(struct edge *e, struct timeline *t, int rc)
{
    while (!list_empty(&t->waiters)) {
        struct waiter *w = list_entry(t->waiters.next, struct waiter, link);
        struct http_exchange *ex = w->ex;
        bool skip = w->skip;
        waiter_free(w);
        http_on_abort(ex, NULL, NULL);
        if (rc < 0) {
            edge_fail(ex, rc, "playlist");
        } else {
            timeline_answer(e, t, ex, skip);
        }
    }
}

/* Runs a step for the timeline that has waited longest. */
static void on_work(struct env_timer *timer)
{
    struct edge_timelines *all = timer->data;
    struct list *it = list_pop(&all->work);
    if (it == NULL) {
        return;
    }
    struct timeline *t = list_entry(it, struct timeline, work);
    int rc = 0;
    uint64_t begin_ns = env_now_ns(all->edge->node->env);
    t->busy++;
    if (!list_empty(&t->waiters)) {
        http_charge(list_entry(t->waiters.next, struct waiter, link)->ex, t->took_ns);
    }
    bool whole = timeline_advance(all->edge, t, &rc);
    t->took_ns = env_now_ns(all->edge->node->env) - begin_ns;
    if (whole || rc < 0) {
        answer_waiters(all->edge, t, rc);
    } else if (!list_empty(&t->waiters)) {
        list_push_back(&all->work, &t->work);
    }
    timeline_release(all, t);
    if (!list_empty(&all->work)) {
        env_timer_start(timer, 0, on_work);
    }
}

static void timeline_wait(struct edge *e, struct timeline *t, struct http_exchange *ex, bool skip)
{
    struct edge_timelines *all = e->timelines;
    if (!http_within_budget(ex)) {
        return;
    }
    struct waiter *w = all->n_waiters < WAITERS_MAX ? malloc(sizeof(*w)) : NULL;
    if (w == NULL) {
        edge_error(ex, 503, "too many waiting requests\n");
        return;
    }
    *w = (struct waiter){.edge = e, .ex = ex, .skip = skip};
    all->n_waiters++;
    list_push_back(&t->waiters, &w->link);
    http_on_abort(ex, waiter_aborted, w);
    if (list_empty(&t->work)) {
        list_push_back(&all->work, &t->work);
        env_timer_start(&all->timer, 0, on_work);
    }
}

/* Finds or creates the timeline, and marks it as the newest. */
static struct timeline *timeline_get(struct edge_timelines *all, const struct edge_path *path,
                                     const struct lifecycle_rendition *r,
                                     const struct omission *omission)
{
    LIST_FOREACH(it, &all->kept.by_use)
    {
        struct timeline *t = list_entry(it, struct timeline, cached.use);
        if (t->broadcast == path->broadcast && strcmp(t->name, r->name) == 0 &&
            strcmp(t->channel, path->channel) == 0 && t->media.form == path->form &&
            omission_equal(&t->seams.omission, omission)) {
            lru_touch(&all->kept, &t->cached);
            if (t->segments != NULL && t->media.target_duration_ms != r->target_duration_ms) {
                t->media.target_duration_ms = r->target_duration_ms;
                bodies_drop(t);
            }
            return t;
        }
    }
    struct timeline *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return NULL;
    }
    t->broadcast = path->broadcast;
    t->rendition = r->id;
    memcpy(t->channel, path->channel, sizeof(t->channel));
    memcpy(t->name, r->name, sizeof(t->name));
    const char *up = omission->kind == OMIT_NONE ? "../../" : "../../../";
    edge_media_folder(t->prefix, up, path->broadcast, r->name, path->form);
    edge_media_folder(t->source_prefix, up, path->broadcast, "source", path->form);
    t->seams = (struct seams){.views = all->edge->node->views,
                              .channel = t->channel,
                              .broadcast = t->broadcast,
                              .rendition = t->rendition,
                              .omission = *omission};
    t->aligned = (struct edge_aligned){
        .views = all->edge->node->views,
        .channel = t->channel,
        .broadcast = t->broadcast,
        .rendition = t->rendition,
        .seams = &t->seams,
        .source_prefix = edge_source_fits(all->edge, path, r) ? t->source_prefix : NULL};
    t->media = (struct playlist_media){.kind = PLAYLIST_EVENT,
                                       .text = rendition_of(r->name).kind == RENDITION_CAPTIONS,
                                       .form = path->form,
                                       .media_prefix = t->prefix,
                                       .target_duration_ms = r->target_duration_ms,
                                       .part_target_ms = r->part_target_ms};
    list_init(&t->waiters);
    list_init(&t->work);
    lru_insert(&all->kept, &t->cached, NULL, 0);
    return t;
}

void edge_timeline_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                            const struct lifecycle_rendition *r)
{
    struct edge_reload want = {0};
    struct omission omission;
    edge_path_omission(http_path(ex), &omission);
    (void)edge_reload_parse(NULL, NULL, http_query(ex, "_HLS_skip"), &want);
    struct timeline *t = timeline_get(e->timelines, path, r, &omission);
    int rc = 0;
    if (t == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "playlist");
        return;
    }
    t->busy++;
    if (list_empty(&t->waiters) && timeline_advance(e, t, &rc)) {
        timeline_answer(e, t, ex, want.skip);
    } else if (rc < 0) {
        edge_fail(ex, rc, "playlist");
    } else {
        timeline_wait(e, t, ex, want.skip);
    }
    timeline_release(e->timelines, t);
}

void edge_timelines_forget(struct edge_timelines *all, uint64_t broadcast)
{
    LIST_FOREACH(it, &all->kept.by_use)
    {
        struct timeline *t = list_entry(it, struct timeline, cached.use);
        if (broadcast == 0 || t->broadcast == broadcast) {
            timeline_reset(t);
        }
    }
}

/* --- Start and stop --- */

int edge_timelines_new(struct edge *e, struct edge_timelines **ret)
{
    struct edge_timelines *all = calloc(1, sizeof(*all));
    int rc = all == NULL ? WEIR_ENOMEM : env_timer_init(e->node->env, &all->timer);
    if (rc != 0) {
        free(all);
        return rc;
    }
    all->edge = e;
    all->timer.data = all;
    lru_init(&all->kept, &timelines, KEPT_MAX, memory_fit(KEPT_BYTES_MAX));
    list_init(&all->work);
    *ret = all;
    return 0;
}

void edge_timelines_free(struct edge_timelines *all)
{
    while (all != NULL && all->kept.n > 0) {
        struct timeline *t = list_entry(all->kept.by_use.next, struct timeline, cached.use);
        answer_waiters(all->edge, t, WEIR_ECLOSED);
        lru_drop(&all->kept, &t->cached);
    }
    if (all != NULL) {
        env_timer_close(&all->timer);
    }
    free(all);
}
