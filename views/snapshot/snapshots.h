/* A node's part in snapshots (views/snapshot/format.h) and in trimming.
 *
 *   1. When a partition's snapshot is due, one node writes a mark to it. Every node pins its state
 *      when it folds the mark. A later mark replaces an earlier one.
 *   2. The writer stores the chunks, then the note WRITTEN.
 *   3. Another node reads them, and compares them with its pinned state: CONFIRMED.
 *   4. Nodes ask the partition's leader to trim its log, up to the older confirmed snapshot.
 *
 * At each mark, the nodes also compare the hashes of their states (compare.c).
 *
 * A view that is empty, far behind or before the log's start loads the newest snapshot. Reading and
 * compressing run on other threads. Front loop. */
#ifndef VIEWS_SNAPSHOT_SNAPSHOTS_H
#define VIEWS_SNAPSHOT_SNAPSHOTS_H

#include "views/snapshot/catalog.h"

#define SNAPSHOTS_NO_RANK    UINT32_MAX /* the node writes none of the partition, and checks last */
#define SNAPSHOTS_VOTERS_MAX 16

struct snapshots;

struct snapshots_voters {
    uint32_t ids[SNAPSHOTS_VOTERS_MAX];
    unsigned n;
};

struct snapshots_options {
    uint32_t node_id;
    uint64_t every_ms;         /* a snapshot is due after this time */
    uint64_t growth_bytes_min; /* or after its own size in records, and at least this */
    void *data;
    /* This node's place among the nodes that hold the partition, from 0. `turn` rotates the order.
     */
    uint32_t (*rank)(void *data, enum view_topic topic, uint32_t partition, uint64_t turn);
    /* Adds the nodes whose hashes decide which state is right, also those that are down. */
    void (*voters)(void *data, enum view_topic topic, uint32_t partition,
                   struct snapshots_voters *voters);
    /* True: no other node has views, so this one confirms its own snapshots. */
    bool (*is_alone)(void *data);
    /* True: the disk is nearly full, so `lifecycle` needs snapshots sooner, to be trimmed. */
    bool (*is_tight)(void);
    /* The first offset of a partition that must stay for other reasons; INT64_MAX: none. */
    int64_t (*held_from)(void *data, const char *topic, uint32_t partition);
};

/* For views with a client. Stop it before views_close. WEIR_ENOMEM. */
int snapshots_start(struct views *views, const struct snapshots_options *options,
                    struct snapshots **ret_snapshots, struct error *err);
void snapshots_stop(struct snapshots *s);
/* The partitions whose homes have different states, and no majority for any. Accepts NULL. */
int64_t snapshots_disputed(const struct views *views);

#endif
