#include "nodes/edge/hls/demand.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/budget.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/video/ladder_plan.h"
#include "nodes/services/viewers/expected.h"
#include "proto/calls/media.pb-c.h"

#define REPEAT_NS        4000000000U /* several fit into the time for which a request counts */
#define REPEAT_PAUSED_NS 250000000U
#define REPEAT_LADDER_NS 1000000000U
#define BEHIND_PARTS     2
#define RESUMING_TARGETS (EDGE_BLOCK_TARGETS + 1)
/* A player that starts on a lagging playlist keeps that delay. But its viewer waits meanwhile. */
#define LIVE_EDGE_HOLD_NS 500000000U
/* FFmpeg starts each variant three segments before the end of its playlist, and counts time from
 * the earliest. So one playlist that lacks whole segments shortens the video of all others. */
#define SEGMENTS_HOLD_TARGETS (EDGE_BLOCK_TARGETS - 1)
#define SAME_END_US           100000

/* True at most once in `repeat_ns`. All other work for a viewer's request comes behind it. */
static bool take_turn(uint64_t *reported_ns, const struct node *node, uint64_t repeat_ns)
{
    uint64_t now_ns = env_now_ns(node->env);
    if (*reported_ns != 0 && now_ns - *reported_ns < repeat_ns) {
        return false;
    }
    *reported_ns = now_ns;
    return true;
}

static void report(const struct node *node, const struct lifecycle_channel *c, uint32_t requested)
{
    const struct config_node *worker = node_named(node, c->worker_node);
    if (worker == NULL || views_rules(node->views, VIEW_LIFECYCLE, c->partition) < VIEW_RULES_10) {
        return;
    }
    Weir__WorkerDemandRequest request = WEIR__WORKER_DEMAND_REQUEST__INIT;
    request.channel = message_text(c->name);
    request.worker_epoch = c->worker_epoch;
    request.requested = requested;
    request.viewers = viewers_expected(node, c);
    (void)call_node(node, worker, &request.base, NULL, NULL, NULL);
}

/* True if an encoded rendition never pauses, or has only keyframes. */
static bool may_be_refused(const struct lifecycle_channel *c)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        if ((!r->has_paused || r->frame_rate_milli == 0) &&
            rendition_of(r->name).kind == RENDITION_ENCODED) {
            return true;
        }
    }
    return false;
}

/* One that has never paused may be on demand too, since the encoder's last connection. Nobody
 * requests one that a budget has refused, so the source's viewers keep its claim. */
void edge_demand_rendition(struct edge_demand *d, const struct node *node,
                           const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    const uint64_t repeat_ns = r->is_paused ? REPEAT_PAUSED_NS : REPEAT_NS;
    if (r->id >= WIRE_RENDITIONS || !take_turn(&d->reported_ns[r->id], node, repeat_ns)) {
        return;
    }
    if (r->id != 0) {
        report(node, c, 1U << r->id);
    } else if (node->config->media_encode_policy != CONFIG_BUDGET_NO && may_be_refused(c)) {
        report(node, c, 0);
    }
}

void edge_demand_thumbnail(struct edge_demand *d, const struct node *node,
                           const struct lifecycle_channel *c)
{
    if (take_turn(&d->reported_ns[WIRE_THUMBNAILS], node, REPEAT_NS)) {
        report(node, c, 1U << WIRE_THUMBNAILS);
    }
}

void edge_demand_audience(uint64_t *reported_ns, const struct node *node,
                          const struct lifecycle_channel *c)
{
    if (take_turn(reported_ns, node, REPEAT_NS)) {
        report(node, c, 0);
    }
}

bool edge_demand_is_pending(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    int64_t behind_us_max = (int64_t)r->part_target_ms * 1000 * BEHIND_PARTS;
    return r->has_paused && (!edge_rendition_ready(r) || c->end_us - r->end_us > behind_us_max);
}

void edge_demand_note(struct edge_demand *d, const struct lifecycle_channel *c)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        if (r->is_paused && r->id < WIRE_RENDITIONS) {
            d->resuming_until_us[r->id] =
                c->end_us + (int64_t)r->target_duration_ms * 1000 * RESUMING_TARGETS;
        }
    }
}

bool edge_demand_is_resuming(const struct edge_demand *d, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r)
{
    return r->id < WIRE_RENDITIONS && r->worker_epoch == c->worker_epoch &&
           (r->is_paused || c->end_us < d->resuming_until_us[r->id]);
}

/* An empty entry among the kept responses limits the checks, however many viewers come. */
void edge_demand_ladder(struct edge *e, const struct http_exchange *ex,
                        const struct edge_path *path)
{
    char name[NAME_LEN_MAX + 32], state[EDGE_STATE_MAX];
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, path->channel);
    if ((c != NULL && c->broadcast.id == path->broadcast) || !edge_is_demand(e, ex, path)) {
        return;
    }
    (void)snprintf(name, sizeof(name), "ladder %s %" PRIx64, path->channel, path->broadcast);
    (void)snprintf(state, sizeof(state), "%" PRIu64, env_now_ns(e->node->env) / REPEAT_LADDER_NS);
    struct http_body *mark = edge_kept_find(&e->kept, name, state);
    if (mark == NULL && (mark = http_body_copy("", 1)) != NULL) {
        edge_kept_add(&e->kept, name, state, mark);
        ladder_note_viewer(e->node, path->channel, path->broadcast);
    }
    http_body_unref(mark);
}

static int64_t complete_until_us(const struct lifecycle_rendition *r)
{
    const struct lifecycle_segment *s = r->segments[edge_complete_segments(r) - 1];
    return s->start_us + (int64_t)s->duration_us;
}

struct edge_demand_hold edge_demand_hold_of(const struct edge_demand *d,
                                            const struct lifecycle_channel *c,
                                            const struct lifecycle_rendition *r, uint64_t now_ns)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    struct edge_demand_hold hold = {.since_ns = now_ns};
    if (source != NULL && edge_rendition_ready(source) && edge_demand_is_resuming(d, c, r)) {
        hold.needed_us = complete_until_us(source);
    }
    return hold;
}

bool edge_demand_holds(const struct edge_demand_hold *hold, const struct lifecycle_channel *c,
                       const struct lifecycle_rendition *r, uint64_t now_ns)
{
    const uint64_t held_ns = now_ns - hold->since_ns;
    if (complete_until_us(r) + SAME_END_US < hold->needed_us) {
        return held_ns < (uint64_t)r->target_duration_ms * 1000000 * SEGMENTS_HOLD_TARGETS;
    }
    return edge_demand_is_pending(c, r) && held_ns < LIVE_EDGE_HOLD_NS;
}
