/* Limits retries, hedges and replays, so that they can't keep an overloaded service overloaded.
 *
 * Each retry costs one token. Ten first tries earn one. Time refills a small reserve, so a caller
 * without other work still finds out that the service is back. A retry that has helped earns two:
 * after an outage, the rate doubles with each round trip. A zeroed budget has its reserve. Pure. */
#ifndef BASE_SYSTEM_RETRY_BUDGET_H
#define BASE_SYSTEM_RETRY_BUDGET_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/param.h>

#include "base/limits/token_bucket.h"

#define RETRY_BUDGET_TRIES_PER_TOKEN 10
#define RETRY_BUDGET_EARNED_MAX      256 /* tokens */
#define RETRY_BUDGET_RESERVE         10  /* tokens */
#define RETRY_BUDGET_REFILL_NS       UINT64_C(250000000)

struct retry_budget {
    uint32_t earned; /* in first tries */
    struct token_bucket reserve;
};

static inline void retry_budget_earn(struct retry_budget *b, uint32_t first_tries)
{
    b->earned =
        MIN(b->earned + first_tries, RETRY_BUDGET_EARNED_MAX * RETRY_BUDGET_TRIES_PER_TOKEN);
}

/* A retry has succeeded, and its result was needed. */
static inline void retry_budget_reward(struct retry_budget *b)
{
    retry_budget_earn(b, 2 * RETRY_BUDGET_TRIES_PER_TOKEN);
}

/* False: don't retry now. */
static inline bool retry_budget_take(struct retry_budget *b, uint64_t now_ns)
{
    if (b->earned >= RETRY_BUDGET_TRIES_PER_TOKEN) {
        b->earned -= RETRY_BUDGET_TRIES_PER_TOKEN;
        return true;
    }
    return token_bucket_take(&b->reserve, RETRY_BUDGET_REFILL_NS,
                             RETRY_BUDGET_RESERVE * RETRY_BUDGET_REFILL_NS, now_ns);
}

#endif
