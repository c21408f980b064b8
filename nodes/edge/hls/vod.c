/* Master playlists of whole broadcasts, and the last window of an ended one for its live URLs. They
 * are kept, for all viewers. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/grow.h"
#include "media/codec/codec.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/hls/bitrates.h"
#include "nodes/edge/hls/demand.h"
#include "nodes/edge/hls/live_audio.h"
#include "nodes/edge/hls/text.h"
#include "nodes/edge/hls/variants.h"
#include "nodes/edge/hls/window.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/services/video/ladder_plan.h"
#include "nodes/services/video/source_copy.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/stream_settings.h"
#include "views/ladder/ladder.h"
#include "views/recording/recording.h"

#define URI_BYTES           96
#define MEASURED_US_MAX     (INT64_C(20) * 60 * 1000000) /* about 5 ms for each rendition */
#define COVERED_PERCENT_MIN 90
#define SEGMENT_US_MIN      1000000 /* of ordinary ones */
#define CUT_AHEAD_MARGIN    2       /* segments: a cut is rounded outwards */

struct kept_key {
    char name[URI_BYTES + NAME_LEN_MAX];
    char state[EDGE_STATE_MAX];
};

/* `version` changes when the playlist does, except for removed video. */
static struct kept_key key_of(const struct edge *e, const char *kind, const struct edge_path *path,
                              uint64_t broadcast, uint64_t version)
{
    struct kept_key k;
    (void)snprintf(k.name, sizeof(k.name), "%s %s %" PRIx64 " %s%s", kind, path->channel, broadcast,
                   path->rendition, edge_form_suffix(path->form));
    (void)snprintf(k.state, sizeof(k.state), "%" PRIx64 " %" PRIx64, version, e->n_removals);
    return k;
}

/* --- Stored segments as playlist entries --- */

struct collected {
    struct playlist_segment *segments;
    size_t cap;
    unsigned n, max;          /* newest first */
    uint64_t us, us_min;      /* listed; at least */
    uint32_t discontinuities; /* of the segment collected last */
    const char *prefix;       /* of the next ones; NULL: the playlist's */
    struct edge_parts parts;
    bool omits_cuts, has_reached_cut;
};

struct playlist_segment edge_playlist_segment(const struct lifecycle_segment *s)
{
    return (struct playlist_segment){.msn = s->msn,
                                     .wall_ms = s->wall_ms,
                                     .duration_us = s->duration_us,
                                     .size = (uint32_t)MIN(s->size, UINT32_MAX),
                                     .init = s->init,
                                     .discontinuity = lifecycle_segment_breaks(s),
                                     .complete = s->complete,
                                     .removed = !lifecycle_segment_is_playable(s)};
}

struct playlist_segment edge_recorded_segment(const struct lifecycle_segment *s)
{
    struct playlist_segment listed = edge_playlist_segment(s);
    listed.discontinuity = s->discontinuity; /* a stand-in may precede a join */
    listed.gap = s->unrecorded != GAP_NONE;
    listed.removed = !lifecycle_segment_is_recorded(s);
    return listed;
}

static int collect(void *data, const struct lifecycle_segment *s)
{
    struct collected *c = data;
    if (!s->complete) {
        return 0;
    }
    bool is_before_pause = c->n > 0 && s->msn + 1 != c->segments[c->n - 1].msn;
    c->has_reached_cut |= c->omits_cuts && s->removed && c->n > 0;
    if (is_before_pause || c->has_reached_cut || (c->n >= c->max && c->us >= c->us_min)) {
        return 1;
    }
    struct playlist_segment *grown = grow(c->segments, c->n, &c->cap, sizeof(*grown));
    if (grown == NULL) {
        return WEIR_ENOMEM;
    }
    c->segments = grown;
    c->segments[c->n] = edge_playlist_segment(s);
    edge_parts_add(&c->parts, s, &c->segments[c->n]);
    c->segments[c->n++].prefix = c->prefix;
    c->discontinuities = s->discontinuities;
    c->us += s->duration_us;
    return 0;
}

static void reverse(struct collected *c)
{
    for (unsigned i = 0; i < c->n / 2; i++) {
        struct playlist_segment s = c->segments[i];
        c->segments[i] = c->segments[c->n - 1 - i];
        c->segments[c->n - 1 - i] = s;
    }
}

struct named {
    const char *name;
    struct lifecycle_rendition *found;
};

static int find_named(void *data, const struct lifecycle_rendition *r)
{
    const struct named *n = data;
    bool is_text = rendition_language(n->name) != NULL; /* it has the source's segments */
    if (is_text ? r->id != 0 : strcmp(r->name, n->name) != 0) {
        return 0;
    }
    *n->found = *r;
    (void)snprintf(n->found->name, sizeof(n->found->name), "%s", n->name);
    return 1;
}

static int find_added(void *data, const struct lifecycle_rendition *r)
{
    const struct named *n = data;
    if (!ladder_is_added(r->name) || strcmp(ladder_quality_of(r->name).text, n->name) != 0) {
        return 0;
    }
    *n->found = *r;
    return 1;
}

/* An added rendition takes over the playlists of its quality. The live one's media keep their
 * URLs. */
int edge_vod_rendition(struct edge *e, const struct edge_path *path, uint64_t broadcast,
                       struct lifecycle_rendition *ret)
{
    struct named named = {path->rendition, ret};
    int rc = 0;
    if (path->target == EDGE_VOD_PLAYLIST || path->target == EDGE_CLIP_PLAYLIST) {
        rc = live_audio_includes(e, path->channel, broadcast, path->rendition);
        if (rc != 0) {
            return rc < 0 ? rc : WEIR_ENOTFOUND;
        }
        rc = lifecycle_renditions(e->node->views, path->channel, broadcast, find_added, &named);
    }
    if (rc == 0) {
        rc = lifecycle_renditions(e->node->views, path->channel, broadcast, find_named, &named);
    }
    if (rc < 0) {
        return rc;
    }
    if (rc == 1 && rendition_language(path->rendition) != NULL) {
        return edge_text_find(e, path, broadcast);
    }
    return rc == 1 ? 0 : WEIR_ENOTFOUND;
}

/* Releases the body. */
static void send_body(struct edge *e, struct http_exchange *ex, struct http_body *body)
{
    metric_add(e->playlists, 1);
    edge_send_playlist(ex, body, EDGE_VOD_AGE_S);
    http_body_unref(body);
}

/* Sends the rendered playlist and keeps it. */
static void finish(struct edge *e, struct http_exchange *ex, const struct kept_key *key, int rc,
                   struct bytes *out)
{
    struct http_body *body = edge_rendered(ex, rc, "playlist", out);
    if (body != NULL) {
        edge_kept_add(&e->kept, key->name, key->state, body);
        send_body(e, ex, body);
    }
}

/* --- Master --- */

struct variants {
    struct edge *e;
    const struct edge_path *path;
    int64_t source_us;
    bool is_tv;
    bool has_seams;   /* the source has discontinuities */
    bool omits_sound; /* without the first track, players would take the others for variants */
    unsigned n;
    struct edge_variant list[LIFECYCLE_RENDITIONS_MAX];
    struct lifecycle_rendition renditions[LIFECYCLE_RENDITIONS_MAX];
};

/* A running broadcast may get more renditions. */
static uint64_t live_version(struct edge *e, const struct edge_path *path)
{
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, path->channel);
    return c != NULL && c->broadcast.id == path->broadcast ? c->version : UINT64_MAX;
}

struct edge_gaps edge_gaps_of(struct views *views, const char *channel, uint64_t broadcast,
                              int64_t until_us)
{
    struct recording r;
    if (recording_open(views, channel, broadcast, &r) != 0) {
        return (struct edge_gaps){0};
    }
    struct edge_gaps gaps = {.in_source = r.n_gaps > 0, .in_any_rendition = r.has_gaps};
    for (unsigned i = 0; i < r.n_gaps; i++) {
        const struct recording_span *span = &r.gaps[i].span;
        const int64_t later_us = span->to.us > until_us ? span->to.us - until_us : 0;
        gaps.source_us += MAX(0, span->to.position_us - span->from.position_us - later_us);
    }
    recording_close(&r);
    return gaps;
}

struct totals {
    int64_t stored_bytes, us, end_us;
    uint32_t discontinuities;
};

/* 1: this is the newest complete segment. */
static int take_totals(void *data, const struct lifecycle_segment *s)
{
    *(struct totals *)data = (struct totals){
        s->bytes_before + lifecycle_segment_stored_bytes(s), s->us_before + (int64_t)s->duration_us,
        s->start_us + (int64_t)s->duration_us, s->discontinuities};
    return s->complete;
}

/* For a rendition that has paused, and has `us` of its own. The source fills the rest, and is too
 * large for its viewers' lines. */
static bool is_worth_listing(const struct variants *v, const struct lifecycle_rendition *r,
                             int64_t us)
{
    const struct lifecycle_rendition *source = &v->renditions[0];
    if (us >= v->source_us && live_version(v->e, v->path) == UINT64_MAX) {
        return true;
    }
    if (source_is_flawed(source) || source_is_mixed(source)) {
        return source_copy_is(r, source);
    }
    return codec_is_common(source->codecs) && !source_needs_other_audio(source) &&
           rendition_has_video(r->name) && us * 100 >= v->source_us * COVERED_PERCENT_MIN;
}

/* A TV can't change the size within a variant, so it waits until Weir has encoded the rest. Only
 * the source's copy may be all that it can play. */
static bool is_too_short_for_tv(const struct variants *v, const struct lifecycle_rendition *r,
                                int64_t us)
{
    const struct lifecycle_rendition *source = &v->renditions[0];
    if (!v->is_tv || us + LADDER_SHORTER_US >= v->source_us || ladder_is_added(r->name) ||
        rendition_of(r->name).kind != RENDITION_ENCODED) {
        return false;
    }
    const bool needs_copy =
        source_is_flawed(source) || source_is_mixed(source) || !codec_is_common(source->codecs);
    return !(needs_copy && source_copy_is(r, source)) && live_version(v->e, v->path) == UINT64_MAX;
}

/* Only the source's gaps are listed. Their causes usually affect all renditions. */
static uint32_t average_of(const struct variants *v, const struct lifecycle_rendition *r,
                           const struct totals *totals)
{
    if (ladder_is_added(r->name)) { /* it has no segments in gaps */
        return edge_average_bandwidth(totals->stored_bytes, totals->us);
    }
    const struct edge_gaps gaps =
        edge_gaps_of(v->e->node->views, v->path->channel, v->path->broadcast, totals->end_us);
    return edge_average_bandwidth(totals->stored_bytes, totals->us - gaps.source_us);
}

/* 1: an added rendition replaces this live one. */
static int is_replaced(const struct variants *v, const struct lifecycle_rendition *r)
{
    struct lifecycle_rendition added;
    struct named named = {r->name, &added};
    if (r->id == 0 || live_version(v->e, v->path) != UINT64_MAX) {
        return 0;
    }
    return lifecycle_renditions(v->e->node->views, v->path->channel, v->path->broadcast, find_added,
                                &named);
}

static int add_variant(void *data, const struct lifecycle_rendition *r)
{
    struct variants *v = data;
    const struct edge_path *path = v->path;
    struct totals totals = {0};
    int rc = live_audio_includes(v->e, path->channel, path->broadcast, r->name);
    if (rc == 0) {
        rc = is_replaced(v, r);
    }
    if (rc != 0) {
        return MIN(rc, 0);
    }
    rc = lifecycle_segments(v->e->node->views, path->channel, path->broadcast, r->id, true,
                            take_totals, &totals);
    if (rc != 1 || v->n == LIFECYCLE_RENDITIONS_MAX) {
        return rc < 0 ? rc : 0;
    }
    if (r->id == 0) {
        v->source_us = totals.us;
        v->has_seams = totals.discontinuities > 0;
    } else if (r->has_paused && !is_worth_listing(v, r, totals.us)) {
        v->omits_sound = v->omits_sound || rendition_of(r->name).kind == RENDITION_SOUND;
        return 0;
    } else if (is_too_short_for_tv(v, r, totals.us) ||
               (v->omits_sound && rendition_of(r->name).kind == RENDITION_SOUND)) {
        return 0;
    }
    v->renditions[v->n] = *r;
    memcpy(v->renditions[v->n].name, ladder_quality_of(r->name).text, sizeof(r->name));
    const uint32_t average = average_of(v, r, &totals);
    /* A recording that is shorter than half a segment has no peak. */
    const uint32_t peak = r->peak_bandwidth > 0 ? r->peak_bandwidth : MAX(average, 1);
    v->list[v->n] = (struct edge_variant){&v->renditions[v->n], peak, average, true};
    v->n++;
    return 0;
}

/* The source's own playlist stays available. */
static void hide_flawed_source(struct variants *v)
{
    const struct lifecycle_rendition *source = v->list[0].rendition;
    bool flawed = source_is_flawed(source) || source_is_mixed(source);
    for (unsigned i = 1; source->id == 0 && flawed && i < v->n; i++) {
        if (source_copy_is(v->list[i].rendition, source)) {
            v->list[0] = v->list[--v->n];
            return;
        }
    }
}

/* The segments behind the log's end that a cut has already reached. */
static uint64_t count_cut_ahead(const struct recording *r, const struct recording_span *whole)
{
    const int64_t us = r->ahead[r->n_ahead - 1].to_us - whole->to.position_us;
    return (uint64_t)(MAX(us, 0) / SEGMENT_US_MIN) + CUT_AHEAD_MARGIN;
}

/* The cuts of a running broadcast so far. If they are too many to name, it is OMIT_ALL. */
static struct omission name_cuts(struct recording *r)
{
    struct omission cuts = {.kind = OMIT_LISTED};
    struct recording_span whole;
    char folder[OMISSION_FOLDER_SIZE];
    bool fits = recording_whole(r, &whole) == 0;
    for (unsigned i = 0; fits && i < r->n_cuts; i++) {
        fits = omission_add(&cuts, (uint64_t)r->cuts[i].from.msn, (uint64_t)r->cuts[i].to.msn);
    }
    if (fits && r->n_ahead > 0) {
        const uint64_t end_msn = (uint64_t)whole.to.msn;
        fits = omission_add(&cuts, end_msn, end_msn + count_cut_ahead(r, &whole));
    }
    return fits && omission_folder(&cuts, folder) ? cuts : (struct omission){.kind = OMIT_ALL};
}

static int add_to_meter(void *meter, const struct lifecycle_segment *s)
{
    const struct playlist_segment listed = edge_recorded_segment(s);
    bitrate_meter_add(meter, &listed);
    return 0;
}

/* The stored bitrates include what is cut. That matters most in a short recording, which is also
 * cheap to measure again. */
static int measure_without_cuts(struct variants *v)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && v->source_us <= MEASURED_US_MAX && i < v->n; i++) {
        struct bitrate_meter meter = {.variant = &v->list[i]};
        rc = lifecycle_segments(v->e->node->views, v->path->channel, v->path->broadcast,
                                v->list[i].rendition->id, false, add_to_meter, &meter);
        bitrate_meter_finish(&meter);
    }
    return rc;
}

static int is_new_session(void *data, const struct lifecycle_segment *s)
{
    (void)data;
    return s->discontinuity;
}

/* 1: an encoder may have joined its predecessor. No total counts that, and a long recording is not
 * searched. */
static int may_have_joins(const struct variants *v)
{
    if (v->source_us > MEASURED_US_MAX) {
        return 1;
    }
    return lifecycle_segments(v->e->node->views, v->path->channel, v->path->broadcast, 0, false,
                              is_new_session, NULL);
}

/* For the media playlists. A recording without a seam needs no folder. Adapts the bitrates. */
static int choose_omission(struct variants *v, struct omission *ret)
{
    struct recording r;
    int rc = recording_open(v->e->node->views, v->path->channel, v->path->broadcast, &r);
    if (rc != 0) {
        return rc;
    }
    if (live_version(v->e, v->path) != UINT64_MAX) {
        *ret = name_cuts(&r);
    } else if (r.n_cuts > 0 || r.n_gaps > 0 || v->has_seams) {
        *ret = (struct omission){.kind = OMIT_ALL};
        rc = r.n_cuts > 0 ? measure_without_cuts(v) : 0;
    } else {
        rc = may_have_joins(v);
        *ret = (struct omission){.kind = rc == 1 ? OMIT_ALL : OMIT_NONE};
        rc = MIN(rc, 0);
    }
    recording_close(&r);
    return rc;
}

struct prefixes {
    char plain[EDGE_PREFIX_SIZE], split[EDGE_PREFIX_SIZE];
};

static struct prefixes prefixes_of(const struct edge_path *path, const struct omission *omission)
{
    struct prefixes p = {0};
    char folder[OMISSION_FOLDER_SIZE];
    if (path->target == EDGE_CLIP_MASTER) {
        (void)snprintf(p.split, sizeof(p.split), "../../split/%016" PRIx64 "/clip-%016" PRIx64 "/",
                       path->broadcast, path->clip);
        return p;
    }
    (void)omission_folder(omission, folder); /* name_cuts has checked its length */
    (void)snprintf(p.plain, sizeof(p.plain), "%016" PRIx64 "/%s", path->broadcast, folder);
    (void)snprintf(p.split, sizeof(p.split), "../split/vod/%016" PRIx64 "/%s", path->broadcast,
                   folder);
    return p;
}

/* The channel's first language is not that of another recorded track. */
static struct config_languages recorded_languages(const struct edge *e,
                                                  const struct edge_path *path)
{
    if (live_audio_exists(e, path->channel, path->broadcast) != 0) {
        return (struct config_languages){0};
    }
    return stream_languages(e->node, path->channel);
}

int edge_vod_render_master(struct edge *e, const struct edge_path *path,
                           const struct edge_options *options, struct bytes *out)
{
    const struct config_languages languages = recorded_languages(e, path);
    struct variants v = {.e = e, .path = path, .is_tv = options->is_tv};
    bytes_init(out, EDGE_MASTER_BYTES_MAX);
    int rc = lifecycle_renditions(e->node->views, path->channel, path->broadcast, add_variant, &v);
    if (rc == 0 && path->target == EDGE_CLIP_MASTER) {
        rc = edge_clip_measure(e, path, v.list, v.n);
    }
    if (rc != 0 || v.n == 0) {
        return rc;
    }
    struct edge_texts texts;
    struct omission omission = {.kind = OMIT_NONE};
    rc = edge_texts_recorded(e, path->channel, path->broadcast, &texts);
    if (rc == 0 && path->target == EDGE_VOD_MASTER && options->omits == OMIT_ALL) {
        rc = choose_omission(&v, &omission);
    }
    if (rc != 0) {
        return rc;
    }
    hide_flawed_source(&v);
    const struct prefixes prefixes = prefixes_of(path, &omission);
    struct edge_master master = {.list = v.list,
                                 .n = v.n,
                                 .prefix = prefixes.plain,
                                 .split_prefix = prefixes.split,
                                 .languages = &languages,
                                 .texts = &texts,
                                 .options = options,
                                 .is_live = path->target == EDGE_VOD_MASTER &&
                                            live_version(e, path) != UINT64_MAX};
    rc = edge_render_variants(&master, out);
    return rc != 0 ? rc : (int)master.n;
}

void edge_vod_master(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct lifecycle_broadcast b;
    int rc = lifecycle_broadcast(e->node->views, path->channel, path->broadcast, &b);
    if (rc != 0) {
        edge_fail(ex, rc, "broadcast");
        return;
    }
    struct edge_options options;
    if (!edge_options_read(e, ex, path, &options)) {
        return;
    }
    edge_demand_ladder(e, ex, path);
    char kind[sizeof("master 0 0 0")];
    (void)snprintf(kind, sizeof(kind), "master %d %d %d", options.has_derived_media, options.is_tv,
                   options.omits == OMIT_NONE);
    struct config_languages languages = stream_languages(e->node, path->channel);
    uint64_t named = crc32c(0, languages.text, strlen(languages.text));
    struct kept_key key =
        key_of(e, kind, path, path->broadcast, live_version(e, path) ^ (named << 32));
    struct http_body *kept = edge_kept_find(&e->kept, key.name, key.state);
    if (kept != NULL) {
        send_body(e, ex, kept);
        return;
    }
    struct bytes out;
    int listed = edge_vod_render_master(e, path, &options, &out);
    if (listed == 0) {
        edge_error(ex, 404, "the broadcast has no complete segment\n");
    } else {
        finish(e, ex, &key, listed < 0 ? listed : 0, &out);
    }
}

/* --- Media playlists --- */

void edge_vod_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct lifecycle_broadcast b;
    struct lifecycle_rendition rendition;
    int rc = lifecycle_broadcast(e->node->views, path->channel, path->broadcast, &b);
    rc = rc == 0 ? edge_vod_rendition(e, path, path->broadcast, &rendition) : rc;
    if (rc != 0) {
        edge_fail(ex, rc, "broadcast");
    } else {
        edge_live_see_rewound(e, ex, path);
        edge_demand_ladder(e, ex, path);
        edge_timeline_playlist(e, ex, path, &rendition);
    }
}

/* The last window, with its end. */
static int render(const struct lifecycle_rendition *r, enum edge_form form,
                  const struct collected *c, const char *prefix, struct bytes *out)
{
    struct playlist_media p = {.kind = PLAYLIST_LIVE,
                               .ended = true,
                               .text = rendition_of(r->name).kind == RENDITION_CAPTIONS,
                               .form = form,
                               .media_prefix = prefix,
                               .target_duration_ms = r->target_duration_ms,
                               .part_target_ms = r->part_target_ms,
                               .discontinuity_sequence =
                                   c->discontinuities - (c->segments[0].discontinuity ? 1 : 0),
                               .segments = c->segments,
                               .n_segments = c->n};
    return playlist_render_media(&p, out);
}

static int copy_newest(void *data, const struct lifecycle_broadcast *b)
{
    if (lifecycle_is_upload(b)) {
        return 0;
    }
    *(struct lifecycle_broadcast *)data = *b;
    return 1;
}

/* The request has only shown the right to the live broadcast. */
static bool is_for_live_audience(struct views *views, const char *channel, uint64_t broadcast)
{
    struct account_audience own, live;
    return watch_needed_audience(views, channel, broadcast, &own) == 0 &&
           (own.level == AUDIENCE_PUBLIC || (accounts_live_audience(views, channel, &live) == 0 &&
                                             strcmp(own.scope, live.scope) == 0));
}

uint64_t edge_vod_before_division(struct edge *e, const char *channel, uint64_t broadcast)
{
    uint64_t id = lifecycle_neighbour(e->node->views, channel, broadcast, LIFECYCLE_BEFORE);
    return id != 0 && is_for_live_audience(e->node->views, channel, id) ? id : 0;
}

bool edge_vod_shares_right(struct edge *e, const char *channel, uint64_t requested, uint64_t other)
{
    struct account_audience shown, needed;
    return watch_broadcast_audience(e->node->views, channel, requested, &shown) == 0 &&
           watch_needed_audience(e->node->views, channel, other, &needed) == 0 &&
           (!audience_is_protected(needed.level) || strcmp(shown.scope, needed.scope) == 0);
}

bool edge_vod_last_window(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct lifecycle_broadcast newest = {0};
    struct lifecycle_rendition rendition;
    int rc = lifecycle_broadcasts(e->node->views, path->channel, copy_newest, &newest);
    if (rc < 0 || newest.ended_ms == 0) {
        return false;
    }
    uint64_t id = newest.id;
    if (!is_for_live_audience(e->node->views, path->channel, id)) {
        return false;
    }
    struct kept_key key = key_of(e, "window", path, id, UINT64_MAX);
    struct http_body *kept = edge_kept_find(&e->kept, key.name, key.state);
    if (kept != NULL) {
        send_body(e, ex, kept);
        return true;
    }
    if (edge_vod_rendition(e, path, id, &rendition) != 0) {
        return false;
    }
    struct collected c = {.max = e->node->config->media_window_segments,
                          .us_min = edge_window_us(&rendition),
                          .parts = edge_parts_of(e),
                          .omits_cuts = edge_has_derived_media(e->node, path->channel)};
    if (edge_form_is_for_tv(path->form)) {
        c.max = MAX(c.max, EDGE_TV_WINDOW);
    }
    rc = lifecycle_segments(e->node->views, path->channel, id, rendition.id, true, collect, &c);
    char earlier_prefix[EDGE_FOLDER_SIZE];
    uint64_t earlier = rc == 0 ? edge_vod_before_division(e, path->channel, id) : 0;
    if (earlier != 0) { /* the window is not full yet */
        edge_media_folder(earlier_prefix, "", earlier, path->rendition, path->form);
        c.prefix = earlier_prefix;
        rc = lifecycle_segments(e->node->views, path->channel, earlier, rendition.id, true, collect,
                                &c);
    }
    /* If it has skipped numbers at its end, viewers may have seen more than the log has. */
    if (rc < 0 || c.n == 0 || c.segments[0].msn + 1 < rendition.next_msn) {
        free(c.segments);
        return false;
    }
    reverse(&c);
    char prefix[EDGE_FOLDER_SIZE];
    edge_media_folder(prefix, "", id, path->rendition, path->form);
    struct bytes out;
    bytes_init(&out, EDGE_PLAYLIST_MAX);
    rc = render(&rendition, path->form, &c, prefix, &out);
    free(c.segments);
    finish(e, ex, &key, rc, &out);
    return true;
}
