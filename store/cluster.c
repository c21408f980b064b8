/* The other nodes, as puts (replicate.c) and reads (fetch.c) see them. Both go through a list of
 * candidates, in which nodes without a recent failure come first. */
#include <stdlib.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "config/config.h"
#include "net/http/streamed.h"
#include "store/cluster_priv.h"

#define ERROR_BODY_MAX    1024
#define CALL_BYTES_PER_MS 4096
/* To one node. All may stay open, because the parts of many streams come in bursts. */
#define CONNECTIONS_MAX 64
#define OPENING_MAX     2
/* For this long, a failed node is chosen last. */
#define FAILED_NS 3000000000u

const char *store_peer_name(const struct store_cluster *c, unsigned peer)
{
    return peer == 0 ? c->self_name : c->peers[peer].node->name;
}

void store_peer_failed(struct store_cluster *c, unsigned peer, enum store_priority priority,
                       const char *what, int status)
{
    uint64_t now = env_now_ns(c->env);
    if (now >= c->peers[peer].health[priority].failed_until_ns) {
        log_warn("store_node_failed", "node=%s what=%s status=%d", store_peer_name(c, peer), what,
                 status);
    }
    metric_add(c->failures, 1);
    c->peers[peer].health[priority].failed_until_ns = now + FAILED_NS;
}

int store_cluster_new(struct env *env, struct store *local, struct http_client *http,
                      const struct config *config, struct store_cluster **ret_cluster,
                      struct error *err)
{
    struct store_cluster *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "store cluster: out of memory");
    }
    c->env = env;
    c->local = local;
    c->http = http;
    c->self_name = config_self(config)->name;
    c->config = config;
    c->n_peers = 1;
    list_init(&c->replications);
    c->hedges = metric_counter("weir_store_hedges_total", "",
                               "Parts also sent to another node because one was slow.");
    c->failures =
        metric_counter("weir_store_node_failures_total", "", "Failed requests to other nodes.");
    c->remote_gets =
        metric_counter("weir_store_remote_gets_total", "", "Reads of media from other nodes.");
    c->fetch_joined = metric_counter("weir_store_fetch_joined_total", "",
                                     "Reads that shared another reader's request.");
    *ret_cluster = c;
    return 0;
}

const char *store_priority_query(enum store_priority priority)
{
    return priority == STORE_LIVE ? "" : "&background=1";
}

/* NULL: out of memory. */
static struct http_client *open_client(struct store_cluster *c, const struct store_call *call)
{
    static const struct http_client_limits limits = {CONNECTIONS_MAX, OPENING_MAX, CONNECTIONS_MAX};
    struct store_traffic *traffic = &c->traffic[call->priority];
    struct http_client **client = call->is_put ? &traffic->puts : &traffic->reads;
    if (*client == NULL && http_client_new_like(c->http, client) == 0) {
        http_client_limit(*client, &limits);
    }
    return *client;
}

int store_call_peer(struct store_cluster *c, const struct store_call *call, http_call_cb cb,
                    void *data, struct http_call **ret_call)
{
    const struct config_address *at = config_internal(c->config, c->peers[call->peer].node);
    size_t bytes = call->body != NULL ? call->body->len : call->size;
    const struct http_call_options options = {.method = call->is_put ? "PUT" : "GET",
                                              .host = at->host,
                                              .port = at->port,
                                              .path = call->path,
                                              .secret = c->config->secret,
                                              .body = call->body,
                                              .timeout_ms = call->timeout_ms +
                                                            (uint32_t)(bytes / CALL_BYTES_PER_MS),
                                              .response_max = call->size + ERROR_BODY_MAX};
    struct http_client *client = open_client(c, call);
    return client != NULL ? http_call(client, &options, cb, data, ret_call, NULL) : WEIR_ENOMEM;
}

static void close_client(struct http_client *client)
{
    if (client != NULL) {
        http_client_free(client);
    }
}

void store_cluster_free(struct store_cluster *c)
{
    if (c == NULL) {
        return;
    }
    c->closing = true;
    store_replicate_close(c);
    store_fetch_close(c);
    for (unsigned i = 0; i < STORE_PRIORITIES; i++) {
        close_client(c->traffic[i].puts);
        close_client(c->traffic[i].reads);
    }
    free(c);
}
