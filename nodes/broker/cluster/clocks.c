#include "nodes/broker/cluster/clocks.h"

#include <stdio.h>

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"

#define COMPARE_NS 1000000000u

static bool has_clock(const struct cluster_node *n)
{
    return n != NULL && !n->node.no_log && n->state != CLUSTER_REMOVED;
}

void clocks_take(struct broker *b, uint32_t peer_id, int64_t wall_ms)
{
    if (wall_ms > 0 && has_clock(cluster_node(&b->cluster_view.cluster, peer_id))) {
        cluster_clock_received(&b->clocks.cluster, peer_id, wall_ms, env_now_ns(b->env));
    }
}

/* --- Skew --- */

static struct clock_node *clock_node(struct clocks *c, const struct config_node *node)
{
    char labels[CONFIG_NAME_MAX + 16];
    unsigned i = 0;
    while (i < c->n_nodes && c->nodes[i].id != node->id) {
        i++;
    }
    if (i == CLUSTER_NODES_MAX) {
        return NULL;
    }
    if (i == c->n_nodes) {
        (void)snprintf(labels, sizeof(labels), "node=\"%s\"", node->name);
        c->nodes[c->n_nodes++] = (struct clock_node){
            .id = node->id,
            .skew =
                metric_gauge("weir_cluster_clock_skew_ms", labels,
                             "How far the node's clock is ahead of the median of all nodes, ms."),
        };
    }
    return &c->nodes[i];
}

static void report(struct broker *b, const struct config_node *node, int64_t skew_ms)
{
    struct clock_node *n = clock_node(&b->clocks, node);
    bool skewed = skew_ms > CLUSTER_CLOCK_SLACK_MS || skew_ms < -CLUSTER_CLOCK_SLACK_MS;
    if (n == NULL) {
        return;
    }
    metric_set(n->skew, skew_ms);
    if (skewed != n->skewed) {
        log_event(skewed ? LOG_WARN : LOG_INFO, skewed ? "clock_skew" : "clock_right",
                  "node=%s skew_ms=%lld reason=\"%s\"", node->name, (long long)skew_ms,
                  skewed ? "its clock differs from those of the other nodes: check its time "
                           "synchronisation"
                         : "its clock agrees with those of the other nodes again");
    }
    n->skewed = skewed;
}

void clocks_tick(struct broker *b, uint64_t now_ns)
{
    const struct cluster *cluster = &b->cluster_view.cluster;
    int64_t wall_ms = env_wall_ms(b->env), skew_ms;
    unsigned members = 0;
    for (unsigned i = 0; i < cluster->n_nodes; i++) {
        members += has_clock(&cluster->nodes[i]);
    }
    cluster_clock_tick(&b->clocks.cluster, members, wall_ms, now_ns);
    if (b->shard > 0 || now_ns - b->clocks.compared_ns < COMPARE_NS) {
        return; /* all shards see the same clocks */
    }
    b->clocks.compared_ns = now_ns;
    (void)clock_node(&b->clocks, b->self); /* its metric exists also without another clock */
    for (unsigned i = 0; i < cluster->n_nodes; i++) {
        const struct config_node *node = &cluster->nodes[i].node;
        if (!has_clock(&cluster->nodes[i])) {
            continue;
        }
        (void)clock_node(&b->clocks, node); /* now, because a later lack of memory would abort */
        if (cluster_clock_skew(&b->clocks.cluster, node->id == b->self->id ? 0 : node->id, wall_ms,
                               now_ns, &skew_ms)) {
            report(b, node, skew_ms);
        }
    }
}

int64_t clocks_now_ms(const struct broker *b)
{
    return cluster_clock_ms(&b->clocks.cluster, env_wall_ms(b->env), env_now_ns(b->env), 0);
}

bool clocks_passed(const struct broker *b, uint64_t age_ms, int64_t *ret_ms)
{
    return cluster_clock_passed(&b->clocks.cluster, env_wall_ms(b->env), env_now_ns(b->env), age_ms,
                                ret_ms);
}
