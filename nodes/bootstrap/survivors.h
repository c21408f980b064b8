/* What is left of a cluster in the data folders of stopped nodes. For each partition, the replica
 * with the newest log counts, as in an election. All its entries count as committed, because
 * nothing shows which were acknowledged. Replicas that agree with it fill its damaged ranges.
 * A backup may fill the rest, and extend its end.
 *
 * Changes nothing in the folders. Synchronous; one thread. */
#ifndef NODES_BOOTSTRAP_SURVIVORS_H
#define NODES_BOOTSTRAP_SURVIVORS_H

#include "base/env.h"
#include "config/config.h"
#include "nodes/bootstrap/founding.h"

#define SURVIVORS_MAX CONFIG_NODES_MAX

struct entry_filter;

struct survivor_partition {
    const char *topic;
    uint32_t number; /* of a topic that was created at run time; else 0 */
    uint32_t partition, partitions;
    const char *folder; /* the data folder with its newest replica; NULL: none has one */
    int64_t start, end; /* offsets */
    int64_t missing;    /* offsets between them that no replica can read */
    int64_t first_missing, missing_to; /* the latter: behind the last one */
    int64_t restored;                  /* offsets that the backup supplies */
    bool has_damaged_end;              /* the replica had entries behind `end` */
    int64_t newest_ms;                 /* time of the last record; 0: none */
    int64_t tombstones_ms;             /* compaction may have removed earlier tombstones */
    bool uses_backup;
    /* Set by the caller: */
    const struct entry_filter *filter; /* of the records that survivors_read gives; NULL: all */
    bool has_outdated_backup;          /* it is not used, because it may have deleted keys */
    bool has_snapshot_only;            /* a snapshot has its state, and no replica */
    bool is_untouched;                 /* its folder stays as it is */
    int64_t view_offset; /* the node's view is written to the log at this offset; 0: it is not */
};

/* Calls back with a partition's batches, in order. A result other than 0 ends that, and is
 * returned. */
typedef int (*survivors_batch_cb)(void *data, const uint8_t *batch, size_t len, struct error *err);

/* A backup of the same cluster. */
struct survivors_backup {
    void *data;
    /* From the batch with that offset on. Offsets may be left out. */
    int (*read)(void *data, const struct survivor_partition *p, int64_t from, survivors_batch_cb cb,
                void *cb_data, struct error *err);
};

struct survivors {
    struct env *env;
    const struct config *config;
    const char *folders[SURVIVORS_MAX]; /* borrowed */
    unsigned n_folders;
    struct survivors_backup backup;

    /* From survivors_identify: */
    struct founding_cluster cluster; /* id 0: unknown */
    struct home_table *homes;        /* that of `cluster` */
    uint64_t former_id;              /* of the cluster that it has replaced itself */
    struct config_node members[CONFIG_NODES_MAX];
    unsigned n_members;
    struct config_topic topics[CONFIG_TOPICS_MAX]; /* without `meta` */
    unsigned n_topics;
    struct former *former; /* NULL: no folder has `meta` */

    /* From survivors_scan: */
    struct survivor_partition *partitions;
    size_t n_partitions;
    struct log_term term; /* the highest */
};

/* Reads the nodes and topics. The caller has set the members above them, and zeroed the others.
 * WEIR_ECONFIG: the folders belong to different clusters. WEIR_EBUSY: a node runs in one. */
int survivors_identify(struct survivors *s, struct error *err);
/* Reads all replicas. */
int survivors_scan(struct survivors *s, struct error *err);
/* After that: s->backup has offsets [start, end) of this partition. Records before `start` are
 * deleted, or a snapshot covers them. */
int survivors_add_backup(const struct survivors *s, struct survivor_partition *p, int64_t start,
                         int64_t end, struct error *err);
void survivors_close(struct survivors *s);

/* The first batch may start below p->start. */
int survivors_read(const struct survivors *s, const struct survivor_partition *p,
                   survivors_batch_cb cb, void *data, struct error *err);

#endif
