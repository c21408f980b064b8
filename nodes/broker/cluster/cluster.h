/* The cluster's nodes, topics and placements: the fold of topic `meta` (proto/meta.proto), the same
 * on every node at the same offset. Before the first record it holds the configuration
 * (cluster bootstrap). That step is pure, so founding nodes agree without messages.
 *
 * Invalid records are rejected: counted, without effect. Bounded: CLUSTER_NODES_MAX nodes, removed
 * ones included; one placement per partition of the configured and the created topics. No env, no
 * thread of its own; one thread at a time. */
#ifndef NODES_BROKER_CLUSTER_CLUSTER_H
#define NODES_BROKER_CLUSTER_CLUSTER_H

#include "base/bytes.h"
#include "config/config.h"
#include "log/batch.h"
#include "nodes/broker/cluster/created.h"

#define CLUSTER_NODES_MAX    64
#define CLUSTER_REPLICAS_MAX 7
#define CLUSTER_TOPICS_MAX   48 /* configured ones, over the cluster's lifetime */
#define CLUSTER_VERSION      1
#define CLUSTER_LEVEL        4 /* see MetaLevel */
#define CLUSTER_META_TOPIC   CONFIG_TOPIC_META
#define CLUSTER_META_VOTERS  5 /* of `meta`; all other log nodes are learners */
#define CLUSTER_KEY_MAX      128

struct access_table;
struct home_front;
struct home_partition;
struct home_table;

enum cluster_state { CLUSTER_ACTIVE = 1, CLUSTER_DRAINING = 2, CLUSTER_REMOVED = 3 };

struct cluster_node {
    struct config_node node;
    enum cluster_state state;
};

struct cluster_ids {
    uint32_t at[CLUSTER_REPLICAS_MAX];
    unsigned n;
};

struct cluster_placement {
    struct cluster_ids replicas; /* n is 0: not known */
    struct cluster_ids leaving;
    struct cluster_ids founders; /* founding voters; empty once the group has a leader, and for
                                  * the cluster's initial groups */
    bool written;                /* by a record */
};

struct cluster_topic {
    char name[CONFIG_NAME_MAX];
    uint32_t partitions;
};

/* See MetaLevel. Zeroed: there is none. */
struct upgrade_wait {
    int64_t since_ms;
    uint64_t term;
};

struct cluster {
    const struct config *config; /* its topics; borrowed */
    uint64_t id;                 /* 0: not bootstrapped, or unknown */
    bool refounded;              /* from the data of one node (nodes/bootstrap/founding.h) */
    uint64_t former_id;          /* of the cluster that it replaces; 0: none */
    uint32_t replicas;
    bool has_new_defaults;                        /* see MetaCluster */
    uint32_t shards;                              /* of a node (config/shard.h) */
    struct cluster_node nodes[CLUSTER_NODES_MAX]; /* by id */
    unsigned n_nodes;
    struct cluster_topic topics[CLUSTER_TOPICS_MAX]; /* from `meta`, configured here or not */
    unsigned n_topics;
    /* In the order of the configuration's topics; then those of the created topics. */
    struct cluster_placement *placements;
    uint32_t n_placements, cap_placements;
    uint32_t n_configured; /* of the placements */
    uint32_t level;        /* see MetaLevel; 0: no such record */
    struct upgrade_wait upgrade_wait;
    struct created created;
    /* nodes/homes/table.h. NULL: no such record. Has its own version instead of `changes`. */
    struct home_table *homes;
    struct access_table *access; /* nodes/broker/access/table.h; NULL: empty */
    int64_t next;                /* offset in `meta` of the first record that is not folded */
    uint64_t changes;            /* counts the records that changed something */
    int64_t changed_next;        /* offset behind the last of those */
    uint64_t n_rejected;
    bool lacked_memory; /* the last record is neither folded nor rejected: fold it again */
};

/* Starts from the configuration: its nodes are active. Partitions are placed by placement_initial,
 * unless this node joins a running cluster. WEIR_ENOMEM. */
int cluster_bootstrap(struct cluster *c, const struct config *config, struct error *err);
void cluster_close(struct cluster *c);
/* Copies all but the homes. `to` is zeroed or has the same configuration. WEIR_ENOMEM: its contents
 * are unchanged. */
int cluster_copy(struct cluster *to, const struct cluster *from);
/* Takes from another fold, which is at the same offset, what programs before level 1 ignore.
 * WEIR_ENOMEM: unchanged. */
int cluster_take_level(struct cluster *c, const struct cluster *from);
/* Makes room for so many placements, which may move them. WEIR_ENOMEM. */
int cluster_reserve(struct cluster *c, uint32_t n_placements);

/* Every member with the log knows created topics, users, and the batches and groups of Kafka's
 * clients. Nothing of these is written before. Also true without the topic `meta`: such a cluster
 * has no record of its members' versions. */
bool cluster_has_open_log(const struct cluster *c);
/* The same for any level of MetaLevel. */
bool cluster_has_level(const struct cluster *c, uint32_t level);
/* Of each partition: `replicas`, or fewer while nodes are lacking. */
unsigned cluster_replicas_now(const struct cluster *c);

/* Adds an active node, as configured. False: too many. */
bool cluster_add_node(struct cluster *c, const struct config_node *node);
/* Folds one record. True when it changed something. Once the cluster is bootstrapped, only written
 * placements count: partitions of a topic that is new in the configuration have none yet. */
bool cluster_fold(struct cluster *c, const struct batch_record *record);

/* Any state; NULL: unknown. */
const struct cluster_node *cluster_node(const struct cluster *c, uint32_t id);
const struct cluster_node *cluster_node_named(const struct cluster *c, const char *name);
/* Active nodes with the log role: partitions may be placed on them. Returns their number. */
unsigned cluster_log_nodes(const struct cluster *c, uint32_t ret_ids[CLUSTER_NODES_MAX]);
/* As written; NULL: the cluster has no such topic (yet). */
const struct cluster_topic *cluster_topic(const struct cluster *c, const char *name);
/* The cluster has the topic with another number of partitions, so it can't be served here. */
bool cluster_topic_differs(const struct cluster *c, const struct config_topic *topic);
/* Index into placements; -1: no such partition. */
int64_t cluster_index(const struct config *config, const char *topic, size_t topic_len,
                      uint32_t partition);
/* Of the partition of `meta`; -1: there is none. Its placement only matters for the bootstrap:
 * later every log node has a replica. */
int64_t cluster_meta_index(const struct config *config);
bool cluster_ids_have(const struct cluster_ids *ids, uint32_t id);
bool cluster_ids_equal(const struct cluster_ids *a, const struct cluster_ids *b);
void cluster_ids_add(struct cluster_ids *ids, uint32_t id);
/* Keeps the order of the others. */
void cluster_ids_remove(struct cluster_ids *ids, uint32_t id);
/* No partition is on it, or still leaving it. */
bool cluster_is_drained(const struct cluster *c, uint32_t id);

/* False: it is not valid. */
bool cluster_placement_take(struct cluster_placement *ret_placement, const Weir__MetaPlacement *m);
/* The message borrows from `p`. */
void cluster_placement_to_message(const struct cluster_placement *p, Weir__MetaPlacement *ret_m);

/* Key and value of a record, appended; errors stick. */
struct cluster_record {
    struct bytes key, value;
};
void cluster_record_init(struct cluster_record *r);
void cluster_record_close(struct cluster_record *r);
/* Includes the written topics and one more (may be NULL); at the bootstrap, those of the
 * configuration. */
void cluster_put_cluster(struct cluster_record *r, const struct cluster *c, uint64_t id,
                         const struct config_topic *more);
/* `wait` may be NULL. */
void cluster_put_level(struct cluster_record *r, uint32_t level, const struct upgrade_wait *wait);
void cluster_put_node(struct cluster_record *r, const struct cluster_node *n);
void cluster_put_placement(struct cluster_record *r, const char *topic, uint32_t partition,
                           const struct cluster_placement *p);
void cluster_put_front(struct cluster_record *r, const struct home_front *front);
void cluster_put_homes(struct cluster_record *r, const struct home_partition *partition);
/* Fills `r` with each record of the table in turn, and calls `put`. The table may be NULL. Ends at
 * the first failure, and returns it. */
int cluster_each_homes_record(const struct home_table *table, struct cluster_record *r,
                              int (*put)(void *data, const struct cluster_record *r), void *data);

#endif
