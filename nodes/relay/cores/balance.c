#include "nodes/relay/cores/balance.h"

#include <sys/param.h>

#define SILENT_NS 1000000000U /* a process that may hang gets no connection */
#define TOLERANCE 32          /* a difference of one in so many is not worth a transfer */

static uint64_t load_of(const struct shared *shared, unsigned row)
{
    int32_t n_in_transit = shared->slots[row / 2].n_in_transit;
    return (uint64_t)shared->rows[row].n_connections + (uint64_t)MAX(n_in_transit, 0);
}

unsigned balance_choose(const struct shared *shared, unsigned row, uint64_t now_ns)
{
    uint64_t own = load_of(shared, row);
    uint64_t least = own - own / TOLERANCE;
    unsigned chosen = row / 2;
    for (unsigned index = 0; index < shared->n_processes; index++) {
        int32_t other = shared->slots[index].row;
        if (index == row / 2 || other == SHARED_NO_ROW ||
            shared->rows[other].alive_ns + SILENT_NS < now_ns) {
            continue;
        }
        uint64_t load = load_of(shared, (unsigned)other);
        if (load < least) {
            least = load;
            chosen = index;
        }
    }
    return chosen;
}
