/* Playlists and lists of clips. A clip's playlist names segments of its broadcast. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "media/package/rendition.h"
#include "net/json/grow.h"
#include "nodes/edge/hls/bitrates.h"
#include "nodes/edge/hls/demand.h"
#include "nodes/edge/hls/options.h"
#include "nodes/edge/hls/seams.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/reader.h"
#include "nodes/services/video/caption_json.h"
#include "nodes/services/video/recording_json.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "nodes/site/audience/paywall.h"

#define LISTED   24
#define READ_MAX 1000 /* per answer: many may be left out */

int edge_clip_open(struct edge *e, const struct edge_path *path, struct recording *r,
                   struct recording_span *ret_span)
{
    struct clip clip = {0};
    int rc = recording_open(e->node->views, path->channel, path->broadcast, r);
    if (rc == 0 && path->target == EDGE_EXPORT) {
        return r->index_bytes > 0 && !recording_in_trash(r) ? recording_whole(r, ret_span)
                                                            : WEIR_ENOTFOUND;
    }
    rc = rc == 0 ? clip_get(e->node->views, path->channel, path->clip, &clip) : rc;
    *ret_span = clip.span;
    return rc == 0 && clip.broadcast != path->broadcast ? WEIR_ENOTFOUND : rc;
}

/* Numbers the segments from 0, without the cut ones. Returns their count, or an error. */
static int collect(const struct recording *r, struct edge_aligned *a, int64_t end_msn,
                   struct playlist_segment ret[CLIP_SEGMENTS_MAX])
{
    struct playlist_segment found[EDGE_ALIGNED_MAX];
    int rc = 1, n = 0;
    bool after_cut = false;
    while (rc == 1 && (int64_t)a->source_msn < end_msn) {
        unsigned n_found = 0;
        rc = edge_aligned_next(a, found, &n_found);
        for (unsigned i = 0;
             i < n_found && (int64_t)found[i].msn < end_msn && n < CLIP_SEGMENTS_MAX; i++) {
            int64_t msn = (int64_t)found[i].msn;
            ret[n] = found[i];
            ret[n].msn = (uint64_t)n;
            ret[n].ahead += msn - n;
            ret[n].discontinuity = n > 0 && (after_cut || found[i].discontinuity);
            after_cut =
                recording_kept(r, (struct recording_span){.from.msn = msn, .to.msn = msn + 1})
                    .msn == 0;
            n += !after_cut;
        }
    }
    return rc < 0 ? rc : n;
}

/* Returns the number of segments in that rendition's playlist, or an error. They borrow
 * `source_prefix`. */
static int list_segments(struct edge *e, const struct edge_path *path, struct recording *r,
                         const struct recording_span *span, const struct lifecycle_rendition *of,
                         const char *source_prefix,
                         struct playlist_segment ret_segments[CLIP_SEGMENTS_MAX])
{
    struct recording_row first;
    int rc = recording_seek_in(r, of->id, span->from.us, &first);
    assert(rc <= 0);
    if (rc != 0) {
        return rc;
    }
    struct seams seams = {
        .views = e->node->views, .channel = path->channel, .broadcast = r->id, .rendition = of->id};
    seams.omission.kind = edge_has_derived_media(e->node, path->channel) ? OMIT_ALL : OMIT_NONE;
    struct edge_aligned aligned = {.views = e->node->views,
                                   .channel = path->channel,
                                   .broadcast = r->id,
                                   .rendition = of->id,
                                   .source_prefix =
                                       edge_source_fits(e, path, of) ? source_prefix : NULL,
                                   .seams = &seams,
                                   .final_msn = UINT64_MAX,
                                   .source_msn = (uint64_t)span->from.msn,
                                   .own_msn = (uint64_t)first.span.from.msn};
    return collect(r, &aligned, span->to.msn, ret_segments);
}

/* A playlist without any bytes keeps the bitrates of its broadcast. */
static void measure(struct edge_variant *v, const struct playlist_segment *listed,
                    unsigned n_listed)
{
    struct bitrate_meter meter = {.variant = v};
    for (unsigned i = 0; i < n_listed; i++) {
        bitrate_meter_add(&meter, &listed[i]);
    }
    bitrate_meter_finish(&meter);
}

int edge_clip_measure(struct edge *e, const struct edge_path *path, struct edge_variant *list,
                      unsigned n)
{
    struct playlist_segment segments[CLIP_SEGMENTS_MAX];
    struct recording r;
    struct recording_span span;
    int rc = edge_clip_open(e, path, &r, &span);
    for (unsigned i = 0; rc == 0 && i < n; i++) {
        const int n_listed = list_segments(e, path, &r, &span, list[i].rendition, "", segments);
        if (n_listed >= 0) {
            measure(&list[i], segments, (unsigned)n_listed);
        } else if (n_listed != WEIR_ENOTFOUND) {
            rc = n_listed;
        }
    }
    recording_close(&r);
    return rc;
}

static int render_media(struct edge *e, const struct edge_path *path, struct recording *r,
                        const struct recording_span *span, struct bytes *out)
{
    struct playlist_segment segments[CLIP_SEGMENTS_MAX];
    struct lifecycle_rendition of;
    char prefix[EDGE_FOLDER_SIZE], source_prefix[EDGE_FOLDER_SIZE];
    int rc = edge_vod_rendition(e, path, path->broadcast, &of);
    if (rc != 0) {
        return rc;
    }
    const char *suffix = edge_form_suffix(edge_form_of_media(path->form));
    (void)snprintf(prefix, sizeof(prefix), "../%s%s/", of.name, suffix);
    (void)snprintf(source_prefix, sizeof(source_prefix), "../source%s/", suffix);
    int n = list_segments(e, path, r, span, &of, source_prefix, segments);
    const struct playlist_media media = {.kind = PLAYLIST_VOD,
                                         .text = rendition_of(of.name).kind == RENDITION_CAPTIONS,
                                         .form = path->form,
                                         .media_prefix = prefix,
                                         .target_duration_ms = of.target_duration_ms,
                                         .segments = segments,
                                         .n_segments = (unsigned)n};
    return n < 0 ? n : playlist_render_media(&media, out);
}

void edge_clip_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct recording r;
    struct recording_span span;
    struct bytes out;
    struct edge_options options;
    uint64_t began_ns = env_now_ns(e->node->env);
    if (!edge_options_read(e, ex, path, &options) || !http_within_budget(ex)) {
        return;
    }
    bytes_init(&out, EDGE_PLAYLIST_MAX);
    int rc = edge_clip_open(e, path, &r, &span);
    if (rc == 0) {
        rc = path->target == EDGE_CLIP_MASTER ? edge_vod_render_master(e, path, &options, &out)
                                              : render_media(e, path, &r, &span, &out);
    }
    recording_close(&r);
    http_charge(ex, env_now_ns(e->node->env) - began_ns);
    struct http_body *body = edge_rendered(ex, rc, "clip", &out);
    if (body != NULL) {
        edge_demand_ladder(e, ex, path);
        edge_send_playlist(ex, body, EDGE_VOD_AGE_S);
        http_body_unref(body);
    }
}

/* --- Lists --- */

struct listing {
    struct views *views;
    const char *channel;
    struct list_reader reader;
    bool shows_locked;
    json_t *list;
    unsigned n_read;
    uint64_t max;
    int64_t before;
};

static int add_clip(void *data, const struct clip *clip)
{
    struct listing *l = data;
    if (json_array_size(l->list) == l->max || l->n_read++ == READ_MAX) {
        return 1;
    }
    l->before = clip->offset;
    bool sees = list_reader_sees(&l->reader, clip->broadcast);
    int tier = 0;
    if (!sees && l->shows_locked) {
        tier = watch_video_tier(l->views, l->channel, clip->broadcast, true);
    }
    if (!sees && tier <= 0) {
        return 0;
    }
    json_t *json = clip_json(l->views, l->channel, clip);
    if (!sees) {
        json = paywall_lock(json, l->channel, clip->broadcast, tier);
    }
    return json_array_append_new(l->list, json) == 0 ? 0 : WEIR_ENOMEM;
}

void edge_api_clips(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct listing l = {
        .views = ((struct edge *)call->role)->node->views, .channel = call->name, .max = LISTED};
    if (!edge_api_page(call, &l.max, &l.before) || !list_reader_open(call, &l.reader)) {
        return;
    }
    l.shows_locked = list_reader_has_paywall(&l.reader);
    l.list = json_array();
    int rc = clips_before(l.views, l.channel, l.before, add_clip, &l);
    if (rc < 0) {
        json_decref(l.list);
        edge_fail(ex, rc, "clips");
        return;
    }
    json_t *next = rc == 1 ? json_sprintf("%" PRId64, l.before) : json_null();
    json_t *answer = json_pack("{s:o, s:o}", "clips", l.list, "next", next);
    edge_answer_json(ex, list_reader_mark(&l.reader, answer));
}

static json_t *tracks_json(struct views *views, const char *channel, const struct clip *clip)
{
    struct recording r;
    const int rc = recording_open(views, channel, clip->broadcast, &r);
    json_t *tracks = rc == 0 ? caption_tracks_json(&r, &clip->span) : NULL;
    recording_close(&r);
    return tracks;
}

void edge_api_clip(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    const struct edge *e = call->role;
    struct views *views = e->node->views;
    const char *channel = call->name;
    struct clip clip = {.id = node_id_parse(call->id)};
    int rc = recordings_are_known(e->node, channel) ? clip_get(views, channel, clip.id, &clip)
                                                    : WEIR_EUNAVAILABLE;
    if (rc != 0) {
        edge_fail(ex, rc, "clip");
    } else {
        json_t *json = clip_json(views, channel, &clip);
        edge_answer_json(ex, json_with_field(json, "captions", tracks_json(views, channel, &clip)));
    }
}
