/* The fold of one partition of topic `groups` (proto/groups.proto): the committed offsets of
 * consumer groups, Kafka's members, named producers and transactions. The newest record of a key
 * counts.
 *
 * The coordinator limits what enters the log (see below); the fold itself accepts all of it. Loop
 * thread only. */
#ifndef NODES_BROKER_GROUPS_VIEW_H
#define NODES_BROKER_GROUPS_VIEW_H

#include "base/bytes.h"
#include "base/list.h"
#include "base/map.h"
#include "config/config.h"
#include "log/batch.h"
#include "nodes/broker/groups/usage.h"
#include "nodes/broker/topics/settings.h"
#include "nodes/broker/transactions/pending.h"
#include "nodes/broker/transactions/records.h"
#include "proto/broker.pb-c.h"

#define GROUP_NAME_MAX         255          /* bytes of UTF-8 */
#define GROUP_PLAIN_NAME_MAX   63           /* bytes of [A-Za-z0-9._-] */
#define GROUP_METADATA_MAX     32767        /* bytes beside an offset; see settings.h */
#define GROUP_VIEW_BYTES_MAX   (256u << 20) /* of one partition of `groups` */
#define GROUP_VIEW_GROUPS_MAX  50000        /* of one partition of `groups` */
#define GROUP_VIEW_OFFSETS_MAX 1048576      /* of one partition of `groups` */
#define GROUP_ACTIVE_MAX       8192         /* of those groups: with members */
#define GROUP_PRODUCERS_MAX    4096         /* of one partition of `groups` */
#define GROUP_PARTITIONS_MAX   65536        /* limit for the partition in a record */

#define GROUP_KEY_MAX (4 * GROUP_NAME_MAX + 32) /* with an escaped member id */

struct view_offset {
    int64_t offset; /* -1: none */
    uint64_t generation;
    int64_t time_ms;       /* append time */
    int64_t position;      /* where the commit has entered the log: its offset there, plus 1 */
    uint32_t topic_number; /* topic.number at the commit */
    uint16_t user;         /* group_user_of */
    bool by_kafka;         /* committed through Kafka's protocol, with: */
    int32_t leader_epoch;
    uint64_t cluster_id; /* whose epoch that is */
    uint32_t metadata_len;
    const uint8_t *metadata;
};

struct view_topic {
    struct list link;
    struct map_link name_link;
    char name[TOPIC_NAME_MAX];
    uint32_t n_partitions; /* length of offsets[] */
    uint32_t n_offsets;    /* committed ones */
    struct view_offset *offsets;
};

/* The stored generation of Kafka's members. */
struct view_members {
    int64_t time_ms; /* append time */
    uint32_t n_members;
    int32_t generation;
    uint16_t user;   /* who has opened the group */
    bool is_managed; /* by KIP-848: see view_group.managed */
    char protocol_type[GROUP_NAME_MAX + 1];
    size_t record_len;
    uint8_t record[]; /* for classic_decode */
};

/* A stored member of a group of KIP-848. */
struct view_member {
    struct map_link link;
    struct list order;
    char id[GROUP_NAME_MAX + 1];
    size_t record_len;
    uint8_t record[]; /* for managed_load */
};

/* Exists while it has offsets or stored members. */
struct view_group {
    struct map_link link;
    struct list order;      /* in group_view.in_order */
    struct list stale_link; /* in group_view.stale */
    char name[GROUP_NAME_MAX + 1];
    struct list topics; /* struct view_topic.link, in order of appearance */
    struct map topics_by_name;
    struct list managed; /* struct view_member.order */
    struct map managed_by_id;
    struct view_members *members; /* NULL: none */
    uint32_t n_offsets;           /* committed ones */
    /* The newest of those. Deleted and overwritten offsets don't count: compaction drops them. */
    int64_t committed_ms;
    uint64_t generation_max;
    uint16_t user;              /* see usage.h */
    size_t bytes;               /* of its topics, offsets, metadata and members */
    struct group_usage charged; /* to that user */
};

struct view_producer {
    struct map_link link;
    char name[GROUP_PLAIN_NAME_MAX + 1];
    int64_t id;
    uint32_t epoch;
    uint64_t owner;  /* instance that has the epoch; 0: unknown */
    uint64_t serial; /* of its newest transaction */
};

struct group_view {
    struct map groups, producers; /* struct view_group, struct view_producer */
    /* The groups, oldest first. Their order reaches the log, and a simulation must repeat it. */
    struct list in_order;
    struct list stale; /* groups that may have lost their newest offset */
    struct view_txns txns;
    struct view_pending pending;
    bool is_in_run;
    uint32_t n_offsets;
    size_t bytes;       /* of topics, offsets, metadata, members and transactions */
    uint64_t n_ignored; /* records of other kinds */
    struct group_usage users[GROUP_USERS];
};

/* protobuf-c's structs have no const; what is packed is only read. */
static inline void *unconst(const void *p)
{
    return (void *)(uintptr_t)p;
}

struct Weir__GroupsRecord;
/* Tells WEIR_ENOMEM from WEIR_ECORRUPT. Free it with protobuf-c's default allocator. */
int group_record_unpack(const void *data, size_t len, struct Weir__GroupsRecord **ret_record);

void group_view_init(struct group_view *v);
void group_view_close(struct group_view *v);
/* Folds one record. Other kinds of records are counted and ignored. WEIR_ENOMEM: nothing
 * changed. */
int group_view_apply(struct group_view *v, const struct batch_record *r);
/* Around many records. Each group then searches for its newest offset only once, at the end. */
void group_view_begin_run(struct group_view *v);
void group_view_end_run(struct group_view *v);

struct view_group *group_view_find(struct group_view *v, const char *group);        /* or NULL */
struct view_topic *view_group_topic(const struct view_group *g, const char *topic); /* or NULL */
/* NULL: none is committed, or `g` is NULL. */
const struct view_offset *view_group_offset(const struct view_group *g, const char *topic,
                                            uint32_t partition);
/* -1: none is committed. */
int64_t group_view_offset(struct group_view *v, const char *group, const char *topic,
                          uint32_t partition);
/* Generation that committed the offset; 0: no offset, or set by an operator. */
uint64_t group_view_generation(struct group_view *v, const char *group, const char *topic,
                               uint32_t partition);
/* Checks the limits for offsets that a commit adds. Known ones may always change or go. `m` must
 * have as many offsets as partitions. WEIR_EBUSY. */
int group_view_check_limits(struct group_view *v, uint16_t user, const Weir__BrokerGroupCommit *m,
                            struct error *why);
/* The same for `n_new` offsets, and `bytes` more of metadata. */
int group_view_check_room(struct group_view *v, uint16_t user, const char *group, size_t n_new,
                          size_t bytes, struct error *why);
struct view_producer *group_view_producer(struct group_view *v, const char *name);
/* It has replaced that producer of its name. `p` may be outdated, or NULL. */
bool view_producer_fences(const struct view_producer *p, int64_t id, int16_t epoch);

/* 1..GROUP_NAME_MAX bytes of UTF-8. */
bool group_name_valid(const char *name);
/* 1..GROUP_PLAIN_NAME_MAX bytes of letters, digits, '.', '_' and '-': the name of a producer, or of
 * a group that earlier versions accept. */
bool group_name_is_plain(const char *name);
/* The key of an offset's record. Returns its length. */
size_t group_offset_key(char ret_key[GROUP_KEY_MAX], const char *group, const char *topic,
                        uint32_t partition);
/* Adds a record of any size to a batch. WEIR_ENOMEM; other errors stick in the builder's buffer. */
int group_put_record(struct batch_builder *b, int64_t now_ms, const char *key,
                     const struct Weir__GroupsRecord *m);
/* Adds the record of a commit to a batch; offset -1 makes it a tombstone. Errors stick in the
 * builder's buffer. */
void group_put_offset(struct batch_builder *b, int64_t now_ms, const char *group, const char *topic,
                      uint32_t partition, int64_t offset, uint64_t generation);
/* Same, with all fields but time_ms and position. */
void group_put_commit(struct batch_builder *b, int64_t now_ms, const char *group, const char *topic,
                      uint32_t partition, const struct view_offset *o);
/* Same for the result of classic_encode; NULL makes it a tombstone. */
void group_put_members(struct batch_builder *b, int64_t now_ms, const char *group,
                       const struct bytes *record);
/* Same for one member of a group of KIP-848. */
void group_put_member(struct batch_builder *b, int64_t now_ms, const char *group, const char *id,
                      const struct bytes *record);
/* Tombstones for all of those. `known` may be NULL. */
void group_drop_managed(struct batch_builder *b, int64_t now_ms, const struct view_group *known);
/* Same for a named producer. */
void group_put_producer(struct batch_builder *b, int64_t now_ms,
                        const struct view_producer *producer);

#endif
