/* The leader of `meta` is the controller. It bootstraps the cluster, decides moves and ends them,
 * and balances leaders. Every decision is a record of `meta`. Its other knowledge, leaders and live
 * nodes, comes from the nodes' reports, and the next controller collects it again. A controller
 * that dies leaves nothing half done: leaders change their groups to match the written placement
 * (reconcile.c). Loop thread.
 *
 *   bootstrap       nodes, placements, and last the cluster record with its id
 *   new topic       in this node's configuration, but not in the cluster: placements with founders
 *                   on live nodes, and the cluster record with the topic
 *   level           see levels.h
 *   requests        of any shard: created topics, users (meta_request.h)
 *   first leader    is reported: the placement loses its founders
 *   move            placement with the new replica in and the old one leaving, a few at a time
 *   end of a move   the leader reports exactly the wanted members: no replica is leaving
 *   balance         nodes differ by one replica and one leader at most; one step at a time, and
 *                   more with many created topics
 *   homes           see nodes/broker/placement/fronts.h */
#ifndef NODES_BROKER_CLUSTER_CONTROLLER_H
#define NODES_BROKER_CLUSTER_CONTROLLER_H

#include "config/release.h"
#include "config/shard.h"
#include "consensus/group.h"
#include "nodes/broker/cluster/cluster.h"
#include "nodes/broker/cluster/placement.h"
#include "proto/meta.pb-c.h"

#define CONTROLLER_MOVES_MAX 4 /* partitions that move at once; more with created topics */

struct broker;
struct conn;
struct fronts;
struct home_records;

/* A node's last report. */
struct node_seen {
    uint32_t id;
    uint64_t received_ns;
    uint64_t disk_free_bytes;
    uint32_t disk_bad, disk_full, disk_suspect, disk_recovering,
        disk_slow; /* a bit for each shard */
    uint32_t n_behind[SHARDS_MAX];
    bool knows_private, knows_snapshots, knows_homes, knows_more_partitions, has_front;
    uint32_t level; /* that it knows */
    uint32_t lines; /* own_line.h */
    uint32_t finalize_after_ms;
    bool displaced;
};

/* The last report of a partition's leader. */
struct part_seen {
    uint32_t leader;
    uint64_t term, received_ns;
    bool settled;
    uint32_t sequence;
    struct part_member {
        uint32_t id;
        bool voter, connected;
        uint64_t lag;
    } members[CLUSTER_REPLICAS_MAX + 2];
    unsigned n_members;
};

/* An administrator's request whose record is not committed yet. */
struct controller_reply {
    struct conn *conn; /* NULL: none */
    uint64_t correlation;
};

struct controller {
    struct broker *broker;
    bool leading;
    uint64_t since_ns; /* leading */
    struct node_seen nodes[CLUSTER_NODES_MAX];
    unsigned n_nodes;
    uint64_t bootstrap_id;
    uint32_t bootstrap_next;        /* placement to be written next */
    bool topic_waits, line_ignored; /* logged */
    struct group_propose propose;
    struct bytes batch;
    struct batch_builder builder;
    struct cluster_record record; /* memory for the next one of a batch */
    bool proposing;
    uint32_t n_proposed; /* records */
    bool is_turn_owed;   /* a tick found it writing for a request */
    struct controller_reply reply;
    uint64_t next_ns, balance_ns;
    struct fronts *fronts;                  /* NULL: not leading */
    bool homes_wrote;                       /* in the last tick */
    struct upgrade_blocker upgrade_blocker; /* levels.c, in its last tick */
};

void controller_open(struct controller *k, struct broker *b);
void controller_close(struct controller *k);
/* At each sweep. */
void controller_tick(struct controller *k, uint64_t now_ns);
/* Accepts the report of a node's shard. */
void controller_take(struct controller *k, uint32_t node_id, uint32_t shard,
                     const Weir__Report *report);
/* Live, and its disk and version allow more replicas and leaders. `data` is the controller. */
bool controller_usable(const void *data, uint32_t node_id);
/* This node leads `meta`, has folded all of it, and can write. */
bool controller_ready(const struct controller *k);
bool controller_live(const struct controller *k, uint32_t node_id);
/* Replicas of the node that are not open, have failed, or lack entries that its leader has. */
unsigned controller_behind(const struct controller *k, uint32_t node_id);
/* It has led long enough for every live node to have reported. */
bool controller_settled(const struct controller *k);
const struct part_seen *controller_part(const struct controller *k, uint32_t index);
/* The partition's members match its placement. */
bool controller_part_is_placed(const struct controller *k, uint32_t index);
/* Its leader is known. */
bool controller_part_is_led(const struct controller *k, uint32_t index);
/* Writes one record; `reply` (may be NULL) is answered when it is committed. WEIR_EBUSY. */
int controller_write(struct controller *k, const struct cluster_record *record,
                     const struct controller_reply *reply);
/* Writes the records of these nodes in one batch. Same errors. */
int controller_write_nodes(struct controller *k, const struct cluster_node *nodes, unsigned n);
/* Writes these records of homes in one batch. Same errors. */
int controller_write_homes(struct controller *k, const struct home_records *records);
/* The last report of a live node; NULL: none. */
const struct node_seen *controller_node(const struct controller *k, uint32_t node_id);
/* A member with the log that is not known to support `level`. Once the cluster has that level,
 * only one that reports an older version. NULL: none. */
const struct cluster_node *controller_older_node(const struct controller *k, uint32_t level);
/* The node is linked, and is not known to have a bad or full disk. */
bool controller_can_found(const struct controller *k, uint32_t node_id);
/* Takes the decisions of a tick that a write had prevented. */
void controller_catch_up(struct controller *k);
/* One batch, while the controller is ready and is not proposing. Errors stick until the last. */
void controller_batch_begin(struct controller *k);
void controller_batch_put(struct controller *k, const struct cluster_record *r);
int controller_batch_propose(struct controller *k);

/* --- moves.c --- */

/* Each writes one batch at most, and returns whether it did. */
bool controller_end_moves(struct controller *k);
bool controller_begin_moves(struct controller *k);
/* Some replica should move to another node. */
bool controller_replicas_uneven(const struct controller *k);
/* The next transfer that evens out leaders; false: none. */
bool controller_next_lead(const struct controller *k, uint32_t *ret_index, uint32_t *ret_target);
/* Requests the next transfers, when they are due. */
void controller_balance(struct controller *k, uint64_t now_ns);
/* Starts the next transfer of a leader without waiting. */
void controller_balance_now(struct controller *k);

#endif
