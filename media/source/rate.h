/* Limits what a source may send. Pure. */
#ifndef MEDIA_SOURCE_RATE_H
#define MEDIA_SOURCE_RATE_H

#include <stdbool.h>
#include <stdint.h>

#define SOURCE_RATE_TEXT   "It sends more than 100 Mbit/s. Lower its bitrate."
#define SOURCE_NS_PER_BYTE 80
#define SOURCE_BURST_BYTES (UINT64_C(256) << 20) /* HLS begins with several segments at once */

/* Begins zeroed. */
struct source_rate {
    uint64_t due_ns; /* when all bytes so far would have come at the highest rate */
};

/* Counts the bytes. False: they are too many. */
static inline bool source_rate_admits(struct source_rate *r, uint64_t now_ns, uint64_t bytes)
{
    r->due_ns = (r->due_ns > now_ns ? r->due_ns : now_ns) + bytes * SOURCE_NS_PER_BYTE;
    return r->due_ns - now_ns <= SOURCE_BURST_BYTES * SOURCE_NS_PER_BYTE;
}

#endif
