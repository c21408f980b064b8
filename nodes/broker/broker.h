/* The log role: replicas of every partition, and the listener for clients of the log
 * (docs/reference/protocol.md). Everything runs on the loop of its env: broker_thread.h provides a
 * thread, tests/sim a simulated machine. Loop thread only. */
#ifndef NODES_BROKER_BROKER_H
#define NODES_BROKER_BROKER_H

#include "base/env.h"
#include "config/config.h"

struct broker;
struct bus;

/* Sizes that simulations reduce, so that more happens in a short run. */
struct broker_sizes {
    uint64_t segment_bytes, tail_bytes; /* struct partition_options */
    uint32_t index_bytes;
    uint32_t tombstone_ms; /* struct group_options */
};

struct broker_options {
    const struct broker_sizes *sizes; /* NULL: those of the configuration */
    /* One of several shards of a node (config/shard.h); NULL: the only one. Shard 0 opens before the
     * others, and may close before them. */
    struct bus *bus;
    uint32_t shard;
    struct env *kafka_tls;        /* sockets of the Kafka port, with kafka.tls */
    struct detour_table *detours; /* gets the members' addresses; may be NULL */
};

/* Opens the replicas placed on its shard and listens for peers and clients. A replica that can't be
 * opened (corrupt files) is reported in log, metrics and status; the others start. An occupied port
 * fails with its address. `config` must outlive the broker. `sockets` NULL: env's own; `options`
 * NULL: none. After a failure, close the broker if *ret_broker is set. */
int broker_open(struct env *env, struct env *sockets, const struct config *config,
                const struct broker_options *options, struct broker **ret_broker,
                struct error *err);
/* The errors of broker_open that follow from the configuration. Changes nothing. */
int broker_check(struct env *env, const struct config *config, struct error *err);
/* Drains, closes and frees, then cb. */
typedef void (*broker_close_cb)(void *data);
void broker_close(struct broker *broker, broker_close_cb cb, void *data);

#endif
