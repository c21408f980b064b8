#include "nodes/relay/cores/balance.h"

#include <sys/param.h>

#define SILENT_NS 1000000000U /* a process that may hang gets no connection */
#define TOLERANCE 32          /* a difference of one in so many is not worth a transfer */

static uint64_t load_of(const struct shared *shared, unsigned row)
{
    int32_t n_in_transit = shared->slots[row / 2].n_in_transit;
    return (uint64_t)shared->rows[row].n_connections + (uint64_t)MAX(n_in_transit, 0);
}

bool balance_is_silent(const struct shared *shared, unsigned index, uint64_t now_ns)
{
    int32_t row = shared->slots[index].row;
    return row != SHARED_NO_ROW && shared->rows[row].alive_ns + SILENT_NS < now_ns;
}

/* The running process with the lowest load below `least`; else `own`. */
static unsigned choose_other(const struct shared *shared, unsigned own, uint64_t least,
                             uint64_t now_ns)
{
    unsigned chosen = own;
    for (unsigned index = 0; index < shared->n_processes; index++) {
        int32_t other = shared->slots[index].row;
        if (index == own || other == SHARED_NO_ROW || balance_is_silent(shared, index, now_ns)) {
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

unsigned balance_choose(const struct shared *shared, unsigned row, uint64_t now_ns)
{
    uint64_t own = load_of(shared, row);
    return choose_other(shared, row / 2, own - own / TOLERANCE, now_ns);
}

unsigned balance_substitute(const struct shared *shared, unsigned index, uint64_t now_ns)
{
    return choose_other(shared, index, UINT64_MAX, now_ns);
}
