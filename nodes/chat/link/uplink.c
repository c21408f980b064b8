#include "nodes/chat/link/uplink.h"

#include <assert.h>
#include <stdio.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/timing/timing.h"
#include "nodes/upstream/to_homes.h"

#define PING_MS 200
/* A node has a link for each partition, and most of them are idle. Below a second, so that the
 * confirmation that one ping starts at the home is still fresh at the next. */
#define IDLE_PING_MS  800
#define SUSPECT_TICKS 6
#define GIVE_UP_TICKS 100
#define DIAL_MS       750
#define DIAL_MS_MAX   3000

METRIC_STATIC(counter, links_total, "weir_relay_command_links_total",
              "Command links that a node has accepted.");

static void drop(struct uplink *u, const char *reason)
{
    log_warn("relay_command_link_lost", "node=%s:%u reason=\"%s\"", u->active->hop.at.host,
             (unsigned)u->active->hop.at.port, reason);
    u->stream = NULL;
    u->is_unfit = false;
    u->events.lost(u->events.data);
}

static int on_frame(void *data, const struct frame *frame)
{
    struct hop_link *link = data;
    struct uplink *u = link->data;
    struct chat_link_message m;
    assert(link == u->active);
    if (!chat_link_parse(frame, &m)) {
        return WEIR_EPROTO;
    }
    if (m.type == CHAT_LINK_PONG) {
        u->is_proven = true;
        u->is_unfit = (m.number & CHAT_LINK_IS_UNFIT) != 0;
    } else {
        u->events.message(u->events.data, &m);
    }
    if (!u->is_unfit) {
        hop_link_stop(u->standby);
    }
    if (!u->is_unfit && u->is_proven) {
        link->failures = u->standby->failures = 0;
    }
    return 0;
}

static void on_opened(struct hop_link *link)
{
    struct uplink *u = link->data;
    if (link == u->standby) {
        drop(u, u->is_unfit ? "the node is drained or cut off" : "the node is silent");
        hop_link_stop(u->active);
        u->standby = u->active;
        u->active = link;
    }
    u->stream = link->stream;
    u->is_proven = false;
    metric_add(links_total, 1);
    u->events.connected(u->events.data);
}

static bool is_unreachable(const struct hop_link *link)
{
    return link->quiet_ticks >= timing_ms(TIMING_CHAT_LINK) / UPLINK_TICK_MS;
}

static void on_failed(struct hop_link *link, int status)
{
    struct uplink *u = link->data;
    upstream_failed(link->upstream, &link->hop);
    if (link == u->active && u->stream != NULL) {
        hop_link_stop(u->standby);
        drop(u, error_name(status));
        return;
    }
    if (link->failures == HOP_LINK_QUICK_RETRIES + 1) {
        log_warn("relay_command_link_refused", "node=%s:%u status=%d", link->hop.at.host,
                 (unsigned)link->hop.at.port, status);
    }
    if (link == u->active && is_unreachable(link)) {
        u->events.failed(u->events.data);
    }
}

/* When the whole cluster lacks leaders, no other node is better: so only a fresh one replaces an
 * unfit one. */
static void write_path(const struct uplink *u, char *ret_path, size_t size)
{
    if (u->partition == UPLINK_ANY_NODE) {
        (void)snprintf(ret_path, size, CHAT_LINK_PATH "%s", u->is_unfit ? "?" CHAT_LINK_FRESH : "");
    } else {
        (void)snprintf(ret_path, size, CHAT_LINK_PATH "?" CHAT_LINK_PARTITION "=%u%s", u->partition,
                       u->is_unfit ? "&" CHAT_LINK_FRESH : "");
    }
}

static bool route(struct hop_link *link, struct hop_dial *ret_dial)
{
    const struct uplink *u = link->data;
    char key[UPSTREAM_PARTITION_KEY_SIZE];
    upstream_partition_key(u->partition, key);
    if (upstream_choose(link->upstream, u->partition != UPLINK_ANY_NODE ? key : NULL, &link->hop) !=
        0) {
        return false;
    }
    write_path(u, ret_dial->path, sizeof(ret_dial->path));
    ret_dial->timeout_ms = (uint32_t)backoff(DIAL_MS, link->failures / 2, DIAL_MS_MAX);
    return link == u->active || link->hop.id != u->active->hop.id;
}

static const struct hop_link_kind command_link = {
    .protocol = CHAT_LINK_PROTOCOL,
    .route = route,
    .opened = on_opened,
    .failed = on_failed,
    .frames = {.frame_max = CHAT_LINK_FRAME_DOWN_MAX,
               .unsent_max = CHAT_LINK_UNSENT_MAX,
               .slice_ns = CHAT_LINK_SLICE_NS,
               .frame = on_frame},
};

int uplink_init(struct uplink *u, struct env *env, struct upstream *upstream, uint32_t partition,
                const struct uplink_events *events)
{
    *u = (struct uplink){.env = env, .partition = partition, .events = *events};
    u->active = &u->links[0];
    u->standby = &u->links[1];
    if (hop_link_init(u->active, env, upstream, &command_link, u) != 0 ||
        hop_link_init(u->standby, env, upstream, &command_link, u) != 0) {
        uplink_close(u);
        return WEIR_ENOMEM;
    }
    return 0;
}

void uplink_connect(struct uplink *u)
{
    hop_link_start(u->active);
}

/* By the clock, so that the pings of all links share one wake-up. */
static bool is_ping_due(const struct uplink *u, uint64_t now_ms, unsigned period_ms)
{
    return now_ms / period_ms != u->pinged_ms / period_ms;
}

static void check_open_link(struct uplink *u, bool has_requests)
{
    struct hop_link *link = u->active;
    uint64_t now_ms = env_now_ns(u->env) / 1000000;
    bool is_healthy_home = link->hop.is_home && u->is_proven && !u->is_unfit;
    if (!has_requests && is_healthy_home && !is_ping_due(u, now_ms, IDLE_PING_MS)) {
        link->quiet_ticks = 0; /* the home owes no answer */
        return;
    }
    if (link->quiet_ticks >= GIVE_UP_TICKS) {
        hop_link_fail(link, WEIR_ETIMEOUT);
        return;
    }
    if (is_ping_due(u, now_ms, PING_MS)) {
        u->pinged_ms = now_ms;
        u->is_proven = false;
        chat_link_put(u->stream, &(struct chat_link_message){.type = CHAT_LINK_PING});
    }
    if (u->is_unfit || link->quiet_ticks >= SUSPECT_TICKS) {
        upstream_failed(link->upstream, &link->hop);
        hop_link_start(u->standby);
    }
}

void uplink_tick(struct uplink *u, bool has_requests)
{
    hop_link_start(u->active);
    hop_link_tick(u->active);
    if (u->active->state == HOP_LINK_OPEN) {
        check_open_link(u, has_requests);
    } else if (u->active->state == HOP_LINK_NO_HOP && is_unreachable(u->active)) {
        u->events.failed(u->events.data);
    }
}

void uplink_stop(struct uplink *u)
{
    hop_link_stop(u->active);
    hop_link_stop(u->standby);
    u->active->failures = u->active->quiet_ticks = 0;
    u->stream = NULL;
    u->is_unfit = false;
}

void uplink_close(struct uplink *u)
{
    hop_link_close(u->active);
    hop_link_close(u->standby);
    u->stream = NULL;
}
