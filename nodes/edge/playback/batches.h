/* Sums the reports about each live broadcast, or the views of each channel's recordings, for a
 * period, and then writes one record. Loop thread. */
#ifndef NODES_EDGE_PLAYBACK_BATCHES_H
#define NODES_EDGE_PLAYBACK_BATCHES_H

#include "base/list.h"
#include "base/map.h"
#include "nodes/edge/playback/report.h"
#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

#define VIEWS_BATCH_US 5000000U

struct playback_batches {
    const struct node *node;
    uint32_t period_us;
    struct env_timer timer;
    struct map channels;
    struct list by_age; /* the oldest first */
};

/* Close it also after a failure. WEIR_ENOMEM. */
int playback_batches_init(struct playback_batches *batches, const struct node *node,
                          uint32_t period_us);
/* Drops what is not written yet. */
void playback_batches_close(struct playback_batches *batches);
/* For a weighed report. Ignores one that is longer than the stream, and unknown renditions. */
void playback_batches_add(struct playback_batches *batches, const struct lifecycle_channel *live,
                          const struct playback_report *report);
/* For batches that get no reports. */
void playback_batches_add_view(struct playback_batches *batches, const char *channel,
                               uint64_t broadcast);

#endif
