/* The topics that were created at run time, as a part of the fold of `meta` (cluster.h).
 *
 * Each creation takes a higher *number*. The number modulo CREATED_SLOTS is the topic's *slot*, and
 * the key of its one record (proto/topics.proto). The number also gives its Raft groups and its
 * folders, so a topic that is created again meets no old votes or files.
 *
 * A slot keeps its last number after a deletion. So "deleted" is a known fact, never a conclusion
 * from a missing record: a node may have read only a part of the compacted `meta`. */
#ifndef NODES_BROKER_CLUSTER_CREATED_H
#define NODES_BROKER_CLUSTER_CREATED_H

#include <stdatomic.h>

#include "nodes/broker/topics/defaults.h"
#include "nodes/broker/topics/refusals.h"
#include "proto/topics.pb-c.h"

#define CREATED_SLOTS          8192U
#define CREATED_TOPICS_MAX     4096U
#define CREATED_PARTITIONS_MAX 10000U /* of all together */
#define CREATED_KEY            "topic/"
#define CREATED_VALUE_MAX      (128U << 10U)
#define GROUP_PARTITION_BITS   10U /* of a group's id; the rest names the topic */
/* Of a partition's folder: NAME@NUMBER-PARTITION, with at most 200 bytes of the name. */
#define CREATED_FOLDER_MAX 224

struct cluster;
struct cluster_placement;
struct cluster_record;

/* Never changes, so the shards share it. */
struct created_topic {
    _Atomic uint32_t n_users;
    uint32_t number;
    uint32_t partitions;
    char name[TOPIC_NAME_MAX];
    uint8_t id[TOPIC_ID_SIZE];
    struct topic_settings settings;
};

struct created_slot {
    uint32_t number; /* 0: never used */
    uint32_t first;  /* of its topic's placements in cluster.placements */
    uint32_t name_hash;
    uint64_t token;              /* of the request that last changed it */
    struct created_topic *topic; /* NULL: deleted */
};

struct created {
    struct created_slot *slots;
    uint32_t n_slots; /* up to the highest one that was used */
    uint32_t n_topics, n_partitions;
    uint32_t last_number;
    uint64_t changes;               /* those of cluster.changes that concern these topics */
    struct topic_settings defaults; /* only the given ones have values */
    struct refusals refusals;
};

/* Returns it. */
struct created_topic *created_topic_share(struct created_topic *t);
void created_topic_release(struct created_topic *t); /* NULL is allowed */

/* `slot` is the key behind CREATED_KEY. False: rejected, or no memory. */
bool created_fold(struct cluster *c, const char *slot, const uint8_t *value, size_t len);
/* Replaces the topics of `to`, but not its placements. WEIR_ENOMEM: unchanged. */
int created_copy(struct created *to, const struct created *from);
void created_close(struct created *created);

/* The slot of an existing topic; NULL: none. The first one scans. */
const struct created_slot *created_named(const struct created *created, const char *name);
const struct created_slot *created_numbered(const struct created *created, uint32_t number);
/* False also while this view does not know the topic yet. */
bool cluster_topic_is_deleted(const struct cluster *c, uint32_t number);
/* The group is one of a deleted topic. */
bool cluster_group_is_deleted(const struct cluster *c, uint32_t group_id);
/* The lowest number above `after` that a new topic can have; 0: none. */
uint32_t created_next_number(const struct cluster *c, uint32_t after);
/* An existing topic has the groups that a log.topic line of this name needs. */
bool created_has_groups_of(const struct created *created, const char *name);

uint32_t created_group_id(uint32_t number, uint32_t partition);
/* It follows from the name, not from the order of lines in the configuration. */
uint32_t configured_group_id(const char *name, uint32_t partition);
/* Returns ret_folder. */
const char *created_folder(const char *name, uint32_t number, uint32_t partition,
                           char ret_folder[CREATED_FOLDER_MAX]);
/* False: it is no folder of a created topic. */
bool created_folder_parse(const char *folder, uint32_t *ret_number, uint32_t *ret_partition);

/* The record of a topic, with one placement for each partition. */
void created_put(struct cluster_record *r, const struct created_topic *t, uint64_t token,
                 const struct cluster_placement *placements);
void created_put_deleted(struct cluster_record *r, uint32_t number, uint64_t token);
/* Fills `r` with each record in turn, and calls `put`. Ends at the first failure, and
 * returns it. */
int created_each_record(const struct cluster *c, struct cluster_record *r,
                        int (*put)(void *data, const struct cluster_record *r), void *data);
/* The same for only the defaults and the refusals. */
int created_each_rule(const struct created *created, struct cluster_record *r,
                      int (*put)(void *data, const struct cluster_record *r), void *data);

/* Settings as they are in messages. */
struct settings_message {
    Weir__TopicSetting items[TOPIC_SETTINGS], *list[TOPIC_SETTINGS + 1]; /* a record has a mark */
    char texts[TOPIC_SETTINGS][TOPIC_SETTING_TEXT_MAX];
};
/* Those that are given, or the others. Returns their number. */
size_t settings_to_message(const struct topic_settings *s, bool given, struct settings_message *m);
/* Ignores those that this version does not know. */
void settings_from_message(struct topic_settings *s, Weir__TopicSetting *const *list, size_t n);

#endif
