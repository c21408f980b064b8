#include "nodes/upstream/health.h"

#include <stdlib.h>

#include "base/address.h"
#include "base/backoff.h"
#include "base/logging.h"
#include "base/map.h"
#include "base/metrics.h"
#include "nodes/upstream/links/progress.h"
#include "nodes/upstream/upstream_priv.h"

#define PROBE_FIRST_US   500000U
#define PROBE_MAX_US     4000000U
#define RELAPSE_MAX_US   60000000U
#define REMEMBER_US      60000000U
#define SIBLING_US       3000000U
#define PROBE_TIMEOUT_MS 2000
#define ANSWER_MAX       4096
#define RANK_UNREACHED   (UINT64_C(1) << 63)

METRIC_STATIC(counter, failures, "weir_relay_hop_failures_total",
              "Times that a parent relay or a node was replaced after a failure.");

/* It outlasts the recovery by REMEMBER_US. A hop that answers probes but fails requests would
 * otherwise stall viewers again and again. */
struct outage {
    struct map_link link;
    struct upstream *upstream;
    struct upstream_hop hop;
    struct env_timer timer;
    struct http_call *probe;
    uint64_t failed_ns; /* 0: recovered */
    uint64_t held_until_ns;
    unsigned failed_probes, relapses;
    bool is_unready; /* it has answered its last probe, but not with 200 */
};

static struct outage *find(const struct upstream *u, uint64_t hop_id)
{
    MAP_FIND(it, &u->outages, (uint32_t)hop_id)
    {
        struct outage *o = container_of(it, struct outage, link);
        if (o->hop.id == hop_id) {
            return o;
        }
    }
    return NULL;
}

static void outage_free(struct outage *o)
{
    if (o->probe != NULL) {
        http_call_cancel(o->probe);
    }
    env_timer_close(&o->timer);
    map_remove(&o->upstream->outages, &o->link);
    free(o);
}

static void on_forget(struct env_timer *timer)
{
    outage_free(timer->data);
}

static void on_probe_due(struct env_timer *timer);

static void log_unready(const struct outage *o, int status)
{
    const char *hop = ADDRESS_TEXT(o->hop.at.host, o->hop.at.port);
    if (status < 0) {
        log_warn("relay_hop_unready", "hop=%s reason=\"%s\"", hop, error_name(status));
    } else {
        log_warn("relay_hop_unready", "hop=%s status=%d", hop, status);
    }
}

static void on_probed(void *data, int status, struct http_body *body)
{
    struct outage *o = data;
    (void)body;
    o->probe = NULL;
    o->is_unready = status > 0 && status != 200;
    if (status != 200) {
        if (o->failed_probes++ == 0) {
            log_unready(o, status);
        }
        env_timer_start(&o->timer, backoff(PROBE_FIRST_US, o->failed_probes, PROBE_MAX_US),
                        on_probe_due);
        return;
    }
    log_info("relay_hop_recovered", "hop=%s", ADDRESS_TEXT(o->hop.at.host, o->hop.at.port));
    o->failed_ns = 0;
    o->relapses++;
    env_timer_start(&o->timer, REMEMBER_US, on_forget);
    upstream_reroute(o->upstream);
}

/* The status does not matter: older nodes lack the route. */
static void on_link_checked(void *data, int status, struct http_body *body)
{
    on_probed(data, status > 0 ? 200 : status, body);
}

/* A link that loses only large packets passes the small probe. */
static void on_readiness(void *data, int status, struct http_body *body)
{
    struct outage *o = data;
    if (status != 200 || o->hop.kind != UPSTREAM_NODE) {
        on_probed(o, status, body);
        return;
    }
    struct upstream_hop hop = o->hop;
    if (hop.is_home) {
        to_homes_add_token(o->upstream, &hop, UPSTREAM_TOKEN_HEADER);
    } else {
        upstream_hop_add_header(&hop, UPSTREAM_TOKEN_HEADER, o->upstream->config->relay_token);
    }
    int rc = progress_request(&hop, "", on_link_checked, o, &o->probe);
    if (rc != 0) {
        on_probed(o, rc, NULL);
    }
}

static void on_probe_due(struct env_timer *timer)
{
    struct outage *o = timer->data;
    if (!upstream_has_hop(o->upstream, o->hop.id)) {
        outage_free(o);
        return;
    }
    const struct http_call_options options =
        upstream_request(&o->hop, "/readyz", PROBE_TIMEOUT_MS, ANSWER_MAX);
    int rc = http_call(o->hop.client, &options, on_readiness, o, &o->probe, NULL);
    if (rc != 0) {
        on_probed(o, rc, NULL);
    }
}

static struct outage *outage_new(struct upstream *u, const struct upstream_hop *hop)
{
    struct outage *o = calloc(1, sizeof(*o));
    if (o == NULL || env_timer_init(u->env, &o->timer) != 0) {
        free(o);
        return NULL;
    }
    o->upstream = u;
    o->hop = *hop;
    o->hop.headers[0] = '\0';
    o->timer.data = o;
    map_add(&u->outages, &o->link, (uint32_t)hop->id);
    return o;
}

void upstream_failed(struct upstream *u, const struct upstream_hop *hop)
{
    struct outage *o = find(u, hop->id);
    if (o == NULL && !u->is_closed) {
        o = outage_new(u, hop);
    }
    if (o == NULL) {
        return;
    }
    bool was_failed = o->failed_ns != 0;
    o->failed_ns = env_now_ns(u->env) | 1;
    if (was_failed) {
        return;
    }
    if (hop->kind == UPSTREAM_SIBLING) { /* no probe: its parent restarts it at a new address */
        env_timer_start(&o->timer, SIBLING_US, on_forget);
        return;
    }
    log_warn("relay_hop_failed", "hop=%s", ADDRESS_TEXT(hop->at.host, hop->at.port));
    metric_add(failures, 1);
    o->failed_probes = 0;
    env_timer_start(&o->timer, backoff(PROBE_FIRST_US, o->relapses, RELAPSE_MAX_US), on_probe_due);
    upstream_reroute(u);
}

uint64_t health_failed_ns(const struct upstream *u, uint64_t hop_id)
{
    const struct outage *o = find(u, hop_id);
    return o != NULL ? o->failed_ns : 0;
}

uint64_t health_rank(const struct upstream *u, uint64_t hop_id)
{
    const struct outage *o = find(u, hop_id);
    if (o == NULL || o->failed_ns == 0) {
        return 0;
    }
    return o->is_unready ? o->failed_ns : o->failed_ns + RANK_UNREACHED;
}

bool health_is_worth_trying(const struct upstream *u, uint64_t hop_id,
                            const struct upstream_hop *first)
{
    uint64_t rank = health_rank(u, hop_id);
    return rank == 0 || (rank < RANK_UNREACHED && health_rank(u, first->id) != 0);
}

void health_hold_down(struct upstream *u, const struct upstream_hop *hop, unsigned hold_s)
{
    upstream_failed(u, hop);
    struct outage *o = find(u, hop->id);
    if (o != NULL) {
        o->held_until_ns = env_now_ns(u->env) + hold_s * UINT64_C(1000000000);
    }
}

bool health_is_held_down(const struct upstream *u, uint64_t hop_id)
{
    const struct outage *o = find(u, hop_id);
    return o != NULL && env_now_ns(u->env) < o->held_until_ns;
}

void health_close(struct upstream *u)
{
    MAP_FOREACH(it, &u->outages)
    {
        outage_free(container_of(it, struct outage, link));
    }
}
