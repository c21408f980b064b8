/* Retention and compaction of a topic come from each node's log.topic line, and a leader's decision
 * deletes records on all replicas. So the nodes compare their lines, and a topic loses nothing
 * while they differ.
 *
 * Limits are in every Room message (proto/meta.proto), which precedes all votes on a link: a leader
 * knows those of its voters. A node's last message counts until the node is removed. Loop
 * thread. */
#ifndef NODES_BROKER_CLUSTER_TOPIC_LIMITS_H
#define NODES_BROKER_CLUSTER_TOPIC_LIMITS_H

#include "nodes/broker/cluster/cluster.h"
#include "proto/meta.pb-c.h"

struct broker;

struct topic_limits {
    struct {
        uint32_t id;
        uint64_t differing; /* bits by position in this node's configuration */
    } peers[CLUSTER_NODES_MAX];
    unsigned n_peers;
};

/* Returns their number. */
unsigned topic_limits_checksums(const struct config *config, uint64_t ret_sums[CONFIG_TOPICS_MAX]);
void topic_limits_take(struct broker *b, uint32_t peer_id, const Weir__Room *m);
bool topic_limits_differ(const struct broker *b, const struct config_topic *line);
/* Informs the groups, and sets the metric. */
void topic_limits_apply(struct broker *b);

#endif
