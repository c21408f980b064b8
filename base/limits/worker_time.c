#include "base/limits/worker_time.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ACCOUNTS_MAX 4096
#define HALVINGS_MAX 63

struct usage {
    struct lru_entry entry;
    uint64_t used_ns, at_ns;
    char account[];
};

LRU_KIND(usage_kind, "worker_time", .release = NULL);

void worker_time_init(struct worker_time *times)
{
    lru_init(&times->accounts, &usage_kind, ACCOUNTS_MAX, LRU_UNLIMITED);
}

void worker_time_close(struct worker_time *times)
{
    lru_clear(&times->accounts);
}

/* All accounts are halved at the same moments, which keeps their order. */
static uint64_t used_at(const struct usage *u, uint64_t now_ns)
{
    uint64_t n_halvings =
        (now_ns / WORKER_TIME_HALF_LIFE_NS) - (u->at_ns / WORKER_TIME_HALF_LIFE_NS);
    return u->used_ns >> MIN(n_halvings, HALVINGS_MAX);
}

void worker_time_charge(struct worker_time *times, const char *account, uint64_t since_ns,
                        uint64_t now_ns)
{
    assert(since_ns <= now_ns);
    struct usage *u = lru_get(&times->accounts, account);
    if (u == NULL) {
        size_t size = strlen(account) + 1;
        u = calloc(1, sizeof(*u) + size);
        if (u == NULL) {
            return;
        }
        memcpy(u->account, account, size);
        lru_add(&times->accounts, &u->entry, u->account, sizeof(*u) + size);
    }
    u->used_ns = used_at(u, now_ns) + (now_ns - since_ns);
    u->at_ns = now_ns;
}

uint64_t worker_time_used_ns(const struct worker_time *times, const char *account, uint64_t now_ns)
{
    const struct usage *u = lru_peek(&times->accounts, account);
    return u != NULL ? used_at(u, now_ns) : 0;
}
