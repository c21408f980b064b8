/* For Kafka's clients, each shard of each node with a `kafka` address is a broker. */
#ifndef NODES_BROKER_KAFKA_BROKERS_H
#define NODES_BROKER_KAFKA_BROKERS_H

#include "nodes/broker/cluster/cluster.h"

#define KAFKA_NO_BROKER (-1)

struct broker;

struct kafka_broker {
    int32_t id;
    const char *host, *rack; /* valid until the cluster changes */
    int32_t port;
};

/* The node's id times SHARDS_MAX, plus the shard. KAFKA_NO_BROKER for node 0. */
int32_t kafka_broker_id(uint32_t node_id, uint32_t shard);
/* The node in a broker's id. 0, which no node has: the id is negative, or names no shard. */
uint32_t kafka_broker_node(const struct broker *b, int32_t id);
/* False: the node is no member with the log, or has no `kafka` address. */
bool kafka_broker_of(const struct broker *b, uint32_t node_id, uint32_t shard,
                     struct kafka_broker *ret_broker);

#endif
