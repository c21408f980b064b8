#include "clients/cli/ask_shards.h"

#include <stdlib.h>
#include <string.h>

#include "base/murmur2.h"
#include "config/config.h"
#include "config/shard.h"

static uint32_t shard_of_group(const char *group, uint32_t partition, uint32_t n_shards,
                               uint32_t groups_partitions)
{
    if (group[0] != '\0' && groups_partitions > 0) {
        partition = murmur2_partition(group, strlen(group), groups_partitions);
    }
    return shard_of(CONFIG_TOPIC_GROUPS, partition, n_shards);
}

bool ask_is_for_all(enum message_type type, const ProtobufCMessage *question, uint32_t n_shards,
                    uint32_t groups_partitions, uint32_t *ret_shard)
{
    *ret_shard = 0;
    switch (type) {
    case BROKER_STATUS_REQUEST:
    case BROKER_SCRUB_REQUEST:
        return n_shards > 1;
    case BROKER_ACCESS_DESCRIBE:
        return ((const Weir__AccessDescribe *)question)->meta_offset != 0;
    case BROKER_HASH_REQUEST: {
        const Weir__BrokerHashRequest *m = (const Weir__BrokerHashRequest *)question;
        *ret_shard = shard_of(m->topic, m->partition, n_shards);
        return false;
    }
    case BROKER_OFFSETS_REQUEST: {
        const Weir__BrokerOffsetsRequest *m = (const Weir__BrokerOffsetsRequest *)question;
        *ret_shard = shard_of(m->topic, m->partition, n_shards);
        return false;
    }
    case BROKER_GROUP_DESCRIBE_REQUEST: {
        const Weir__BrokerGroupDescribeRequest *m =
            (const Weir__BrokerGroupDescribeRequest *)question;
        *ret_shard = shard_of_group(m->group, m->partition, n_shards, groups_partitions);
        return false;
    }
    case BROKER_GROUP_COMMIT: {
        const Weir__BrokerGroupCommit *m = (const Weir__BrokerGroupCommit *)question;
        *ret_shard = shard_of_group(m->group, 0, n_shards, groups_partitions);
        return false;
    }
    default: /* about the cluster: the first shard's answer counts */
        return false;
    }
}

static int move_replicas(Weir__BrokerStatus *m, Weir__BrokerStatus *other)
{
    size_t n = m->n_replicas + other->n_replicas;
    Weir__BrokerReplicaStatus **all =
        realloc(m->replicas, (n + 1) * sizeof(Weir__BrokerReplicaStatus *));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    if (other->n_replicas > 0) {
        memcpy(all + m->n_replicas, other->replicas,
               other->n_replicas * sizeof(Weir__BrokerReplicaStatus *));
    }
    m->replicas = all;
    m->n_replicas = n;
    other->n_replicas = 0;
    return 0;
}

int ask_add_page(ProtobufCMessage *first, ProtobufCMessage *page)
{
    Weir__BrokerStatus *m = (Weir__BrokerStatus *)first;
    m->next = ((const Weir__BrokerStatus *)page)->next;
    int rv = move_replicas(m, (Weir__BrokerStatus *)page);
    message_free(page);
    return rv;
}

static int merge_status(Weir__BrokerStatus *m, Weir__BrokerStatus *other)
{
    m->produced_bytes += other->produced_bytes;
    m->fetched_bytes += other->fetched_bytes;
    m->connections += other->connections;
    for (size_t i = 0; i < m->n_peers; i++) {
        for (size_t k = 0; k < other->n_peers; k++) {
            m->peers[i]->connected =
                m->peers[i]->connected &&
                (m->peers[i]->id != other->peers[k]->id || other->peers[k]->connected);
        }
    }
    return move_replicas(m, other);
}

static void merge_scrub(Weir__BrokerScrub *m, const Weir__BrokerScrub *other)
{
    m->running = m->running || other->running;
    m->round = m->round < other->round ? m->round : other->round;
    m->entries += other->entries;
    m->bytes += other->bytes;
    m->found += other->found;
    m->damaged += other->damaged;
}

int ask_merge(ProtobufCMessage *first, ProtobufCMessage *other)
{
    int rv = 0;
    if (first->descriptor == &weir__broker_status__descriptor) {
        rv = merge_status((Weir__BrokerStatus *)first, (Weir__BrokerStatus *)other);
    } else if (first->descriptor == &weir__broker_scrub__descriptor) {
        merge_scrub((Weir__BrokerScrub *)first, (const Weir__BrokerScrub *)other);
    }
    message_free(other);
    return rv;
}

struct ranked {
    Weir__BrokerReplicaStatus *replica;
    size_t rank;
};

static int by_topic(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    int order = strcmp(x->replica->topic, y->replica->topic);
    return order != 0 ? order : (x->rank > y->rank) - (x->rank < y->rank);
}

static int by_rank(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    if (x->rank != y->rank) {
        return x->rank < y->rank ? -1 : 1;
    }
    return (int)x->replica->partition - (int)y->replica->partition;
}

/* Orders topics as the first shard lists them; it has a partition of each. Without memory they
 * stay in the order of the shards. */
void ask_merged(ProtobufCMessage *first, uint32_t n_shards)
{
    if (first->descriptor != &weir__broker_status__descriptor || n_shards <= 1) {
        return;
    }
    const Weir__BrokerStatus *m = (const Weir__BrokerStatus *)first;
    struct ranked *all = calloc(m->n_replicas + 1, sizeof(*all));
    if (all == NULL) {
        return;
    }
    for (size_t i = 0; i < m->n_replicas; i++) {
        all[i] = (struct ranked){.replica = m->replicas[i], .rank = i};
    }
    qsort(all, m->n_replicas, sizeof(*all), by_topic);
    for (size_t i = 1; i < m->n_replicas; i++) {
        if (strcmp(all[i].replica->topic, all[i - 1].replica->topic) == 0) {
            all[i].rank = all[i - 1].rank;
        }
    }
    qsort(all, m->n_replicas, sizeof(*all), by_rank);
    for (size_t i = 0; i < m->n_replicas; i++) {
        m->replicas[i] = all[i].replica;
    }
    free(all);
}
