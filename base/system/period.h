/* Times for periodic work that shares the wake-ups of env_timer_start_aligned. */
#ifndef BASE_SYSTEM_PERIOD_H
#define BASE_SYSTEM_PERIOD_H

#include <stdint.h>

/* The first multiple of the period after that time. A late run does not postpone the next one. */
static inline uint64_t period_end_ns(uint64_t time_ns, uint64_t period_ns)
{
    return time_ns - time_ns % period_ns + period_ns;
}

/* The delay until then. */
static inline uint64_t period_left_us(uint64_t now_ns, uint64_t period_us)
{
    return period_us - now_ns / 1000 % period_us;
}

#endif
