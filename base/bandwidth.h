/* Limits background reads or writes to a rate. Idle time earns no credit. A NULL bandwidth is
 * unlimited. Pure. */
#ifndef BASE_BANDWIDTH_H
#define BASE_BANDWIDTH_H

#include <stddef.h>
#include <stdint.h>

struct bandwidth {
    uint64_t bytes_per_s; /* 0: unlimited */
    uint64_t next_ns;     /* the bytes charged so far take until this time */
};

/* The delay before the next transfer may start. */
static inline uint64_t bandwidth_wait_ns(const struct bandwidth *b, uint64_t now_ns)
{
    if (b == NULL || b->bytes_per_s == 0 || now_ns >= b->next_ns) {
        return 0;
    }
    return b->next_ns - now_ns;
}

static inline void bandwidth_charge(struct bandwidth *b, uint64_t bytes, uint64_t now_ns)
{
    if (b != NULL && b->bytes_per_s > 0) {
        b->next_ns = now_ns + bandwidth_wait_ns(b, now_ns) + bytes * 1000000000u / b->bytes_per_s;
    }
}

#endif
