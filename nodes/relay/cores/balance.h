/* Gives each new connection to the process that has the fewest. The kernel divides them by a hash:
 * unevenly if they are few, and without regard to a process that has just restarted. */
#ifndef NODES_RELAY_CORES_BALANCE_H
#define NODES_RELAY_CORES_BALANCE_H

#include "nodes/relay/cores/shared.h"

/* The index that should serve a connection which the process in `row` has accepted. Pure. */
unsigned balance_choose(const struct shared *shared, unsigned row, uint64_t now_ns);
/* True when the process of this index has not run for a second. Pure. */
bool balance_is_silent(const struct shared *shared, unsigned index, uint64_t now_ns);
/* The index that should serve a connection of a silent one; `index` if no other runs. Pure. */
unsigned balance_substitute(const struct shared *shared, unsigned index, uint64_t now_ns);

#endif
