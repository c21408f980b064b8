/* Merges the replica status of all nodes: which replicas a partition should have, which nodes have
 * data of another cluster, and which replicas lag.
 *
 * Nodes are polled, for a bounded time, until every replica has committed the highest index seen in
 * the first poll. Records written later therefore don't count as a difference. */
#ifndef CLIENTS_CLI_REPLICAS_H
#define CLIENTS_CLI_REPLICAS_H

#include "clients/cli/ask.h"
#include "clients/log/topic_name.h"

struct replicas_partition {
    char topic[WEIR_TOPIC_NAME_SIZE];
    uint32_t partition;
    uint64_t target; /* highest commit index in the first poll */
};

struct replicas {
    struct ask *ask;
    ProtobufCMessage *statuses[ASK_NODES_MAX]; /* NULL: no answer */
    char down[ASK_NODES_MAX][ERROR_TEXT_MAX];  /* the error of an unreachable node */
    uint64_t cluster_id;                       /* the one that most nodes report; 0: none */
    struct replicas_partition *partitions;
    size_t n_partitions, cap_partitions;
};

/* 0; WEIR_EUNAVAILABLE: no node answered; WEIR_ENOMEM. */
int replicas_check(struct replicas *r, struct ask *ask);
/* Polls until no replica lags, none makes progress, or a minute has passed. */
int replicas_wait(struct replicas *r, const char *topic);
/* Polls once more. */
int replicas_check_again(struct replicas *r);
/* The same, but it waits again if more entries are missing now, as when a move has begun. */
int replicas_refresh(struct replicas *r, const char *topic);
void replicas_close(struct replicas *r);

const Weir__BrokerStatus *replicas_node(const struct replicas *r, unsigned k);
/* Node k has data of another cluster. */
bool replicas_foreign(const struct replicas *r, unsigned k);
/* No other answering node has a link to it. */
bool replicas_cut_off(const struct replicas *r, unsigned k);
/* Status of partitions[i] on node k; NULL: the node does not know the partition. */
const Weir__BrokerReplicaStatus *replicas_status(const struct replicas *r, unsigned k, size_t i);
/* Node k should hold partitions[i], according to the partition's leader, or to the node itself if
 * there is none. */
bool replicas_expected(const struct replicas *r, unsigned k, size_t i);

#endif
