/* The leader of any partition, for any shard of any node.
 *
 * A replica knows its leader from Raft. A leader announces itself and the replicas that are in
 * sync. A node asks while it knows no leader, or misses a linked replica among those. The shards of
 * a node share what they know (bus.h). The answer is a hint: it may be old. Loop thread. */
#ifndef NODES_BROKER_TOPICS_LEADERS_H
#define NODES_BROKER_TOPICS_LEADERS_H

#include "nodes/broker/topics/in_sync.h"

struct broker;
struct replica;

struct partition_leader {
    uint32_t node_id; /* 0: none known */
    uint64_t term;
    struct cluster_ids in_sync;
};

struct partition_route {
    struct partition_leader leader;
    uint32_t shard;               /* the same on every node */
    struct cluster_ids replicas;  /* the preferred leader first */
    struct cluster_ids reachable; /* of these: the leader, this node, and those linked to it */
    struct cluster_ids in_sync;   /* of the reachable ones */
};

/* A replica's part. */
struct replica_leaders {
    struct partition_leader heard;  /* from the leader itself */
    struct partition_leader shared; /* with the other shards */
    struct in_sync in_sync;         /* on other nodes than the leader, only its `nodes` */
    uint64_t asked_ns;
};

void replica_route(const struct replica *r, struct partition_route *ret_route);

/* The replica has another leader, has closed, or is gone. */
void leaders_changed(struct replica *r);
/* Announces the replicas of broker.news that lead. */
void leaders_announce(struct broker *b);
/* At each sweep. */
void leaders_tick(struct broker *b, uint64_t now_ns);
/* Takes a packed Leaders message. False: malformed. */
bool leaders_take(struct broker *b, uint32_t peer_id, const void *body, size_t len);
void leaders_link(struct broker *b, uint32_t peer_id, bool up);

#endif
