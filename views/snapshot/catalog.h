/* The kept snapshots: the fold of the catalog's notes. Each view partition keeps its two confirmed
 * snapshots with the highest offsets. The order of the confirmations does not matter, so a reader
 * may start anywhere before the oldest note of a kept snapshot. One thread. */
#ifndef VIEWS_SNAPSHOT_CATALOG_H
#define VIEWS_SNAPSHOT_CATALOG_H

#include "views/snapshot/format.h"

struct snapshots_kept {
    struct snapshot newer, older; /* offset 0: none */
};

/* Zeroed at first. */
struct snapshot_catalog {
    struct snapshots_kept *kept[VIEW_TOPICS]; /* by partition */
    uint32_t n_kept[VIEW_TOPICS];
};

void snapshot_catalog_close(struct snapshot_catalog *catalog);
/* WEIR_ENOMEM. */
int snapshot_catalog_fold(struct snapshot_catalog *catalog, const struct snapshot_note *note);
/* Never NULL. Valid until the next fold. */
const struct snapshots_kept *snapshot_catalog_kept(const struct snapshot_catalog *catalog,
                                                   enum view_topic topic, uint32_t partition);

/* The highest offset at which the log of a view partition may start: the older snapshot's mark. */
int64_t snapshot_catalog_source_limit(const struct snapshot_catalog *catalog, enum view_topic topic,
                                      uint32_t partition);
/* All snapshots share the partitions of chunks. So an old snapshot of a quiet view keeps the chunks
 * of a busy view's replaced ones. Snapshots whose first chunk is below the returned offset keep too
 * many, and should be replaced. */
int64_t snapshot_catalog_crowded_below(const struct snapshot_catalog *catalog);
/* The highest start of a partition of `weir.snapshots`. It is 0 until each of the `partitions` has
 * a snapshot, because the chunks of a first one may lie anywhere. */
int64_t snapshot_catalog_own_limit(const struct snapshot_catalog *catalog,
                                   const uint32_t partitions[VIEW_TOPICS], uint32_t partition);

#endif
