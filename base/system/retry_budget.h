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

#define RETRY_BUDGET_TRIES_PER_TOKEN 10
#define RETRY_BUDGET_EARNED_MAX      256 /* tokens */
#define RETRY_BUDGET_RESERVE         10  /* tokens */
#define RETRY_BUDGET_REFILL_NS       UINT64_C(250000000)

struct retry_budget {
    uint32_t earned;          /* in first tries */
    uint64_t reserve_full_ns; /* when the reserve will be complete again */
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
    uint64_t full_ns = MAX(b->reserve_full_ns, now_ns) + RETRY_BUDGET_REFILL_NS;
    if (full_ns - now_ns > RETRY_BUDGET_RESERVE * RETRY_BUDGET_REFILL_NS) {
        return false;
    }
    b->reserve_full_ns = full_ns;
    return true;
}

#endif
