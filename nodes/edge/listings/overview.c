/* What a seek bar shows of a broadcast: its length, chapters, cuts and chat activity. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "net/json/grow.h"
#include "nodes/edge/hls/options.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/homes/homes.h"
#include "nodes/services/video/caption_json.h"
#include "nodes/services/video/recording_json.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "nodes/site/audience/right.h"
#include "views/chat/replay.h"
#include "views/lifecycle/pending.h"
#include "views/recording/copies.h"

#define BINS          120
#define BUSY_MESSAGES 10 /* a busy moment has this many in a step of the chat ... */
#define BUSY_TIMES    2  /* ... and that is so many times the mean */
#define MOMENTS_MAX   12
#define KEPT_NS       1000000000u

struct activity {
    struct recording *recording;
    int64_t duration_ms, bin_ms, total;
    int64_t until_ms; /* end of the present bin, by the log's clock */
    unsigned n, at;
    struct bin {
        int64_t messages, peak, peak_ms;
    } bins[BINS];
};

static int add_step(void *data, int64_t start_ms, uint32_t messages)
{
    struct activity *a = data;
    int rc = 0;
    while (rc == 0 && a->at + 1 < a->n && start_ms + CHAT_STEP_MS / 2 >= a->until_ms) {
        rc = recording_time_of(a->recording, (++a->at + 1) * a->bin_ms, &a->until_ms);
    }
    if (rc != 0 || start_ms >= a->until_ms) {
        return rc != 0 ? rc : 1;
    }
    struct bin *b = &a->bins[a->at];
    a->total += messages;
    b->messages += messages;
    b->peak_ms = messages > b->peak ? start_ms : b->peak_ms;
    b->peak = messages > b->peak ? messages : b->peak;
    return 0;
}

static bool is_peak(const struct activity *a, unsigned i)
{
    int64_t peak = a->bins[i].peak;
    return peak >= BUSY_MESSAGES &&
           peak * (a->duration_ms / CHAT_STEP_MS + 1) >= BUSY_TIMES * a->total &&
           (i == 0 || peak > a->bins[i - 1].peak) && (i + 1 == a->n || peak >= a->bins[i + 1].peak);
}

static bool is_moment(const struct activity *a, unsigned i)
{
    unsigned higher = 0;
    for (unsigned k = 0; k < a->n; k++) {
        higher += is_peak(a, k) && a->bins[k].peak + (k < i) > a->bins[i].peak;
    }
    return is_peak(a, i) && higher < MOMENTS_MAX;
}

static json_t *chat_json(struct views *views, struct recording *r, int64_t duration_ms)
{
    struct activity a = {.recording = r,
                         .duration_ms = duration_ms,
                         .bin_ms = (duration_ms / BINS / CHAT_STEP_MS + 1) * CHAT_STEP_MS};
    json_t *messages = json_array(), *moments = json_array();
    int64_t ms = 0;
    a.n = (unsigned)((duration_ms + a.bin_ms - 1) / a.bin_ms);
    if (!lifecycle_is_upload(&r->broadcast) && recording_time_of(r, a.bin_ms, &a.until_ms) == 0) {
        (void)chat_steps(views, r->channel, r->broadcast.started_ms, add_step, &a);
    }
    for (unsigned i = 0; i < a.n; i++) {
        messages = json_with_element(messages, json_integer(a.bins[i].messages));
        if (is_moment(&a, i) && recording_position_of(r, a.bins[i].peak_ms, &ms) == 0 &&
            !recording_is_cut(r, ms)) {
            moments = json_with_element(moments, json_integer(ms));
        }
    }
    return json_pack("{s:I, s:o, s:o}", "step_ms", (json_int_t)a.bin_ms, "messages", messages,
                     "busy_ms", moments);
}

/* An id is enough to watch an unlisted broadcast, so only the same audience gets it. */
static json_t *next_json(struct views *views, const struct recording *r)
{
    struct account_audience own, other;
    uint64_t next = lifecycle_neighbour(views, r->channel, r->id, LIFECYCLE_AFTER);
    if (next == 0 || watch_broadcast_audience(views, r->channel, r->id, &own) != 0 ||
        watch_needed_audience(views, r->channel, next, &other) != 0 ||
        (other.level != AUDIENCE_PUBLIC && strcmp(own.scope, other.scope) != 0)) {
        return json_null();
    }
    return json_sprintf("%016" PRIx64, next);
}

/* Repair needs enough running homes. While they are too few, the newest video is short of copies
 * if any is, because earlier outages have been repaired. */
static bool lacks_copies(const struct node *node, struct recording *r)
{
    struct home_list homes;
    homes_targets(node->homes, homes_partition(node->homes, r->channel), &homes);
    const unsigned wanted = MIN(node->config->media_replicas, homes.n);
    unsigned n_running = 0;
    for (unsigned i = 0; i < homes.n; i++) {
        const uint32_t id = homes.at[i]->id;
        n_running += id == node->self->id || homes_front(node->homes, id)->is_live;
    }
    if (n_running >= wanted || r->moved) {
        return false;
    }
    const unsigned copies = recording_newest_copies(r);
    return copies > 0 && copies < wanted;
}

static json_t *timeline_json(const struct node *node, struct recording *r)
{
    struct views *views = node->views;
    struct recording_span whole;
    json_t *chapters = recording_chapters_json(r);
    json_int_t ms = recording_whole(r, &whole) == 0 ? whole.to.position_us / 1000 : 0;
    Weir__ChannelLimits limits;
    bool clips = recording_limits(views, r->channel, &limits) == 0 && !limits.no_clips;
    return json_pack(
        "{s:b, s:b, s:I, s:o, s:o, s:o, s:o, s:o, s:o*, s:o*, s:o}", "live",
        r->broadcast.ended_ms == 0, "clips", clips, "duration_ms", ms, "chapters", chapters, "cuts",
        recording_cuts_json(r), "gaps", recording_gaps_json(r), "chat", chat_json(views, r, ms),
        "next", next_json(views, r), "has_pending", pending_in_recording(r) ? json_true() : NULL,
        "lacks_copies", lacks_copies(node, r) ? json_true() : NULL, "omitted",
        edge_has_derived_media(node, r->channel) ? recording_missing_json(r) : json_array());
}

/* Live viewers are ahead of the recording. `timeline` may be NULL. */
static json_t *add_published(json_t *timeline, const struct node *node, const struct recording *r)
{
    const struct lifecycle_channel *c = published_live(node, r->channel);
    if (c != NULL && c->broadcast.id == r->id) {
        timeline = json_with_field(timeline, "published_ms",
                                   json_integer(lifecycle_live_size(c).us / 1000));
    }
    return timeline;
}

void edge_api_timeline(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct edge *e = call->role;
    const char *channel = call->name;
    char name[64], state[EDGE_STATE_MAX];
    struct recording r;
    uint64_t id = node_id_parse(call->id);
    int rc = recordings_are_known(e->node, channel)
                 ? recording_open_listed(e->node->views, channel, id, &r)
                 : WEIR_EUNAVAILABLE;
    if (rc != 0) {
        edge_fail(ex, rc, "broadcast");
        return;
    }
    (void)snprintf(name, sizeof(name), "timeline %s %" PRIx64, channel, id);
    (void)snprintf(state, sizeof(state), "%" PRIu64 " %" PRId64 " %" PRIu64,
                   (uint64_t)e->n_removals, r.broadcast.ended_ms,
                   env_now_ns(e->node->env) / KEPT_NS);
    struct http_body *body = edge_kept_find(&e->kept, name, state);
    if (body == NULL) {
        json_t *timeline = add_published(timeline_json(e->node, &r), e->node, &r);
        body = edge_json_body(json_with_field(timeline, "captions", caption_tracks_json(&r, NULL)));
        if (body != NULL) {
            edge_kept_add(&e->kept, name, state, body);
        }
    }
    recording_close(&r);
    if (body == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "timeline");
    } else {
        edge_send_json(ex, body);
    }
}
