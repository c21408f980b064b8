/* Measures how long an fsync takes in the data folder or the media folder, and publishes that as
 * the gauges of nodes/services/health/condition.h. Front loop. */
#ifndef NODES_PROGRAM_DISK_WATCH_H
#define NODES_PROGRAM_DISK_WATCH_H

#include "nodes/services/health/condition.h"

#define DISK_WATCH_SECONDS 25

/* Starts zeroed. */
struct disk_watch {
    struct sync_probe *probe; /* NULL: none runs */
    int64_t probed_ms;        /* duration of the last one */
    unsigned idle_ticks;      /* since it ended */
    int64_t samples_ms[DISK_WATCH_SECONDS];
    uint64_t n_samples;
};

/* Once a second. */
void disk_watch_tick(struct disk_watch *w, const struct node *node, enum condition_disk disk);
void disk_watch_stop(struct disk_watch *w);

#endif
