/* Finds out whether a partition of `lifecycle` can commit records.
 *
 * Any folded record proves it. A quiet partition gets a record that every fold rejects: the
 * assignment of a worker for no session. A busy one gets it every few seconds, which measures the
 * time of a commit. Each partition has at most one in flight. Loop thread. */
#ifndef NODES_INGEST_GRACE_WRITE_PROBE_H
#define NODES_INGEST_GRACE_WRITE_PROBE_H

#include "base/map.h"
#include "nodes/runtime/role.h"

/* The owner sets the first member, zeroes the others, and adds 1 to `round` each second. */
struct write_probes {
    const struct node *node;
    uint64_t round;
    struct map partitions;
};

/* Call it in each round in which the result for that channel matters. */
void write_probes_run(struct write_probes *all, const char *channel);
/* True: a probe has failed or is late, and nothing was folded since. */
bool write_probes_are_failing(const struct write_probes *all, const char *channel);
/* True: the log has committed something within the last seconds. */
bool write_probes_are_passing(const struct write_probes *all, const char *channel);
void write_probes_close(struct write_probes *all);

#endif
