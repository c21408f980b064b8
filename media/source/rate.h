/* Limits what a source may send. Pure. */
#ifndef MEDIA_SOURCE_RATE_H
#define MEDIA_SOURCE_RATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits/token_bucket.h"

#define SOURCE_RATE_TEXT   "It sends more than 100 Mbit/s. Lower its bitrate."
#define SOURCE_NS_PER_BYTE 80
#define SOURCE_BURST_BYTES (UINT64_C(256) << 20) /* HLS begins with several segments at once */

/* Counts the bytes. False: they are too many. */
static inline bool source_rate_admits(struct token_bucket *r, uint64_t now_ns, uint64_t bytes)
{
    token_bucket_charge(r, bytes * SOURCE_NS_PER_BYTE, now_ns);
    return token_bucket_used(r, now_ns) <= SOURCE_BURST_BYTES * SOURCE_NS_PER_BYTE;
}

#endif
