/* A token bucket, kept as the time at which it is full again. So it needs no timer.
 *
 * Tokens are measured by the time that refills them. For 20 messages a second with bursts of 40, a
 * message costs 50 ms, and the capacity is 2,000 ms. All arguments of one bucket have the unit of
 * its clock. A zeroed bucket is full. Pure. */
#ifndef BASE_LIMITS_TOKEN_BUCKET_H
#define BASE_LIMITS_TOKEN_BUCKET_H

#include <stdbool.h>
#include <stdint.h>

struct token_bucket {
    uint64_t full_at;
};

static inline uint64_t token_bucket_used(const struct token_bucket *b, uint64_t now)
{
    return b->full_at > now ? b->full_at - now : 0;
}

/* May overdraw the bucket. */
static inline void token_bucket_charge(struct token_bucket *b, uint64_t cost, uint64_t now)
{
    b->full_at = now + token_bucket_used(b, now) + cost;
}

/* The time until the bucket is no longer overdrawn. */
static inline uint64_t token_bucket_debt(const struct token_bucket *b, uint64_t capacity,
                                         uint64_t now)
{
    return token_bucket_used(b, now + capacity);
}

/* False: there are too few tokens, and none is taken. */
static inline bool token_bucket_take(struct token_bucket *b, uint64_t cost, uint64_t capacity,
                                     uint64_t now)
{
    if (token_bucket_used(b, now) + cost > capacity) {
        return false;
    }
    token_bucket_charge(b, cost, now);
    return true;
}

#endif
