/* Averages the front loop's processor time, and divides it among the partitions by their work. A
 * unit of work is a folded record or an answered request. Pure. */
#ifndef NODES_HOMES_METER_H
#define NODES_HOMES_METER_H

#include "nodes/homes/table.h"

#define METER_WINDOW_NS UINT64_C(60000000000)

/* Starts zeroed. */
struct meter {
    uint64_t sampled_ns, cpu_ns; /* at the last sample; 0: none */
    double cpu_share;
    double work_per_s[CONFIG_PARTITIONS_MAX], all_work_per_s;
    uint64_t work[CONFIG_PARTITIONS_MAX]; /* since the last sample; the caller adds to it */
};

/* `cpu_ns`: the thread's processor time since its start. */
void meter_sample(struct meter *m, uint64_t now_ns, uint64_t cpu_ns, uint32_t n_partitions);
uint32_t meter_permille(const struct meter *m);
/* The parts of all partitions add up to the whole, also if other work has caused it. */
uint32_t meter_partition_permille(const struct meter *m, uint32_t partition);

#endif
