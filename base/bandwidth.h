/* Limits reads or writes to a rate. Idle time earns no credit. A NULL bandwidth is
 * unlimited. Pure. */
#ifndef BASE_BANDWIDTH_H
#define BASE_BANDWIDTH_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits/token_bucket.h"

struct bandwidth {
    uint64_t bytes_per_s; /* 0: unlimited */
    struct token_bucket bucket;
};

/* The delay before the next transfer may start. */
static inline uint64_t bandwidth_wait_ns(const struct bandwidth *b, uint64_t now_ns)
{
    return b != NULL && b->bytes_per_s > 0 ? token_bucket_used(&b->bucket, now_ns) : 0;
}

static inline void bandwidth_charge(struct bandwidth *b, uint64_t bytes, uint64_t now_ns)
{
    if (b != NULL && b->bytes_per_s > 0) {
        token_bucket_charge(&b->bucket, bytes * 1000000000U / b->bytes_per_s, now_ns);
    }
}

/* The bytes that are still owed are then paid at the new rate. */
static inline void bandwidth_set_rate(struct bandwidth *b, uint64_t bytes_per_s, uint64_t now_ns)
{
    if (bytes_per_s != b->bytes_per_s) {
        double owed = (double)bandwidth_wait_ns(b, now_ns) / 1e9 * (double)b->bytes_per_s;
        *b = (struct bandwidth){.bytes_per_s = bytes_per_s};
        bandwidth_charge(b, (uint64_t)owed, now_ns);
    }
}

#endif
