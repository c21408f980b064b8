/* Evidence that a run has tested a divided cluster: its nodes have forwarded requests, and the last
 * homes of each partition were compared. The nemesis counts the moves. Loop thread. */
#ifndef JEPSEN_CONTROL_DIVISION_H
#define JEPSEN_CONTROL_DIVISION_H

#include "jepsen/workloads/workload.h"

struct division;

/* With `asks_directory`, each node is also asked for the live channels. That is for workloads
 * without channels, which have no request that a node would forward. */
struct division *division_watch(struct run *run, bool asks_directory);
/* Reads the metrics of a node, when that is due. Both accept NULL. */
void division_tick(struct division *d, uint64_t now_ns);
void division_free(struct division *d);
/* Requests that the nodes have forwarded between two readings of their metrics. */
uint64_t division_forwarded(const struct division *d);

/* `weir replay --verify` passes over a node that does not answer. True when the last one in the
 * run's file `commands` has compared each of its partitions with at least three nodes. */
bool division_has_compared_homes(const struct hosts *h);

#endif
