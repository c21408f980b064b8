/* The topics of this shard's view of the cluster: those of the configuration, then those that were
 * created at run time. Every shard has a `struct replica` for every partition, open or not.
 *
 * A pointer to a topic or a replica is valid
 *   - until the current callback returns to the loop,
 *   - until the callback of a request to the replica's group has returned, and
 *   - until replica_serve_now is called for it.
 * To keep one for longer, store the topic's id or the replica's group id. Loop thread. */
#ifndef NODES_BROKER_TOPICS_TOPICS_H
#define NODES_BROKER_TOPICS_TOPICS_H

#include "base/map.h"
#include "log/records/batch_compress.h"
#include "nodes/broker/cluster/cluster.h"
#include "nodes/broker/topics/events.h"
#include "nodes/broker/topics/names.h"
#include "nodes/broker/topics/settings.h"

struct broker;
struct replica;

struct topic {
    char name[TOPIC_NAME_MAX];
    uint8_t id[TOPIC_ID_SIZE]; /* a topic that is created again gets another one */
    uint32_t partitions;
    struct replica **replicas; /* by partition */
    bool own, hidden;          /* topic_name_is_own, topic_name_is_hidden */
    bool served;               /* false: only this node's configuration has it, or not like this */
    const struct config_topic *line; /* NULL: created at run time */
    uint32_t number;                 /* of a created one: struct created_topic */
    struct topic_settings settings;
    /* What the settings amount to. */
    uint64_t retain_ms, retain_bytes; /* 0: unlimited */
    uint64_t tombstone_ms, compact_after_ms, compact_within_ms;
    uint32_t batch_bytes_max;
    bool has_codec; /* batches are converted to `compression` */
    struct batch_compression compression;
    bool compact;
    bool append_time; /* the log's time replaces the producer's */
    /* topics.c */
    struct map_link link, id_link;
    struct created_topic *created;
    struct list closing_link; /* while it is being deleted */
    struct map_link number_link;
    unsigned n_closing; /* of its replicas */
};

struct topics {
    enum topic_names names;
    struct topic *configured[CONFIG_TOPICS_MAX]; /* in the order of the configuration */
    uint32_t n_configured;
    struct topic **created; /* by slot; NULL: there never was one */
    struct map by_name, by_id;
    struct map closing;                         /* struct topic.number_link */
    uint32_t cap_replicas;                      /* of broker.replicas */
    const struct cluster_placement *placements; /* those that the replicas point into */
    uint64_t states_of_nodes;                   /* a checksum */
    uint64_t followed;                          /* value of cluster.changes */
    bool incomplete;                            /* memory ran out; tried again */
    uint64_t version;                           /* grows when a topic comes, goes or is enlarged */
    struct topic_settings defaults;             /* as last followed */
    struct topics_events events;
};

/* Served topics only; NULL: none. */
const struct topic *broker_topic(const struct broker *b, const char *name);
const struct topic *broker_topic_with_id(const struct broker *b, const uint8_t id[TOPIC_ID_SIZE]);
const struct topic *broker_topic_numbered(const struct broker *b, uint32_t number);
/* A client could create a topic of this name. */
bool topic_name_is_free(const struct broker *b, const char *name);
/* Iterates over the served topics, from *cursor = 0. NULL: the end. */
const struct topic *broker_next_topic(const struct broker *b, uint32_t *cursor);
/* NULL: the topic is NULL, or has no such partition. */
struct replica *topic_replica(const struct topic *t, uint32_t partition);

/* The max.message.bytes in force. With NULL for `s`: that of log.batch_kib_max. */
uint32_t topic_batch_bytes_max(const struct broker *b, const struct topic_settings *s);

/* Replaces the retention of a created topic on this shard, until its record changes. 0: none. */
void topics_set_retention(struct broker *b, const char *name, uint64_t retain_ms);

/* After the view is opened. WEIR_ENOMEM, WEIR_ECONFIG. */
int topics_open(struct broker *b, struct error *err);
/* All replicas are closed. Also for a zeroed table. */
void topics_close(struct broker *b);
/* Makes the table match the view. Call it after every change of the view, before anything else
 * runs: replicas point to their placements. */
void topics_follow(struct broker *b);
/* A replica of a deleted topic has closed. The last one frees the topic. */
void topics_replica_closed(struct replica *r);
/* The topic is deleted, and some of its replicas are still open. */
bool topics_is_closing(const struct broker *b, uint32_t number);
/* Two configured topics can't have the same group ids. WEIR_ECONFIG. */
int topics_check(const struct config *config, struct error *err);

#endif
