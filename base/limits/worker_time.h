/* The worker time that accounts have used. A queue serves the account that has used the least.
 *
 * All times are halved every ten minutes. So new accounts can't keep a long job waiting forever.
 * No function fails: an account that was forgotten has used nothing. One thread. */
#ifndef BASE_LIMITS_WORKER_TIME_H
#define BASE_LIMITS_WORKER_TIME_H

#include "base/limits/lru.h"

#define WORKER_TIME_HALF_LIFE_NS (UINT64_C(600) * 1000000000)

struct worker_time {
    struct lru accounts;
};

void worker_time_init(struct worker_time *times);
void worker_time_close(struct worker_time *times);
/* A worker was busy for the account from `since_ns` until now. The clock is monotonic. */
void worker_time_charge(struct worker_time *times, const char *account, uint64_t since_ns,
                        uint64_t now_ns);
uint64_t worker_time_used_ns(const struct worker_time *times, const char *account, uint64_t now_ns);

#endif
