/* The source of a relay, or of a node that is no home: a WebSocket to the next hop of the channel.
 * It moves to another hop when that one fails or the tree changes. Viewers keep their cursors. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "nodes/edge/instant/protocol.h"
#include "nodes/edge/instant/source.h"
#include "nodes/upstream/links/hop_link.h"
#include "nodes/upstream/links/progress.h"
#include "nodes/upstream/revocation.h"

METRIC_STATIC(gauge, links_gauge, "weir_relay_instant_links",
              "Renditions that this relay receives in instant mode.");
METRIC_STATIC(counter, failures_total, "weir_relay_instant_failures_total",
              "Links of instant mode that were refused, broken or silent.");
METRIC_STATIC(counter, purges_total, "weir_relay_instant_purges_total",
              "Times that a purge dropped the buffered frames of a rendition.");

#define SILENT_POLLS      (600 / INSTANT_POLL_MS)
#define UNREACHABLE_POLLS (2000 / INSTANT_POLL_MS)
#define STALLED_POLLS     (PROGRESS_SILENCE_MS / INSTANT_POLL_MS)
#define DIAL_TIMEOUT_MS   700 /* grows with failures in a row: the hop may be far away */
#define DIAL_GROWTH_MAX   3

struct from_upstream {
    struct instant_source source;
    struct upstream_listener listener;
    enum instant_state state;
    struct hop_link link;
    bool is_rerouted;
    bool is_link_protected;  /* by its last notice */
    bool is_link_checked;    /* it was dialled for admitted viewers */
    unsigned unproven_polls; /* since a hop has shown that the video is live */
    unsigned stalled_polls;  /* since the link has opened, or has brought a picture */
};

static bool is_final(const struct from_upstream *u)
{
    return u->state >= INSTANT_ENDED;
}

static void hang_up(struct from_upstream *u)
{
    hop_link_stop(&u->link);
    u->source.has_moved = false;
}

static void enter(struct from_upstream *u, enum instant_state state)
{
    u->state = state;
    if (is_final(u)) {
        hang_up(u);
    }
    u->source.changed(&u->source);
}

/* Ends the source unless the relay may still serve its channel. */
static bool check_lease(struct from_upstream *u)
{
    const bool is_confirmed = upstream_is_confirmed(u->link.upstream);
    if (is_confirmed && upstream_covers_channel(u->link.upstream, u->source.channel)) {
        return true;
    }
    instant_source_withdraw(&u->source);
    /* With OFF, children keep this hop for their other channels. */
    enter(u, is_confirmed ? INSTANT_OFF : INSTANT_UNCONFIRMED);
    return false;
}

/* --- The link --- */

static void on_opened(struct hop_link *link)
{
    struct from_upstream *u = link->data;
    u->is_link_protected = false;
    u->stalled_polls = 0;
}

static int take_picture(struct from_upstream *u, const uint8_t *bytes, size_t n)
{
    struct wire_frame frame;
    if (wire_next(bytes, n, &frame, NULL) <= 0 || frame.size != n) {
        return WEIR_EPROTO;
    }
    u->source.is_protected = u->is_link_protected;
    u->stalled_polls = 0;
    return instant_source_take(&u->source, &frame, bytes, instant_source_now_ms(&u->source));
}

static void on_message(struct hop_link *link, const char *text, size_t n)
{
    struct from_upstream *u = link->data;
    bool is_picture = n > INSTANT_NOTICE_MAX;
    /* After a pause of the process, sockets are read before the lease's timer runs. */
    if (!check_lease(u)) {
        return;
    }
    if (instant_cues_take(&u->source.cues, text, n)) {
        u->source.changed(&u->source);
    } else if (is_picture && take_picture(u, (const uint8_t *)text, n) < 0) {
        hop_link_fail(link, WEIR_EPROTO);
    } else if (is_picture || strcmp(text, INSTANT_NOTICE_LIVE) == 0) {
        u->unproven_polls = 0;
        link->failures = 0;
        enter(u, INSTANT_LIVE);
    } else if (strcmp(text, INSTANT_NOTICE_PROTECTED) == 0) {
        u->is_link_protected = u->source.is_protected = true;
        u->source.changed(&u->source);
    } else if (strcmp(text, INSTANT_NOTICE_PUBLIC) == 0) {
        u->is_link_protected = false;
    } else if (strcmp(text, INSTANT_NOTICE_DROPPED) == 0) {
        u->source.is_dropped = true;
    }
}

static void on_failed(struct hop_link *link, int status)
{
    struct from_upstream *u = link->data;
    uint16_t code = link->close_code;
    if (status == INSTANT_STATUS_PROTECTED_ABSENT) {
        u->source.is_protected = true;
        enter(u, INSTANT_ENDED);
    } else if (status == 404 || code == INSTANT_CLOSE_ENDED) {
        if (status == 404 && instant_is_sound(u->source.rendition)) {
            u->source.is_dropped = true; /* an older home answers so during a broadcast, too */
        }
        enter(u, INSTANT_ENDED);
    } else if (status == INSTANT_STATUS_OFF || code == INSTANT_CLOSE_OFF ||
               status == WEIR_ETOOBIG) {
        enter(u, INSTANT_OFF);
    } else {
        u->source.has_moved = false;
        metric_add(failures_total, 1);
        upstream_failed(link->upstream, &link->hop);
    }
}

static bool route(struct hop_link *link, struct hop_dial *ret_dial)
{
    struct from_upstream *u = link->data;
    if (upstream_choose(link->upstream, u->source.channel, &link->hop) != 0) {
        return false;
    }
    u->is_link_checked = u->source.demand == INSTANT_FOR_ADMITTED;
    (void)snprintf(ret_dial->path, sizeof(ret_dial->path),
                   "/hls/%s/%s.ws?" INSTANT_WITH_CUES "=1%s", u->source.channel,
                   u->source.rendition, u->is_link_checked ? "" : "&" INSTANT_UNCHECKED "=1");
    ret_dial->timeout_ms = DIAL_TIMEOUT_MS * (1 + MIN(link->failures, DIAL_GROWTH_MAX));
    instant_source_relink(&u->source);
    return true;
}

static const struct hop_link_kind instant_link = {
    .protocol = INSTANT_PROTOCOL,
    .route = route,
    .opened = on_opened,
    .failed = on_failed,
    .message = on_message,
};

/* --- Polls --- */

static bool has_moved(struct from_upstream *u)
{
    struct upstream_hop hop;
    bool was_rerouted = u->is_rerouted;
    u->is_rerouted = false;
    return was_rerouted && upstream_choose(u->link.upstream, u->source.channel, &hop) == 0 &&
           hop.id != u->link.hop.id;
}

/* A node keeps sending during a move, so its link stays until the owner has another source. */
static void leave_hop(struct from_upstream *u)
{
    if (u->link.state == HOP_LINK_OPEN && u->link.hop.kind == UPSTREAM_NODE) {
        u->source.has_moved = true;
    } else if (u->link.state != HOP_LINK_PAUSED) {
        hang_up(u);
    }
}

/* A link has no messages upstream, so only a new one can tell the hop. */
static bool has_outdated_demand(const struct from_upstream *u)
{
    return u->source.demand ==
               (u->is_link_checked ? INSTANT_FOR_STRANGERS : INSTANT_FOR_ADMITTED) &&
           u->link.state != HOP_LINK_PAUSED;
}

/* A node that is cut off keeps sending notices. A link without pictures needs no successor. */
static void check_progress(struct from_upstream *u)
{
    if (u->link.state != HOP_LINK_OPEN || u->source.demand == INSTANT_FOR_STRANGERS ||
        ++u->stalled_polls < STALLED_POLLS) {
        return;
    }
    if (u->source.has_moved) {
        hang_up(u);
    } else {
        progress_check(u->link.upstream, &u->link.hop, u->source.channel);
    }
}

static void poll_link(struct instant_source *s)
{
    struct from_upstream *u = container_of(s, struct from_upstream, source);
    if (is_final(u) || !check_lease(u)) {
        return;
    }
    if (has_moved(u)) {
        leave_hop(u);
    }
    check_progress(u);
    if (has_outdated_demand(u)) {
        hang_up(u);
    }
    hop_link_start(&u->link);
    hop_link_tick(&u->link);
    if (u->link.state == HOP_LINK_OPEN && u->link.quiet_ticks > SILENT_POLLS) {
        hop_link_fail(&u->link, WEIR_ETIMEOUT);
    }
    if (++u->unproven_polls == UNREACHABLE_POLLS && !is_final(u)) {
        enter(u, INSTANT_UNREACHABLE);
    }
}

/* --- Events of the control link --- */

/* The new link carries the purge's stamp, so its hop knows the cut or the suspension. */
static void on_purge(void *data, const char *channel)
{
    struct from_upstream *u = data;
    if (is_final(u) || (channel != NULL && strcmp(channel, u->source.channel) != 0)) {
        return;
    }
    metric_add(purges_total, 1);
    hang_up(u);
    instant_source_withdraw(&u->source);
    if (u->state == INSTANT_LIVE) {
        enter(u, INSTANT_OPENING);
    }
    hop_link_start(&u->link);
}

static void on_revoked(void *data, const struct revocation *revocation)
{
    struct from_upstream *u = data;
    if (revocation_affects(revocation, u->source.channel)) {
        on_purge(u, NULL);
    }
}

static void on_lease(void *data, bool confirmed)
{
    struct from_upstream *u = data;
    if (!confirmed && !is_final(u)) {
        instant_source_withdraw(&u->source);
        enter(u, INSTANT_UNCONFIRMED);
    }
}

static void on_rerouted(void *data)
{
    struct from_upstream *u = data;
    u->is_rerouted = true;
}

/* --- The source --- */

static enum instant_state state(const struct instant_source *s)
{
    return ((const struct from_upstream *)s)->state;
}

/* A node sends a new link nothing that may be in a cut. */
static bool is_cut(const struct instant_source *s)
{
    return s->is_withdrawn;
}

static void destroy(struct instant_source *s)
{
    struct from_upstream *u = container_of(s, struct from_upstream, source);
    upstream_unlisten(&u->listener);
    hop_link_close(&u->link);
    instant_source_close(s);
    free(u);
    metric_add(links_gauge, -1);
}

struct instant_source *instant_from_upstream(struct node *node, const struct edge_path *path)
{
    static const struct instant_source_ops ops = {poll_link, state, is_cut, destroy};
    struct upstream *upstream = node->upstream != NULL ? node->upstream : node->to_homes;
    struct from_upstream *u = malloc(sizeof(*u));
    if (u == NULL) {
        return NULL;
    }
    *u = (struct from_upstream){.source = {.ops = &ops, .node = node},
                                .listener = {.data = u,
                                             .purge = on_purge,
                                             .revoked = on_revoked,
                                             .lease = on_lease,
                                             .rerouted = on_rerouted},
                                .state = upstream_is_confirmed(upstream) ? INSTANT_OPENING
                                                                         : INSTANT_UNCONFIRMED};
    if (hop_link_init(&u->link, node->env, upstream, &instant_link, u) != 0) {
        free(u);
        return NULL;
    }
    instant_source_init(&u->source, path);
    upstream_listen(upstream, &u->listener);
    metric_add(links_gauge, 1);
    return &u->source;
}
