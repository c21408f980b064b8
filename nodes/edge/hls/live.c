#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "config/budget.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/hls/hint.h"
#include "nodes/edge/hls/reload.h"
#include "nodes/edge/hls/reports.h"
#include "nodes/edge/hls/variants.h"
#include "nodes/edge/hls/window.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/forwarding/stopped.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/viewers/steering.h"
#include "nodes/upstream/cache/ffmpeg.h"
#include "views/lifecycle/journal.h"

#define KEPT_NAME_SIZE 96
/* After so many segments of one rendition, players needn't wait for the others. */
#define READY_SEGMENTS 3
/* A rendition missing for so long after a reconnect will not return. */
#define NOT_BEGUN_US 5000000

/* --- Channels --- */

static struct edge_channel *channel_find(struct edge *e, const char *name)
{
    return MAP_GET(&e->channels, name, struct edge_channel, name);
}

static void channel_drop_bodies(struct edge_channel *ch)
{
    for (unsigned k = 0; k < 2; k++) {
        http_body_unref(ch->master[k]);
        ch->master[k] = NULL;
    }
    for (unsigned i = 0; i < LIFECYCLE_RENDITIONS_MAX; i++) {
        for (unsigned k = 0; k < 2; k++) {
            http_body_unref(ch->playlist[i][k]);
            ch->playlist[i][k] = NULL;
        }
    }
}

static void channel_release_all(struct edge_channel *ch);

/* Drops bodies of an older state; after a change of stream, waiters too. */
static void channel_refresh(struct edge_channel *ch, const struct lifecycle_channel *c)
{
    if (ch->first_broadcast != c->first_broadcast) {
        channel_release_all(ch);
        ch->first_broadcast = c->first_broadcast;
        ch->n_slots = 0;
        ch->changed = 0;
        ch->demand = (struct edge_demand){0};
    }
    if (ch->broadcast != c->broadcast.id || ch->version != c->version) {
        channel_drop_bodies(ch);
        ch->broadcast = c->broadcast.id;
        ch->version = c->version;
        edge_demand_note(&ch->demand, c);
    }
}

/* Finds or creates the channel, in its current state. */
static struct edge_channel *channel_get(struct edge *e, const struct lifecycle_channel *c)
{
    struct edge_channel *ch = channel_find(e, c->name);
    if (ch != NULL) {
        channel_refresh(ch, c);
        return ch;
    }
    ch = calloc(1, sizeof(*ch));
    if (ch == NULL) {
        return NULL;
    }
    ch->edge = e;
    memcpy(ch->name, c->name, sizeof(ch->name));
    for (unsigned i = 0; i < LIFECYCLE_RENDITIONS_MAX; i++) {
        list_init(&ch->waiters[i]);
    }
    map_add(&e->channels, &ch->link, map_hash_text(ch->name));
    channel_refresh(ch, c);
    return ch;
}

static bool channel_idle(const struct edge_channel *ch)
{
    bool idle = true;
    for (unsigned i = 0; i < LIFECYCLE_RENDITIONS_MAX; i++) {
        idle = idle && list_empty(&ch->waiters[i]);
    }
    return idle;
}

static void channel_free(struct edge_channel *ch)
{
    env_defer_cancel(&ch->wake);
    map_remove(&ch->edge->channels, &ch->link);
    channel_drop_bodies(ch);
    free(ch);
}

/* The rendition's index in the channel's arrays. A broadcast never has more renditions than there
 * are slots. */
static unsigned slot_of(struct edge_channel *ch, uint32_t id)
{
    unsigned i = 0;
    while (i < ch->n_slots && ch->slot_ids[i] != id) {
        i++;
    }
    assert(i < LIFECYCLE_RENDITIONS_MAX);
    if (i == ch->n_slots) {
        ch->slot_ids[ch->n_slots++] = id;
#ifdef WEIR_FAULTS
        ch->seen_from[i] = UINT64_MAX;
#endif
    }
    return i;
}

/* --- Rendering --- */

bool edge_live_ready(const struct lifecycle_channel *c)
{
    bool all = true, any = false, enough = false;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        bool current = !r->has_paused && lifecycle_rendition_current(c, r);
        any = any || !r->has_paused;
        all = all && (!current || edge_rendition_ready(r));
        enough = enough || (current && edge_complete_segments(r) >= READY_SEGMENTS &&
                            r->next_msn >= c->floor_msn + READY_SEGMENTS);
    }
    return (any && all) || enough;
}

#ifdef WEIR_FAULTS
/* Fault playlist_local: hides segments before the first that this edge has seen, and numbers that
 * one 0. */
static void number_locally(struct edge_channel *ch, const struct lifecycle_rendition *r,
                           struct playlist_media *p)
{
    uint64_t *from = &ch->seen_from[slot_of(ch, r->id)];
    struct playlist_segment *segments = ch->edge->segments;
    unsigned n = p->n_segments, skipped = 0;
    *from = *from == UINT64_MAX && n > 0 ? segments[n - 1].msn : *from;
    while (skipped < n && segments[skipped].msn < *from) {
        skipped++;
    }
    for (unsigned i = skipped; i < n; i++) {
        segments[i].msn -= *from;
    }
    p->segments += skipped;
    p->n_segments -= skipped;
}
#endif

/* Segments from before a division keep their addresses. Neighbours of one broadcast share their
 * prefix, because each new pointer repeats the init segment. */
static void address_earlier(const struct lifecycle_rendition *r, enum edge_form form,
                            struct playlist_segment *window, unsigned n,
                            char prefixes[LIFECYCLE_RING_SEGMENTS][EDGE_FOLDER_SIZE])
{
    struct lifecycle_segment *const *ring = r->segments + (r->n_segments - n);
    for (unsigned i = 0; i < n && ring[i]->earlier_broadcast != 0; i++) {
        if (i > 0 && ring[i]->earlier_broadcast == ring[i - 1]->earlier_broadcast) {
            window[i].prefix = window[i - 1].prefix;
            continue;
        }
        edge_media_folder(prefixes[i], "", ring[i]->earlier_broadcast, r->name, form);
        window[i].prefix = prefixes[i];
    }
}

static int render_playlist(struct edge_channel *ch, const struct lifecycle_channel *c,
                           const struct lifecycle_rendition *r,
                           const struct edge_reporter *requested, bool skip, struct bytes *out)
{
    struct edge *e = ch->edge;
    const enum edge_form form = requested->form;
    struct edge_reports reports;
    edge_reports_list(e, c, requested, &reports);
    char prefix[EDGE_FOLDER_SIZE], earlier[LIFECYCLE_RING_SEGMENTS][EDGE_FOLDER_SIZE];
    edge_media_folder(prefix, "", c->broadcast.id, r->name, form);
    struct playlist_media p = {.kind = PLAYLIST_LIVE,
                               .form = form,
                               .skip = skip,
                               .text = rendition_of(r->name).kind == RENDITION_CAPTIONS,
                               .media_prefix = prefix,
                               .target_duration_ms = r->target_duration_ms,
                               .part_target_ms = r->part_target_ms,
                               .knows_next_init = r->init_object[0] != '\0',
                               .next_init = r->init,
                               .reports = reports.list,
                               .n_reports = reports.n};
    edge_window_list(e, c, r, &p);
    address_earlier(r, form, e->segments, p.n_segments, earlier);
    edge_window_bridge(e, c, r, &p);
    if ((p.text || form != EDGE_FORM_STORED) && r->next_part > 0) {
        p.n_segments--; /* it has no parts */
    }
#ifdef WEIR_FAULTS
    if (fault_on("playlist_local")) {
        number_locally(ch, r, &p);
    }
#endif
    metric_add(e->renders, 1);
    return playlist_render_media(&p, out);
}

/* A reference of the channel's; NULL: `ex` was answered with an error. */
static struct http_body *playlist_body(struct edge_channel *ch, struct http_exchange *ex,
                                       const struct lifecycle_channel *c,
                                       const struct lifecycle_rendition *r, bool skip)
{
    struct http_body **cached = &ch->playlist[slot_of(ch, r->id)][skip ? 1 : 0];
    if (*cached == NULL) {
        struct bytes out;
        bytes_init(&out, EDGE_PLAYLIST_MAX);
        const struct edge_reporter requested = {.name = r->name, .form = EDGE_FORM_STORED};
        int rc = render_playlist(ch, c, r, &requested, skip, &out);
        *cached = edge_rendered(ex, rc, "playlist", &out);
    }
    return *cached;
}

/* The playlist of `r` with the name and the form that `ex` requests. A new reference; NULL: it was
 * answered. */
static struct http_body *derived_body(struct edge_channel *ch, struct http_exchange *ex,
                                      const struct lifecycle_channel *c,
                                      const struct lifecycle_rendition *r, bool skip)
{
    char name[KEPT_NAME_SIZE], state[EDGE_STATE_MAX];
    struct edge_path path;
    struct bytes out;
    (void)edge_path_parse(http_path(ex), &path);
    const struct edge_reporter requested = {
        .name = path.rendition, .form = path.form, .is_split = edge_path_is_split(http_path(ex))};
    (void)snprintf(name, sizeof(name), "live %s %s%s %d %d", c->name, path.rendition,
                   edge_form_suffix(path.form), requested.is_split, skip);
    (void)snprintf(state, sizeof(state), "%" PRIx64 " %" PRIx64, c->broadcast.id, c->version);
    struct http_body *body = edge_kept_find(&ch->edge->kept, name, state);
    if (body != NULL) {
        return body;
    }
    struct lifecycle_rendition named = *r;
    memcpy(named.name, path.rendition, sizeof(named.name));
    bytes_init(&out, EDGE_PLAYLIST_MAX);
    body =
        edge_rendered(ex, render_playlist(ch, c, &named, &requested, skip, &out), "playlist", &out);
    if (body != NULL) {
        edge_kept_add(&ch->edge->kept, name, state, body);
    }
    return body;
}

/* --- Answers --- */

static bool has_budget(const struct edge_channel *ch)
{
    return ch->edge->node->config->media_encode_policy != CONFIG_BUDGET_NO;
}

/* True when the rendition has ended. In a new session it returns soon, or never.
 *
 * Whether a machine can encode a paused one shows only after it was listed and requested. A player
 * may give up at a 404 for its first playlist, so it gets what there is. A blocking reload is no
 * first request, and a budget's refusal lasts, so that player is sent away at once. */
static bool has_ended(const struct edge_channel *ch, const struct lifecycle_channel *c,
                      const struct lifecycle_rendition *r, bool is_blocking_reload)
{
    if (has_budget(ch) && is_blocking_reload && edge_rendition_replaced(c, r)) {
        return true;
    }
    /* After a lost journal, each one ends where its recording did, until it has begun again. */
    const bool follows_loss = c->floor_msn != 0 && lifecycle_highest_msn(c) <= c->floor_msn + 1;
    if (follows_loss || edge_demand_is_resuming(&ch->demand, c, r)) {
        return false;
    }
    return edge_rendition_stale(c, r) || edge_rendition_replaced(c, r) ||
           (!r->is_paused && !lifecycle_rendition_current(c, r) &&
            c->end_us - r->end_us > NOT_BEGUN_US);
}

/* FFmpeg never takes another variant. After a 404 it repeats the request for each packet of the
 * others, and its output waits for the missing stream. So it gets a refused quality's keyframes. */
static bool takes_keyframes(const struct edge_channel *ch, const struct http_exchange *ex,
                            const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    return has_budget(ch) && cache_is_from_ffmpeg(ex) && lifecycle_rendition_current(c, r) &&
           !edge_rendition_stale(c, r);
}

static void send_playlist(struct edge_channel *ch, struct http_exchange *ex,
                          const struct lifecycle_channel *c, const struct lifecycle_rendition *r,
                          const struct edge_waiter *w)
{
    struct http_body *body =
        w->is_derived ? derived_body(ch, ex, c, r, w->skip) : playlist_body(ch, ex, c, r, w->skip);
    if (body == NULL) {
        return;
    }
    uint32_t target_ms = r->target_duration_ms;
    metric_add(ch->edge->playlists, 1);
    if (takes_keyframes(ch, ex, c, r) && has_ended(ch, c, r, !w->is_plain)) {
        cache_keep_for_ffmpeg(ex);
    }
    if (w->is_plain) {
        edge_send_playlist(ex, body, target_ms / 2000);
    } else {
        edge_send_blocking_playlist(ex, body, 6 * target_ms / 1000);
    }
    if (w->is_derived) {
        http_body_unref(body);
    }
}

void edge_live_master(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    const struct lifecycle_channel *c = published_live(e->node, path->channel);
    if (c == NULL) {
        edge_error(ex, 404, "%s is not live\n", path->channel);
        return;
    }
    if (!edge_live_ready(c)) {
        edge_error(ex, 404, "%s is starting: no complete segment yet\n", path->channel);
        return;
    }
    struct edge_options options;
    if (!edge_options_read(e, ex, path, &options) ||
        steering_redirect(e->node, ex, path->channel)) {
        return;
    }
    struct edge_channel *ch = channel_get(e, c);
    if (ch == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "master playlist");
        return;
    }
    struct http_body **body = &ch->master[options.is_tv];
    if (*body == NULL) {
        struct bytes out;
        bytes_init(&out, EDGE_MASTER_BYTES_MAX);
        int rc = edge_render_master(e, c, &options, &out);
        *body = edge_rendered(ex, rc, "master playlist", &out);
    }
    if (*body != NULL) {
        edge_send_playlist(ex, *body, 1);
    }
}

/* --- Blocking --- */

static bool is_due(const struct edge *e, const struct edge_waiter *w,
                   const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    if (w->is_plain &&
        (edge_window_excludes_newcomers(e, c, r) || edge_window_ends_in_cut(e, c, r))) {
        return false;
    }
    if (w->is_plain) {
        return edge_rendition_ready(r) &&
               !edge_demand_holds(&w->hold, c, r, env_now_ns(e->node->env));
    }
    return edge_reload_is_reached(r, w->has_part, w->msn, w->part) &&
           (w->media || edge_rendition_ready(r));
}

static void waiter_free(struct edge_waiter *w)
{
    w->edge->n_waiters--;
    list_remove(&w->link);
    free(w);
}

static void waiter_aborted(void *data, struct http_exchange *ex)
{
    (void)ex;
    waiter_free(data);
}

static void send_part(struct edge *e, const struct lifecycle_channel *c,
                      const struct lifecycle_rendition *r, const struct edge_waiter *w)
{
    const struct lifecycle_segment *s = edge_ring_segment(r, w->msn);
    if (s == NULL || w->part >= s->n_parts) {
        hint_withdraw(w->ex);
        return;
    }
    uint64_t broadcast = s->earlier_broadcast != 0 ? s->earlier_broadcast : c->broadcast.id;
    if (broadcast == w->broadcast) {
        edge_media_send_part(e, w->ex, s, w->part);
    } else if (edge_vod_shares_right(e, c->name, w->broadcast, broadcast)) {
        edge_media_send_part_briefly(e, w->ex, s, w->part);
    } else {
        edge_error(w->ex, 404, "this part belongs to the next broadcast\n");
    }
}

/* Answers with the current state. */
static void waiter_answer(struct edge_waiter *w, struct edge_channel *ch,
                          const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    struct edge_waiter copy = *w;
    waiter_free(w);
    http_on_abort(copy.ex, NULL, NULL);
    if (!copy.media) {
        send_playlist(ch, copy.ex, c, r, &copy);
        return;
    }
    send_part(ch->edge, c, r, &copy);
}

static void wait_for(struct edge_channel *ch, struct http_exchange *ex,
                     const struct lifecycle_rendition *r, const struct edge_waiter *what)
{
    struct edge *e = ch->edge;
    struct edge_waiter *w = e->n_waiters < EDGE_WAITERS_MAX ? malloc(sizeof(*w)) : NULL;
    if (w == NULL) {
        edge_error(ex, 503, "too many waiting requests\n");
        return;
    }
    *w = *what;
    w->edge = e;
    w->ex = ex;
    w->deadline_ns =
        env_now_ns(e->node->env) + (uint64_t)EDGE_BLOCK_TARGETS * r->target_duration_ms * 1000000u;
    e->n_waiters++;
    metric_add(e->blocked, 1);
    list_push_back(&ch->waiters[slot_of(ch, r->id)], &w->link);
    http_on_abort(ex, waiter_aborted, w);
}

static bool is_derived(const struct http_exchange *ex, const struct edge_path *path)
{
    return path->form != EDGE_FORM_STORED || rendition_language(path->rendition) != NULL ||
           edge_path_is_split(http_path(ex));
}

static void answer_or_wait(struct edge_channel *ch, struct http_exchange *ex,
                           const struct lifecycle_channel *c, const struct lifecycle_rendition *r,
                           const struct edge_reload *want, const struct edge_path *path)
{
    const uint64_t now_ns = env_now_ns(ch->edge->node->env);
    const struct edge_waiter w = {.hold = edge_demand_hold_of(&ch->demand, c, r, now_ns),
                                  .msn = want->msn,
                                  .part = want->part,
                                  .has_part = want->has_part,
                                  .skip = want->skip,
                                  .is_plain = !want->has_msn,
                                  .is_derived = is_derived(ex, path),
                                  .is_demand = edge_is_demand(ch->edge, ex, path)};
    const char *wrong = want->has_msn ? edge_reload_refusal(c, r, want) : NULL;
    if (wrong != NULL) {
        edge_error(ex, 400, "%s\n", wrong);
    } else if (is_due(ch->edge, &w, c, r)) {
        send_playlist(ch, ex, c, r, &w);
    } else {
        wait_for(ch, ex, r, &w);
    }
}

/* With a 404 players switch to another rendition; an ended playlist would end the stream for
 * them. */
static void refuse_ended(struct http_exchange *ex, const struct lifecycle_rendition *r)
{
    edge_error(ex, 404, "rendition %s has ended; choose another one\n", r->name);
}

void edge_live_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct edge_reload want;
    const char *wrong = edge_reload_parse(http_query(ex, "_HLS_msn"), http_query(ex, "_HLS_part"),
                                          http_query(ex, "_HLS_skip"), &want);
    if (wrong != NULL) {
        edge_error(ex, 400, "%s\n", wrong);
        return;
    }
    const struct lifecycle_channel *c = published_live(e->node, path->channel);
    if (c == NULL) {
        if (!edge_vod_last_window(e, ex, path)) {
            edge_error(ex, 404, "%s is not live\n", path->channel);
        }
        return;
    }
    const struct lifecycle_rendition *r = edge_live_rendition(e, c, path);
    if (r == NULL) {
        edge_error(ex, 404, "%s has no rendition %s\n", path->channel, path->rendition);
        return;
    }
    struct edge_channel *ch = channel_get(e, c);
    if (ch == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "playlist");
        return;
    }
    if (edge_is_demand(e, ex, path)) {
        edge_demand_rendition(&ch->demand, e->node, c, r);
    }
    /* After skipped numbers it has viewers, whose players may give up at a 404. */
    if (!r->has_paused && c->floor_msn == 0 && !edge_rendition_ready(r)) {
        edge_error(ex, 404, "%s is starting: no complete segment yet\n", path->channel);
    } else if (has_ended(ch, c, r, want.has_msn) && !takes_keyframes(ch, ex, c, r)) {
        refuse_ended(ex, r);
    } else {
        answer_or_wait(ch, ex, c, r, &want, path);
    }
}

void edge_live_see_thumbnail(struct edge *e, const struct lifecycle_channel *c)
{
    struct edge_channel *ch = channel_get(e, c);
    if (ch != NULL) {
        edge_demand_thumbnail(&ch->demand, e->node, c);
    }
}

void edge_live_see_rewound(struct edge *e, const struct http_exchange *ex,
                           const struct edge_path *path)
{
    const struct lifecycle_channel *c = published_live(e->node, path->channel);
    if (c == NULL || c->broadcast.id != path->broadcast || !edge_is_demand(e, ex, path)) {
        return;
    }
    const struct lifecycle_rendition *r = lifecycle_rendition_find(c, path->rendition);
    struct edge_channel *ch = r != NULL ? channel_get(e, c) : NULL;
    if (ch != NULL) {
        edge_demand_rendition(&ch->demand, e->node, c, r);
    }
}

/* True for the part that the playlists hint at: the next one of the rendition. */
static bool hinted(const struct lifecycle_rendition *r, const struct edge_path *path)
{
    return path->msn == r->next_msn && path->part == r->next_part;
}

void edge_live_part(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    const struct lifecycle_channel *c = published_live(e->node, path->channel);
    const struct lifecycle_rendition *r =
        c != NULL ? lifecycle_rendition_find(c, path->rendition) : NULL;
    bool is_next = r != NULL && c->broadcast.id == path->broadcast && hinted(r, path);
    if (r == NULL || (!is_next && !hint_precedes_division(e, c, r, path))) {
        if (hint_precedes_end(e, path)) {
            hint_withdraw(ex);
        } else {
            edge_error(ex, 404, "no such part\n");
        }
        return;
    }
    const struct edge_waiter w = {.ex = ex,
                                  .broadcast = path->broadcast,
                                  .msn = path->msn,
                                  .part = path->part,
                                  .has_part = true,
                                  .media = true};
    if (!hinted(r, path)) {
        send_part(e, c, r, &w);
        return;
    }
    struct edge_channel *ch = channel_get(e, c);
    if (ch == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "part");
        return;
    }
    wait_for(ch, ex, r, &w);
}

/* --- Releasing waiters --- */

static void channel_wake_rendition(struct edge_channel *ch, const struct lifecycle_channel *c,
                                   const struct lifecycle_rendition *r)
{
    LIST_FOREACH_SAFE(it, next, &ch->waiters[slot_of(ch, r->id)])
    {
        struct edge_waiter *w = list_entry(it, struct edge_waiter, link);
        if (is_due(ch->edge, w, c, r)) {
            waiter_answer(w, ch, c, r);
        }
    }
}

/* Waiters of an ended rendition are answered at once, so that they switch sooner. */
static void channel_release_stale(struct edge_channel *ch, const struct lifecycle_channel *c,
                                  const struct lifecycle_rendition *r)
{
    struct list *waiters = &ch->waiters[slot_of(ch, r->id)];
    if (list_empty(waiters) || !has_ended(ch, c, r, false)) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, waiters)
    {
        struct edge_waiter *w = list_entry(it, struct edge_waiter, link);
        struct http_exchange *ex = w->ex;
        if (!takes_keyframes(ch, ex, c, r)) {
            waiter_free(w);
            http_on_abort(ex, NULL, NULL);
            refuse_ended(ex, r);
        }
    }
}

/* The broadcast has ended: playlist requests get its last window. */
static void channel_release_all(struct edge_channel *ch)
{
    for (unsigned i = 0; i < LIFECYCLE_RENDITIONS_MAX; i++) {
        while (!list_empty(&ch->waiters[i])) {
            struct edge_waiter *w = list_entry(ch->waiters[i].next, struct edge_waiter, link);
            struct http_exchange *ex = w->ex;
            bool media = w->media;
            waiter_free(w);
            http_on_abort(ex, NULL, NULL);
            struct edge_path path;
            const bool has_path = edge_path_parse(http_path(ex), &path);
            if (has_path && media) {
                edge_media_part(ch->edge, ex, &path); /* it may have come with the end */
            } else if (!has_path || !edge_vod_last_window(ch->edge, ex, &path)) {
                edge_error(ex, 404, "the broadcast has ended\n");
            }
        }
    }
}

/* A former home would answer them with newer playlists than its next requests get. */
static void channel_forward_all(struct edge_channel *ch)
{
    for (unsigned i = 0; i < LIFECYCLE_RENDITIONS_MAX; i++) {
        while (!list_empty(&ch->waiters[i])) {
            struct edge_waiter *w = list_entry(ch->waiters[i].next, struct edge_waiter, link);
            struct http_exchange *ex = w->ex;
            waiter_free(w);
            (void)home_forward_channel(ch->edge->node, ex, ch->name);
        }
    }
}

/* Requests for parts don't count: caches fetch those for anybody. */
static bool has_demand(const struct list *waiters)
{
    LIST_FOREACH(it, waiters)
    {
        if (list_entry(it, struct edge_waiter, link)->is_demand) {
            return true;
        }
    }
    return false;
}

static void channel_wake(struct env_defer *defer)
{
    struct edge_channel *ch = defer->data;
    if (!node_serves_channel(ch->edge->node, ch->name)) {
        channel_forward_all(ch);
    }
    const struct lifecycle_channel *c = published_live(ch->edge->node, ch->name);
    if (c == NULL) {
        channel_release_all(ch);
        channel_drop_bodies(ch);
        return;
    }
    uint32_t changed = ch->changed;
    ch->changed = 0;
    channel_refresh(ch, c);
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        unsigned slot = slot_of(ch, r->id);
        if ((changed >> slot & 1) != 0) {
            channel_wake_rendition(ch, c, r);
        }
        channel_release_stale(ch, c, r);
        if (r->is_paused && has_demand(&ch->waiters[slot])) {
            edge_demand_rendition(&ch->demand, ch->edge->node, c, r);
        }
    }
}

void edge_live_event(struct edge *e, const struct lifecycle_outcome *outcome)
{
    struct edge_channel *ch = channel_find(e, outcome->channel);
    if (ch == NULL) {
        return;
    }
    if (!outcome->has_rendition || outcome->removed || outcome->broadcast != ch->broadcast) {
        ch->changed = UINT32_MAX; /* a claim closes the open segments of all */
    } else {
        /* It adds no slot, because the fold may still refuse a journal's entry. */
        for (unsigned i = 0; i < ch->n_slots; i++) {
            ch->changed |= (uint32_t)(ch->slot_ids[i] == outcome->rendition) << i;
        }
    }
    /* Once per loop iteration, however many records arrive. */
    ch->wake.data = ch;
    env_defer(e->node->env, &ch->wake, channel_wake);
}

void edge_live_skipped(struct edge *e)
{
    MAP_FOREACH(it, &e->channels)
    {
        const struct edge_channel *ch = container_of(it, struct edge_channel, link);
        edge_live_event(e, &(struct lifecycle_outcome){.channel = ch->name});
    }
}

/* No video has followed a cut in time, so the request gets the playlist with its gaps. False: it
 * has waited for something else. */
static bool answer_despite_cut(struct edge_channel *ch, unsigned slot, struct edge_waiter *w)
{
    const struct edge *e = ch->edge;
    const struct lifecycle_channel *c = w->is_plain ? published_live(e->node, ch->name) : NULL;
    if (c == NULL || c->first_broadcast != ch->first_broadcast) {
        return false;
    }
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, ch->slot_ids[slot]);
    if (r == NULL || !edge_window_ends_in_cut(e, c, r) || edge_window_excludes_newcomers(e, c, r)) {
        return false;
    }
    channel_refresh(ch, c);
    waiter_answer(w, ch, c, r);
    return true;
}

static void channel_expire(struct edge_channel *ch, uint64_t now_ns)
{
    const struct node *node = ch->edge->node;
    const struct view_stop *stop = views_stop_of_key(node->views, VIEW_LIFECYCLE, ch->name);
    for (unsigned i = 0; i < LIFECYCLE_RENDITIONS_MAX; i++) {
        while (!list_empty(&ch->waiters[i])) {
            struct edge_waiter *w = list_entry(ch->waiters[i].next, struct edge_waiter, link);
            if (w->deadline_ns > now_ns && stop == NULL) {
                break; /* all waiters of a rendition have the same timeout */
            }
            if (stop == NULL && !node->is_stopping && answer_despite_cut(ch, i, w)) {
                continue;
            }
            struct http_exchange *ex = w->ex;
            waiter_free(w);
            http_on_abort(ex, NULL, NULL);
            if (stop != NULL) {
                stopped_refuse(node, ex, stop);
                continue;
            }
            if (node->is_stopping) {
                http_respond_stopping(ex);
                continue;
            }
            metric_add(ch->edge->timeouts, 1);
            edge_error(ex, 503, "no new part within %d target durations\n", EDGE_BLOCK_TARGETS);
        }
    }
}

void edge_live_tick(struct edge *e)
{
    uint64_t now_ns = env_now_ns(e->node->env);
    MAP_FOREACH(it, &e->channels)
    {
        struct edge_channel *ch = container_of(it, struct edge_channel, link);
        channel_expire(ch, now_ns);
        if (channel_idle(ch) && !ch->wake.scheduled &&
            lifecycle_live(e->node->views, ch->name) == NULL) {
            channel_free(ch);
        }
    }
}

void edge_live_close(struct edge *e)
{
    MAP_FOREACH(it, &e->channels)
    {
        struct edge_channel *ch = container_of(it, struct edge_channel, link);
        channel_expire(ch, UINT64_MAX);
        channel_free(ch);
    }
}
