/* A group's lag in one partition, for the metric and for `weir log groups`. Pure. */
#ifndef PROTO_LAG_H
#define PROTO_LAG_H

#include <stdint.h>

#define LAG_JUMP     (INT64_C(1) << 32) /* offsets that a recovery or a restore skips */
#define LAG_LOST_MAX (INT64_C(1) << 28) /* a commit of lost records lies so far inside a jump */

/* Expired records and jumps don't count. The log does not record its jumps, so they are known by
 * their size. No argument is negative. */
static inline int64_t lag_between(int64_t committed, int64_t start, int64_t end)
{
    int64_t next = committed > start ? committed : start;
    int64_t lag = next < end ? (end - next) % LAG_JUMP : 0;
    return lag < LAG_JUMP - LAG_LOST_MAX ? lag : 0;
}

#endif
