/* Periodic work inside the callback of a faster timer of env_timer_start_aligned. */
#ifndef BASE_SYSTEM_PERIOD_H
#define BASE_SYSTEM_PERIOD_H

#include <stdint.h>

/* The first multiple of the period after that time. Work that is due then shares a wake-up with
 * other such work, and a late run does not postpone the next one. */
static inline uint64_t period_end_ns(uint64_t time_ns, uint64_t period_ns)
{
    return time_ns - time_ns % period_ns + period_ns;
}

#endif
