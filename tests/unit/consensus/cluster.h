/* Three real nodes (transport, one group, partition on disk) on one libuv loop and loopback.
 *
 * Their clock stops while the machine stalls. So leadership is not lost because a process waits for
 * the CPU or for a sync, and tests can rely on it until they take it away. */
#ifndef TESTS_CONSENSUS_CLUSTER_H
#define TESTS_CONSENSUS_CLUSTER_H

#include <uv.h>

#include "base/env_ops.h"
#include "base/env_uv.h"
#include "consensus/group.h"

#define CLUSTER_NODES 3

struct cluster;

struct cluster_node {
    struct cluster *cluster;
    uint32_t id;
    struct env *env;
    struct transport *transport;
    struct vote_log *votes;
    struct group *group;
    uint16_t port;   /* 0 until the first start */
    int port_holder; /* a socket */
    bool group_closed, transport_closed;
    bool disk_stuck;
    bool (*disk_sticks)(struct cluster *c);
    struct list stuck; /* env_io that the stuck disk has not completed */
    struct env_ops ops;
    const struct env_ops *ops_below;
    unsigned failures;
    struct error failure;
};

struct cluster {
    uv_loop_t loop;
    uint64_t clock_ns, looked_ns;
    struct list requests; /* in progress on the disks */
    char dir[64];
    const char *secret[CLUSTER_NODES + 1];
    unsigned shard[CLUSTER_NODES + 1], n_shards[CLUSTER_NODES + 1]; /* 0, one */
    uint64_t cluster_id[CLUSTER_NODES + 1];                         /* 0: learned */
    uint64_t inflight_bytes_max, free_bytes_min;
    uint64_t retain_ms, retain_bytes, segment_bytes;
    struct bandwidth pace; /* shared by all nodes */
    /* Nodes have their own clocks, ahead by ahead_ms, and know the others' since
     * cluster_compare_clocks. Otherwise all use the machine's. */
    bool own_clocks;
    int64_t ahead_ms[CLUSTER_NODES + 1];
    struct cluster_clock clocks[CLUSTER_NODES + 1];
    void (*before_sync)(void); /* of each synchronous one; may be NULL */
    bool may_sleep, on_demand;
    bool is_only_node;
    bool compact;
    uint64_t compact_after_ms, compact_within_ms;
    unsigned keys, keys_from; /* records use 50 keys from keys_from on */
    bool tombstones;          /* all records are tombstones */
    unsigned n_founders;      /* nodes 1..n found the group; the others join it */
    struct cluster_node nodes[CLUSTER_NODES + 1];
    unsigned acked, unknown, refused, outstanding;
    bool messages_are_forged; /* a forged acknowledgement can make two leaders commit */
    int64_t acked_end;        /* highest offset after an acknowledged batch */
};

void cluster_init(struct cluster *c);
void cluster_close(struct cluster *c);
/* Start in the order 3, 2, 1 the first time: the system assigns the ports, and the lower id
 * dials. */
int cluster_start(struct cluster *c, uint32_t id, struct error *err);
void cluster_start_all(struct cluster *c);
void cluster_stop(struct cluster *c, uint32_t id);
/* From now on the disk of a running node accepts writes and syncs of the append path but completes
 * none, until it is thawed. Thaw a node's disk before stopping it. */
void cluster_freeze_disk(struct cluster *c, uint32_t id);
/* The same, starting with the node's first request for which the condition holds. This works
 * however long a turn of the loop is. */
void cluster_freeze_disk_when(struct cluster *c, uint32_t id, bool (*when)(struct cluster *c));
void cluster_thaw_disk(struct cluster *c, uint32_t id);
/* Every node reports its clock to every other. */
void cluster_compare_clocks(struct cluster *c);
int64_t cluster_wall_ms(const struct cluster *c, uint32_t id);
/* 0 without a leader. */
uint32_t cluster_leader(const struct cluster *c);
uint32_t cluster_await_leader(struct cluster *c);
/* Runs the loop until the condition holds; false after five minutes. */
bool cluster_run_until(struct cluster *c, bool (*done)(struct cluster *c));
/* Proposes one batch of `records` records of `bytes` bytes at the leader; returns group_propose's
 * result. */
int cluster_propose(struct cluster *c, unsigned records, size_t bytes);
/* Proposes n batches, at most `window` at a time, across leader changes. */
void cluster_propose_many(struct cluster *c, unsigned n, unsigned window, size_t bytes);
/* Requests one membership change from the leader. Returns its error (WEIR_ENOTLEADER without a
 * leader) or the outcome. */
int cluster_change(struct cluster *c, uint32_t id, enum group_role role);
/* The same for a leadership transfer; `to` 0: the leader chooses. */
int cluster_transfer(struct cluster *c, uint32_t to);
/* All running nodes have the leader's log, committed to its end, byte for byte. */
void cluster_await_equal(struct cluster *c);

#endif
