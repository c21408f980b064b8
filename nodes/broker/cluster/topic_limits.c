#include "nodes/broker/cluster/topic_limits.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/logging.h"
#include "nodes/broker/broker_priv.h"

static_assert(CONFIG_TOPICS_MAX <= 64, "a bit for each topic");

/* The high half identifies the topic, the low half its limits. */
static uint64_t checksum(const struct config_topic *t)
{
    uint8_t limits[4 * 8];
    store_le64(limits, t->retain_ms);
    store_le64(limits + 8, t->retain_mib);
    store_le64(limits + 16, t->compact);
    store_le64(limits + 24, t->tombstone_ms);
    return (uint64_t)crc32c(0, t->name, strlen(t->name)) << 32 | crc32c(0, limits, sizeof(limits));
}

unsigned topic_limits_checksums(const struct config *config, uint64_t ret_sums[CONFIG_TOPICS_MAX])
{
    for (uint32_t i = 0; i < config->n_topics; i++) {
        ret_sums[i] = checksum(&config->topics[i]);
    }
    return config->n_topics;
}

static uint64_t differing_topics(const struct config *config, const Weir__Room *m)
{
    uint64_t differing = 0;
    for (uint32_t i = 0; i < config->n_topics; i++) {
        uint64_t own = checksum(&config->topics[i]);
        for (size_t k = 0; k < m->n_topic_limits; k++) {
            if (m->topic_limits[k] >> 32 == own >> 32 && m->topic_limits[k] != own) {
                differing |= UINT64_C(1) << i;
            }
        }
    }
    return differing;
}

static void report(const struct broker *b, uint32_t peer_id, uint64_t topics)
{
    for (uint32_t i = 0; i < b->config->n_topics && b->shard == 0; i++) {
        if ((topics >> i & 1) != 0) {
            log_warn("topic_limits_differ",
                     "topic=%s node_id=%u reason=\"its log.topic line differs; no records are "
                     "deleted until all lines agree\"",
                     b->config->topics[i].name, peer_id);
        }
    }
}

void topic_limits_take(struct broker *b, uint32_t peer_id, const Weir__Room *m)
{
    struct topic_limits *l = &b->topic_limits;
    uint64_t differing = differing_topics(b->config, m);
    unsigned i = 0;
    while (i < l->n_peers && l->peers[i].id != peer_id) {
        i++;
    }
    if (i == CLUSTER_NODES_MAX || l->peers[i].differing == differing) {
        return;
    }
    report(b, peer_id, differing & ~l->peers[i].differing);
    l->n_peers += i == l->n_peers;
    l->peers[i].id = peer_id;
    l->peers[i].differing = differing;
    topic_limits_apply(b);
}

/* A bit for each line. */
static uint64_t differing_lines(const struct broker *b)
{
    const struct topic_limits *l = &b->topic_limits;
    uint64_t differing = 0;
    for (unsigned i = 0; i < l->n_peers; i++) {
        const struct cluster_node *n = cluster_node(&b->cluster_view.cluster, l->peers[i].id);
        if (n == NULL || n->state != CLUSTER_REMOVED) {
            differing |= l->peers[i].differing;
        }
    }
    return differing;
}

bool topic_limits_differ(const struct broker *b, const struct config_topic *line)
{
    return (differing_lines(b) >> (line - b->config->topics) & 1) != 0;
}

void topic_limits_apply(struct broker *b)
{
    if (b->topic_limits.n_peers == 0) {
        return; /* no line has ever differed */
    }
    for (uint32_t i = 0; i < b->cluster_view.cluster.n_configured; i++) {
        const struct replica *r = b->replicas[i];
        if (r->group != NULL) {
            group_set_keeps_all(r->group, topic_limits_differ(b, r->topic->line));
        }
    }
    metric_set(b->metrics.topics_differing, __builtin_popcountll(differing_lines(b)));
}
