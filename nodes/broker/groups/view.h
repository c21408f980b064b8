/* The fold of one partition of topic `groups` (proto/groups.proto): the committed offsets of
 * consumer groups and the named producers. The newest record of a key counts.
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
#include "proto/broker.pb-c.h"

#define GROUP_NAME_MAX         63     /* bytes of [A-Za-z0-9._-] */
#define GROUP_VIEW_GROUPS_MAX  4096   /* of one partition of `groups` */
#define GROUP_VIEW_OFFSETS_MAX 262144 /* of one partition of `groups` */
#define GROUP_PARTITIONS_MAX   65536  /* limit for the partition in a record */

struct view_offset {
    int64_t offset; /* -1: none */
    uint64_t generation;
    int64_t time_ms; /* append time */
};

struct view_topic {
    struct list link;
    char name[CONFIG_NAME_MAX];
    uint32_t n_partitions; /* length of offsets[] */
    struct view_offset *offsets;
};

struct view_group {
    struct map_link link;
    char name[GROUP_NAME_MAX + 1];
    struct list topics; /* struct view_topic.link, in order of appearance */
    uint32_t n_offsets; /* committed ones */
    /* The newest of those. Deleted and overwritten offsets don't count: compaction drops them. */
    int64_t committed_ms;
    uint64_t generation_max;
};

struct view_producer {
    struct map_link link;
    char name[GROUP_NAME_MAX + 1];
    int64_t id;
    uint32_t epoch;
    uint64_t owner; /* instance that has the epoch; 0: unknown */
};

struct group_view {
    struct map groups, producers; /* struct view_group, struct view_producer */
    uint32_t n_offsets;
    uint64_t n_ignored; /* records of other kinds */
};

void group_view_init(struct group_view *v);
void group_view_close(struct group_view *v);
/* Folds one record. Other kinds of records are counted and ignored. WEIR_ENOMEM: nothing
 * changed. */
int group_view_apply(struct group_view *v, const struct batch_record *r);

struct view_group *group_view_find(struct group_view *v, const char *group); /* or NULL */
/* -1: none is committed. */
int64_t group_view_offset(struct group_view *v, const char *group, const char *topic,
                          uint32_t partition);
/* Generation that committed the offset; 0: no offset, or set by an operator. */
uint64_t group_view_generation(struct group_view *v, const char *group, const char *topic,
                               uint32_t partition);
/* Checks the limits for offsets that a commit adds. Known ones may always change or go. `m` must
 * have as many offsets as partitions. WEIR_EBUSY. */
int group_view_check_limits(struct group_view *v, const Weir__BrokerGroupCommit *m,
                            struct error *why);
const struct view_producer *group_view_producer(struct group_view *v, const char *name);

/* 1..GROUP_NAME_MAX bytes of letters, digits, '.', '_' and '-'. */
bool group_name_valid(const char *name);
/* Adds the record of a commit to a batch; offset -1 makes it a tombstone. Errors stick in the
 * builder's buffer. */
void group_put_offset(struct batch_builder *b, int64_t now_ms, const char *group, const char *topic,
                      uint32_t partition, int64_t offset, uint64_t generation);
/* Same for a named producer. */
void group_put_producer(struct batch_builder *b, int64_t now_ms,
                        const struct view_producer *producer);

#endif
