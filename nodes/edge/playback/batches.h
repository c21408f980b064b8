/* Sums the reports about each live broadcast for PLAYBACK_BATCH_US, and then writes one record for
 * its statistics. The node's limit on reports bounds the number of batches. Loop thread. */
#ifndef NODES_EDGE_PLAYBACK_BATCHES_H
#define NODES_EDGE_PLAYBACK_BATCHES_H

#include "base/list.h"
#include "base/map.h"
#include "nodes/edge/playback/report.h"
#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

#define PLAYBACK_BATCH_US 30000000U

struct playback_batches {
    const struct node *node;
    struct env_timer timer;
    struct map channels;
    struct list by_age; /* the oldest first */
};

/* Close it also after a failure. WEIR_ENOMEM. */
int playback_batches_init(struct playback_batches *batches, const struct node *node);
/* Drops what is not written yet. */
void playback_batches_close(struct playback_batches *batches);
/* For a weighed report. Ignores one that is longer than the stream, and unknown renditions. */
void playback_batches_add(struct playback_batches *batches, const struct lifecycle_channel *live,
                          const struct playback_report *report);

#endif
