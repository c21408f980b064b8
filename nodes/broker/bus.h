/* State that the shards of a node share (config/shard.h). Shard 0 alone folds `meta` and runs the
 * controller; the others use copies of its cluster view. Reports and hand-overs travel between
 * shards as mail. All shards know the leaders of all partitions, and which named producers are
 * fenced. Nothing else is shared: no shard touches anything on another one's loop.
 *
 * Functions: any thread, unless noted. None waits for another loop. Only
 * bus_producer_fences is called for produced batches. */
#ifndef NODES_BROKER_BUS_H
#define NODES_BROKER_BUS_H

#include "base/env.h"
#include "nodes/broker/cluster/cluster.h"
#include "nodes/broker/topics/leaders.h"

struct bus;

#define BUS_MAIL_MAX 4096 /* in the queue of one shard; further mail is dropped */

enum bus_mail_type {
    BUS_CLUSTER_ID,  /* to shard 0: a peer reported the cluster's id a */
    BUS_REPORT,      /* to shard 0: body is a packed report of node a's shard b */
    BUS_HAND_OVER,   /* from shard 0: the leader, node a, must hand group b over to node c */
    BUS_META_ASK,    /* to any shard: body is a packed MetaAsk for node a */
    BUS_META_ANSWER, /* to any shard: body is a packed MetaAnswer */
    BUS_BOUNDS,      /* to any shard: body is a packed PartitionBounds */
};
struct bus_mail {
    enum bus_mail_type type;
    uint64_t a, b, c;
    const void *body; /* copied; borrowed by the receiver */
    size_t len;
};

/* Called on the shard's own loop. */
struct bus_events {
    void *data;
    void (*news)(void *data); /* bus_take has something newer */
    void (*mail)(void *data, const struct bus_mail *mail);
};

/* 1 to SHARDS_MAX. WEIR_ENOMEM. */
int bus_new(uint32_t n_shards, struct bus **ret_bus, struct error *err);
/* No shard may be attached. NULL is allowed. */
void bus_free(struct bus *bus);
uint32_t bus_shards(const struct bus *bus);

/* Starts `events`. Call on the loop of `env`. */
void bus_attach(struct bus *bus, uint32_t shard, struct env *env, const struct bus_events *events);
/* Stops events at once. Calls cb when nothing is queued for that loop. Call on that loop; `defer`
 * must live until cb. */
void bus_detach(struct bus *bus, uint32_t shard, struct env_defer *defer, env_defer_cb cb);

/* Sends to one shard, in order. False: dropped. Nothing may depend on delivery. */
bool bus_send(struct bus *bus, uint32_t to, const struct bus_mail *mail);

/* --- Cluster view --- */

/* Called by shard 0, once the view is on disk; notifies the others. After an error, call it
 * again. */
int bus_publish(struct bus *bus, const struct cluster *c, uint64_t cluster_id);
/* Copies the newest view to `c`, which has the same configuration. False: none was published, or
 * no memory. */
bool bus_take(struct bus *bus, struct cluster *c, uint64_t *ret_cluster_id);
/* Leader of `meta`; 0: unknown. */
void bus_set_leader(struct bus *bus, uint32_t node_id);
uint32_t bus_leader(const struct bus *bus);

/* --- Leaders of partitions --- */

/* Called by the partition's shard. A node_id of 0 forgets it. WEIR_ENOMEM. */
int bus_set_partition_leader(struct bus *bus, uint32_t group_id, struct partition_leader leader);
struct partition_leader bus_partition_leader(struct bus *bus, uint32_t group_id);

/* --- Named producers --- */

/* Folds a record of `groups`; only those of named producers count. WEIR_ENOMEM. */
int bus_producer_fold(struct bus *bus, const struct batch_record *record);
/* view_producer_fences for that name. */
bool bus_producer_fences(struct bus *bus, const char *name, int64_t id, int16_t epoch);

#endif
