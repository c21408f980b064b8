/* The worker time that accounts have used. A queue serves the account that has used the least.
 *
 * All times are halved every ten minutes. So new accounts can't keep a long job waiting for ever.
 * No function fails: an account that was forgotten has used nothing. One thread. */
#ifndef BASE_LIMITS_TURNS_H
#define BASE_LIMITS_TURNS_H

#include "base/limits/lru.h"

#define TURNS_HALF_LIFE_NS (UINT64_C(600) * 1000000000)

struct turns {
    struct lru accounts;
};

void turns_init(struct turns *turns);
void turns_close(struct turns *turns);
/* A worker was busy for the account from `since_ns` until now. The clock is monotonic. */
void turns_charge(struct turns *turns, const char *account, uint64_t since_ns, uint64_t now_ns);
uint64_t turns_used_ns(const struct turns *turns, const char *account, uint64_t now_ns);

#endif
