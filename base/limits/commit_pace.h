/* Tells from this node's own records whether a partition commits slowly. Starts zeroed. Pure. */
#ifndef BASE_LIMITS_COMMIT_PACE_H
#define BASE_LIMITS_COMMIT_PACE_H

#include <stdbool.h>
#include <stdint.h>

struct commit_pace {
    /* When the first and the last of an unbroken series of slow commits ended; 0: there is none. */
    uint64_t first_slow_ns, last_slow_ns;
};

void commit_pace_see(struct commit_pace *pace, uint64_t sent_ns, uint64_t now_ns);
/* True: each record of the last seconds took half a second or more. One stall is not enough. */
bool commit_pace_is_slow(const struct commit_pace *pace, uint64_t now_ns);

#endif
