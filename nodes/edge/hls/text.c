/* A recording repeats a cue in each of its segments, with the same id and times, so players show it
 * once. It is divided at a discontinuity or at missing video, and the pieces get their own ids. A
 * live cue is divided at each segment: it may still change or meet a discontinuity, and players
 * never correct a cue. */
#include "nodes/edge/hls/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "media/package/rendition.h"
#include "media/text/webvtt.h"
#include "nodes/edge/hls/reload.h"
#include "nodes/edge/listings/kept.h"

/* Only files and removals change a settled segment. Their purges reach relays, but neither
 * browsers nor a CDN. */
#define SETTLED_MS (CAPTION_DISTANCE_MS_MAX + CUE_DURATION_MS_MAX)
#define SETTLED    "Cache-Control: public, max-age=1, s-maxage=300, " EDGE_FRESH "\r\n" EDGE_CORS
#define CHANGING   "Cache-Control: public, max-age=1, " EDGE_FRESH "\r\n" EDGE_CORS

/* --- Which there are --- */

int edge_texts_live(const struct edge *e, const char *channel, int64_t since_ms,
                    struct edge_texts *ret_texts)
{
    struct caption_stream stream = {0};
    int rc = captions_stream(e->node->views, channel, since_ms, &stream);
    *ret_texts = (struct edge_texts){RENDITION_LIVE_TEXT, stream.languages};
    return rc;
}

int edge_texts_recorded(const struct edge *e, const char *channel, uint64_t broadcast,
                        struct edge_texts *ret_texts)
{
    struct recording r;
    *ret_texts = (struct edge_texts){.prefix = RENDITION_TEXT};
    int rc = recording_open(e->node->views, channel, broadcast, &r);
    if (rc == 0) {
        rc = captions_languages(&r, &ret_texts->languages);
    }
    recording_close(&r);
    return rc;
}

static bool is_live_text(const struct edge_path *path)
{
    return strncmp(path->rendition, RENDITION_LIVE_TEXT, strlen(RENDITION_LIVE_TEXT)) == 0;
}

int edge_text_find(const struct edge *e, const struct edge_path *path, uint64_t broadcast)
{
    struct edge_texts texts = {0};
    struct lifecycle_broadcast b = {0};
    int rc = is_live_text(path) ? lifecycle_broadcast(e->node->views, path->channel, broadcast, &b)
                                : edge_texts_recorded(e, path->channel, broadcast, &texts);
    if (rc == 0 && is_live_text(path)) {
        rc = edge_texts_live(e, path->channel, b.since_ms, &texts);
    }
    if (rc != 0) {
        return rc;
    }
    const char *language = rendition_language(path->rendition);
    return caption_languages_have(&texts.languages, language) ? 0 : WEIR_ENOTFOUND;
}

/* --- Segments --- */

/* A segment of the source, on the axis of the cues: the timeline if live, else positions. */
struct bounds {
    uint64_t msn;
    int64_t from_ms, to_ms;
    int64_t to_timeline_ms, append_ms;
    bool follows_break, is_complete, is_removed, is_missing;
};

struct rendering {
    const struct node *node;
    struct views *views;
    const struct edge_path *path;
    struct bounds own;
    /* The segments without a discontinuity around it, as far as cues have needed them. */
    struct bounds first, last;
    bool has_break_after;
    struct bounds found;
    struct bytes out;
};

static int take_bounds(void *data, const struct lifecycle_segment *s)
{
    struct rendering *g = data;
    int64_t from_us = is_live_text(g->path) ? s->start_us : s->us_before;
    g->found = (struct bounds){.msn = s->msn,
                               .from_ms = from_us / 1000,
                               .to_ms = (from_us + (int64_t)s->duration_us) / 1000,
                               .to_timeline_ms = (s->start_us - from_us + 500) / 1000,
                               .append_ms = s->append_ms,
                               .follows_break = s->discontinuity,
                               .is_complete = s->complete && s->unrecorded != GAP_LOST,
                               .is_removed = s->removed,
                               .is_missing = !lifecycle_segment_is_recorded(s)};
    return 0;
}

static int find_bounds(struct rendering *g, uint64_t msn)
{
    return edge_published_segment(g->node, g->path, 0, msn, take_bounds, g);
}

/* The part of the cue between the breaks around the segment. */
static struct cue between_breaks(struct rendering *g, struct cue cue)
{
    while (cue.start_ms < g->first.from_ms && !g->first.follows_break &&
           find_bounds(g, g->first.msn - 1) == 0) {
        if (g->found.is_missing) {
            g->first.follows_break = true;
        } else {
            g->first = g->found;
        }
    }
    while (cue.end_ms > g->last.to_ms && !g->has_break_after &&
           find_bounds(g, g->last.msn + 1) == 0) {
        g->has_break_after = g->found.follows_break || g->found.is_missing;
        g->last = g->has_break_after ? g->last : g->found;
    }
    if (g->first.follows_break) {
        cue.start_ms = MAX(cue.start_ms, g->first.from_ms);
    }
    if (g->has_break_after) {
        cue.end_ms = MIN(cue.end_ms, g->last.to_ms);
    }
    return cue;
}

/* From the axis of the cues to the times of the playlist's video. */
static void put_cue(struct rendering *g, struct cue cue)
{
    const int64_t later_ms = g->own.to_timeline_ms - edge_move_back_ms(&g->path->move);
    cue.start_ms = MAX(cue.start_ms + later_ms, 0);
    cue.end_ms = MAX(cue.end_ms + later_ms, 0);
    webvtt_put_cue(&g->out, &cue);
}

static int put_recorded(void *data, const struct cue *cue)
{
    struct rendering *g = data;
    const struct cue part = between_breaks(g, *cue);
    bytes_printf(&g->out, "%" PRId64 "-%08" PRIx32 "\n", part.start_ms,
                 crc32c(0, cue->text, strlen(cue->text)));
    put_cue(g, part);
    return 0;
}

/* The id lets the page join the pieces. With a plus, another one follows. */
static int put_live(void *data, const struct live_cue *cue)
{
    struct rendering *g = data;
    struct cue part = cue->shown;
    if (part.text[0] == '\0' || part.start_ms >= g->own.to_ms ||
        strcmp(cue->language, rendition_language(g->path->rendition)) != 0) {
        return 0;
    }
    bytes_printf(&g->out, "%" PRId64 ".%" PRIu64 "%s\n", cue->number, g->own.msn,
                 part.end_ms > g->own.to_ms ? "+" : "");
    part.start_ms = MAX(part.start_ms, g->own.from_ms);
    part.end_ms = MIN(part.end_ms, g->own.to_ms);
    put_cue(g, part);
    return 0;
}

static int render_live(struct rendering *g)
{
    struct caption_stream stream = {0};
    int rc = captions_stream(g->views, g->path->channel, g->own.append_ms, &stream);
    const struct live_cue_query query = {.channel = g->path->channel,
                                         .since_ms = stream.since_ms,
                                         .broadcast = g->path->broadcast,
                                         .from_ms = g->own.from_ms};
    return rc == 0 ? captions_recent(g->views, &query, put_live, g) : rc;
}

static int render_recorded(struct rendering *g)
{
    struct recording r;
    int rc = recording_open(g->views, g->path->channel, g->path->broadcast, &r);
    if (rc == 0) {
        const struct caption_track track = {.recording = &r,
                                            .language = rendition_language(g->path->rendition)};
        rc = captions_between(&track, g->own.from_ms, g->own.to_ms, put_recorded, g);
    }
    recording_close(&r);
    return rc;
}

/* False: the request was answered. */
static bool find_segment(const struct edge *e, struct http_exchange *ex, struct rendering *g)
{
    int rc = find_bounds(g, g->path->msn);
    if (rc == 0 && g->found.is_removed) {
        edge_error(ex, 410, "this video has been removed\n");
        return false;
    }
    if (rc == 0) {
        rc = g->found.is_complete ? edge_text_find(e, g->path, g->path->broadcast) : WEIR_ENOTFOUND;
    }
    if (rc != 0) {
        edge_fail(ex, rc, "captions");
    }
    g->own = g->first = g->last = g->found;
    return rc == 0;
}

/* The stream whose records can still change the segment. NULL: none. */
static const struct lifecycle_channel *changing_stream(const struct rendering *g)
{
    const struct lifecycle_channel *c = published_live(g->node, g->path->channel);
    if (c == NULL || g->own.append_ms < c->since_ms) {
        return NULL;
    }
    return g->own.to_ms + g->own.to_timeline_ms + SETTLED_MS > c->end_us / 1000 ? c : NULL;
}

void edge_text_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct rendering g = {.node = e->node, .views = e->node->views, .path = path};
    char name[128], state[EDGE_STATE_MAX];
    if (!find_segment(e, ex, &g)) {
        return;
    }
    const struct lifecycle_channel *c = changing_stream(&g);
    (void)snprintf(name, sizeof(name), "cues %s %" PRIx64 " %s %" PRIx64 " %" PRIx64, path->channel,
                   path->broadcast, path->rendition, path->msn, path->move.back_ticks);
    (void)snprintf(state, sizeof(state), "%" PRIx64 " %" PRIx64, e->n_removals,
                   c != NULL ? c->version + 1 : 0);
    struct http_body *body = edge_kept_find(&e->kept, name, state);
    if (body == NULL) {
        bytes_init(&g.out, EDGE_PLAYLIST_MAX);
        bytes_printf(&g.out, WEBVTT_SEGMENT_HEADER);
        int rc = is_live_text(path) ? render_live(&g) : render_recorded(&g);
        body = edge_rendered(ex, rc, "captions", &g.out);
        if (body == NULL) {
            return;
        }
        edge_kept_add(&e->kept, name, state, body);
    }
    const struct http_entity entity = {
        .body = body, .content_type = WEBVTT_TYPE, .headers = c != NULL ? CHANGING : SETTLED};
    metric_add(e->media, 1);
    http_respond_entity(ex, &entity);
}
