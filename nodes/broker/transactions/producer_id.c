/* Any broker issues producer ids, without asking another one. An id has these bits:
 *
 *   42  the cluster's time in ms, which tells a partition whether it may have forgotten the id
 *    6  the node's position among all nodes that the cluster ever had
 *    4  the shard
 *   11  a counter
 *
 * The counter starts at a random value in each millisecond. That covers the cases in which time and
 * position can repeat: a clock that was set back during a restart, and a node that is joining. */
#include <assert.h>
#include <sys/param.h>

#include "config/shard.h"
#include "nodes/broker/groups/coordinator_priv.h"

#define COUNTER_BITS 11
#define COUNTS       (1u << COUNTER_BITS)
static_assert(CLUSTER_NODES_MAX * SHARDS_MAX * COUNTS <= 1u << PRODUCER_UNIQUE_BITS, "ids overlap");

static uint32_t position_of_node(const struct broker *b)
{
    const struct cluster *cluster = &b->cluster_view.cluster;
    uint32_t i = 0;
    while (i < cluster->n_nodes && cluster->nodes[i].node.id != b->self->id) {
        i++;
    }
    return i % CLUSTER_NODES_MAX;
}

int64_t broker_issue_producer_id(struct broker *b)
{
    struct txn_shard *shard = &b->coordinator->txns;
    uint64_t fresh =
        (uint64_t)clocks_now_ms(b) << COUNTER_BITS | env_random_u64(b->env) % (COUNTS / 2);
    uint64_t stamp = MAX(fresh, shard->producer_stamp + 1);
    uint32_t issuer = position_of_node(b) * SHARDS_MAX + b->shard;
    shard->producer_stamp = stamp;
    return producer_id_make((int64_t)(stamp >> COUNTER_BITS),
                            issuer << COUNTER_BITS | (uint32_t)(stamp % COUNTS));
}
