#include "nodes/relay/control.h"

#include <sys/param.h>
#include <sys/resource.h>

#include "base/descriptors.h"
#include "base/metrics.h"
#include "net/http/relayed.h"
#include "net/http/traffic.h"
#include "nodes/program/version.h"
#include "nodes/upstream/control.h"

/* Other parts register these metrics, with their descriptions, before the link starts. */
static uint64_t gauge(const char *name)
{
    return (uint64_t)metric_value(metric_gauge(name, "", "Open connections."));
}

static uint64_t requests(const char *name, const char *labels)
{
    return (uint64_t)metric_value(metric_counter(name, labels, "Requests."));
}

static uint64_t hits_of(const char *name)
{
    return requests(name, "result=\"hit\"") + requests(name, "result=\"combined\"");
}

static uint64_t total_of(const char *name)
{
    return hits_of(name) + requests(name, "result=\"miss\"");
}

static uint64_t us_of(struct timeval t)
{
    return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_usec;
}

/* `max` 0: no limit. */
static unsigned per_cent(uint64_t n, uint64_t max)
{
    return max > 0 ? (unsigned)MIN(n * 100 / max, 100) : 0;
}

/* This warns before connections are refused. A viewer whom instant mode refuses takes LL-HLS, so
 * that limit does not count. */
static unsigned fill_of(const struct node *node, uint64_t connections)
{
    return MAX(per_cent(gauge("weir_chat_connections"), node->config->chat_connections_max),
               per_cent(connections, descriptors_share(DESCRIPTORS_HTTP)));
}

static void measure(void *data, struct control_figures *ret)
{
    const struct node *node = data;
    struct rusage usage = {0};
    (void)getrusage(RUSAGE_SELF, &usage);
    ret->cpu_us = us_of(usage.ru_utime) + us_of(usage.ru_stime);
    ret->hits = hits_of("weir_relay_requests_total");
    ret->requests = total_of("weir_relay_requests_total");
    ret->downstream_requests = total_of("weir_relay_downstream_requests_total");
    ret->sent_bytes = traffic_sent_bytes();
    ret->troubled_addresses = traffic_count_troubled(env_now_ns(node->env));
    ret->websockets = gauge("weir_chat_connections") + gauge("weir_edge_instant_viewers");
    ret->connections = http_server_connections(node->http) + ret->websockets;
    ret->fill = fill_of(node, ret->connections);
}

static int start(struct node *node, void **ret_state, struct error *err)
{
    const struct control_options options = {.version = program_version,
                                            .config = node->directory,
                                            .http = node->http,
                                            .measure = measure,
                                            .data = node};
    *ret_state = upstream_control(node->upstream);
    return control_start(*ret_state, &options, err);
}

static void stop(void *state, void (*cb)(void *data), void *data)
{
    control_stop(state);
    cb(data);
}

const struct role relay_control = {.name = "control", .start = start, .stop = stop};
