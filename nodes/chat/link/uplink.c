#include "nodes/chat/link/uplink.h"

#include <stdio.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/upstream/to_homes.h"

#define PING_MS 200
/* A node has a link for each partition, and most of them are idle. Below a second, so that the
 * confirmation that one ping starts at the home is still fresh at the next. */
#define IDLE_PING_MS 800
/* Silence is counted in ticks, so that a pause of this process is not taken for the node's. */
#define SUSPECT_TICKS     6
#define UNREACHABLE_TICKS 30
#define GIVE_UP_TICKS     100
#define PAUSE_TICKS_MAX   5
#define QUICK_ATTEMPTS    3
#define DIAL_MS           750
#define DIAL_MS_MAX       3000

METRIC_STATIC(counter, links_total, "weir_relay_command_links_total",
              "Command links that a node has accepted.");

void uplink_init(struct uplink *u, struct env *env, struct upstream *upstream, uint32_t partition,
                 const struct uplink_events *events)
{
    *u = (struct uplink){
        .env = env, .upstream = upstream, .partition = partition, .events = *events};
}

static bool is_suspect(const struct uplink *u)
{
    return u->is_unfit || u->quiet_ticks >= SUSPECT_TICKS;
}

static void drop(struct uplink *u, const char *reason)
{
    log_warn("relay_command_link_lost", "node=%s:%u reason=\"%s\"", u->hop.at.host,
             (unsigned)u->hop.at.port, reason);
    chat_link_close(u->stream);
    u->stream = NULL;
    u->is_unfit = false;
    u->events.lost(u->events.data);
}

static void on_message(void *data, const struct chat_link_message *m)
{
    struct uplink *u = data;
    u->quiet_ticks = 0;
    if (m->type != CHAT_LINK_PONG) {
        u->events.message(u->events.data, m);
        return;
    }
    u->is_proven = true;
    u->is_unfit = (m->number & CHAT_LINK_IS_UNFIT) != 0;
    if (!u->is_unfit) {
        u->failures = 0;
        u->pause_ticks = 0;
    }
}

static void count_failure(struct uplink *u)
{
    if (++u->failures >= QUICK_ATTEMPTS) {
        u->pause_ticks = (unsigned)backoff(1, u->failures - QUICK_ATTEMPTS, PAUSE_TICKS_MAX);
    }
}

static void on_broken(void *data, int status)
{
    struct uplink *u = data;
    upstream_failed(u->upstream, &u->hop);
    count_failure(u);
    drop(u, error_name(status));
    uplink_connect(u);
}

static void adopt(struct uplink *u, struct env_stream *socket, const uint8_t *early, size_t n)
{
    const struct chat_link_events events = {u, on_message, on_broken};
    if (u->stream != NULL) {
        drop(u, u->is_unfit ? "the node is drained or cut off" : "the node is silent");
    }
    u->stream = chat_link_new(u->env, socket, CHAT_LINK_FRAME_DOWN_MAX, &events);
    if (u->stream != NULL) {
        u->hop = u->dialled;
        u->is_proven = false;
        u->quiet_ticks = 0;
        metric_add(links_total, 1);
        u->events.connected(u->events.data);
        chat_link_start(u->stream, early, n);
    }
}

static void on_dialled(void *data, int status, struct env_stream *socket, const uint8_t *early,
                       size_t n)
{
    struct uplink *u = data;
    u->call = NULL;
    if (socket != NULL && u->stream != NULL && !is_suspect(u)) {
        env_stream_close(socket, NULL, NULL); /* the old node has recovered */
        return;
    }
    if (socket != NULL) {
        adopt(u, socket, early, n);
        return;
    }
    if (u->failures == QUICK_ATTEMPTS) {
        log_warn("relay_command_link_refused", "node=%s:%u status=%d", u->dialled.at.host,
                 (unsigned)u->dialled.at.port, status);
    }
    upstream_failed(u->upstream, &u->dialled);
    count_failure(u);
    if (u->stream == NULL && u->quiet_ticks >= UNREACHABLE_TICKS) {
        u->events.unreachable(u->events.data);
    }
    uplink_connect(u);
}

static int choose(struct uplink *u)
{
    char key[UPSTREAM_PARTITION_KEY_SIZE];
    upstream_partition_key(u->partition, key);
    return upstream_choose(u->upstream, u->partition != UPLINK_ANY_NODE ? key : NULL, &u->dialled);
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

static void dial(struct uplink *u)
{
    struct error err;
    if (u->call != NULL || u->pause_ticks > 0) {
        return;
    }
    if (u->stream != NULL) {
        upstream_failed(u->upstream, &u->hop);
    }
    if (choose(u) < 0 || (u->stream != NULL && u->dialled.id == u->hop.id)) {
        return;
    }
    upstream_hop_add_link_header(u->upstream, &u->dialled);
    char path[64];
    write_path(u, path, sizeof(path));
    uint32_t timeout_ms = (uint32_t)backoff(DIAL_MS, u->failures / 2, DIAL_MS_MAX);
    const struct http_call_options options = upstream_request(&u->dialled, path, timeout_ms, 4096);
    if (http_dial_upgrade(u->dialled.client, &options, CHAT_LINK_PROTOCOL, on_dialled, u, &u->call,
                          &err) < 0) {
        u->call = NULL;
        upstream_failed(u->upstream, &u->dialled);
        count_failure(u);
    }
}

void uplink_connect(struct uplink *u)
{
    if (u->stream == NULL) {
        dial(u);
    }
}

/* By the clock, so that the pings of all links share one wake-up. */
static bool is_ping_due(const struct uplink *u, uint64_t now_ms, unsigned period_ms)
{
    return now_ms / period_ms != u->pinged_ms / period_ms;
}

static bool is_healthy_home(const struct uplink *u)
{
    return u->stream != NULL && u->hop.is_home && u->is_proven && !u->is_unfit;
}

void uplink_tick(struct uplink *u, bool has_requests)
{
    uint64_t now_ms = env_now_ns(u->env) / 1000000;
    if (!has_requests && is_healthy_home(u) && !is_ping_due(u, now_ms, IDLE_PING_MS)) {
        u->quiet_ticks = 0; /* the home owes no answer */
        return;
    }
    u->quiet_ticks++;
    if (u->pause_ticks > 0) {
        u->pause_ticks--;
    }
    if (u->stream != NULL && u->quiet_ticks >= GIVE_UP_TICKS) {
        upstream_failed(u->upstream, &u->hop);
        drop(u, "the node is silent");
    }
    if (u->stream != NULL && is_ping_due(u, now_ms, PING_MS)) {
        u->pinged_ms = now_ms;
        u->is_proven = false;
        chat_link_put(u->stream, &(struct chat_link_message){.type = CHAT_LINK_PING});
    }
    if (u->stream == NULL || is_suspect(u)) {
        dial(u);
    }
    if (u->stream == NULL && u->call == NULL && u->pause_ticks == 0 &&
        u->quiet_ticks >= UNREACHABLE_TICKS) {
        u->events.unreachable(u->events.data);
    }
}

void uplink_close(struct uplink *u)
{
    if (u->call != NULL) {
        http_call_cancel(u->call);
    }
    if (u->stream != NULL) {
        chat_link_close(u->stream);
    }
    *u = (struct uplink){
        .env = u->env, .upstream = u->upstream, .partition = u->partition, .events = u->events};
}
