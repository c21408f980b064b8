#include "nodes/broker/kafka/brokers.h"

#include <assert.h>

#include "nodes/broker/broker_priv.h"

static_assert(CONFIG_KAFKA_ID_MAX * SHARDS_MAX + (SHARDS_MAX - 1) <= INT32_MAX, "ids are int32");

int32_t kafka_broker_id(uint32_t node_id, uint32_t shard)
{
    if (node_id == 0 || node_id > CONFIG_KAFKA_ID_MAX) {
        return KAFKA_NO_BROKER;
    }
    return (int32_t)(node_id * SHARDS_MAX + shard);
}

uint32_t kafka_broker_node(const struct broker *b, int32_t id)
{
    return id >= 0 && (uint32_t)id % SHARDS_MAX < b->n_shards ? (uint32_t)id / SHARDS_MAX : 0;
}

/* Each node writes its own `kafka` address to `meta` (cluster/own_line.h). */
static const struct config_node *addresses_of(const struct broker *b, uint32_t node_id)
{
    const struct cluster_node *member = cluster_node(&b->cluster_view.cluster, node_id);
    if (node_id == b->self->id) {
        return b->self;
    }
    if (member == NULL || member->state == CLUSTER_REMOVED || member->node.no_log) {
        return NULL;
    }
    return own_line_addresses(b, member);
}

bool kafka_broker_of(const struct broker *b, uint32_t node_id, uint32_t shard,
                     struct kafka_broker *ret_broker)
{
    const struct config_node *node = addresses_of(b, node_id);
    int32_t id = kafka_broker_id(node_id, shard);
    if (node == NULL || node->kafka.port == 0 || id == KAFKA_NO_BROKER) {
        return false;
    }
    *ret_broker = (struct kafka_broker){.id = id,
                                        .host = node->kafka.host,
                                        .rack = node->name,
                                        .port = shard_port(node->kafka.port, shard)};
    return true;
}
