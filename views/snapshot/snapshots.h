/* A node's part in snapshots (views/snapshot/format.h) and in trimming.
 *
 *   1. When a partition's snapshot is due, one node writes a mark to it. Every node pins its state
 *      when it folds the mark. A later mark replaces an earlier one.
 *   2. The writer stores the chunks, then the note WRITTEN.
 *   3. Another node reads them, and compares them with its pinned state: CONFIRMED.
 *   4. Nodes ask the partition's leader to trim its log, up to the older confirmed snapshot.
 *
 * A view that is empty, far behind or before the log's start loads the newest snapshot. Reading and
 * compressing run on other threads. Front loop. */
#ifndef VIEWS_SNAPSHOT_SNAPSHOTS_H
#define VIEWS_SNAPSHOT_SNAPSHOTS_H

#include "views/snapshot/catalog.h"

#define SNAPSHOTS_NO_RANK UINT32_MAX /* the node writes none of the partition, and checks last */

struct snapshots;

struct snapshots_options {
    uint32_t node_id;
    uint64_t every_ms;         /* a snapshot is due after this time */
    uint64_t growth_bytes_min; /* or after its own size in records, and at least this */
    void *data;
    /* This node's place among the nodes that hold the partition, from 0. `turn` rotates the order.
     */
    uint32_t (*rank)(void *data, enum view_topic topic, uint32_t partition, uint64_t turn);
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

#endif
