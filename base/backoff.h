/* Pauses between attempts. Pure. */
#ifndef BASE_BACKOFF_H
#define BASE_BACKOFF_H

#include <stdint.h>

/* `first`, doubled for each earlier failure, up to `max`. The unit is the caller's. */
static inline uint64_t backoff(uint64_t first, unsigned failures, uint64_t max)
{
    if (failures >= 64 || first > max >> failures) {
        return max;
    }
    return first << failures;
}

#endif
