#include "nodes/broker/kafka/shares.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define SHARE_SHORT_BYTES ((size_t)64 << 20)

void kafka_shares_init(struct kafka_shares *all)
{
    *all = (struct kafka_shares){0};
    list_init(&all->all);
}

struct kafka_share *kafka_share_join(struct kafka_shares *all, struct kafka_owner owner)
{
    LIST_FOREACH(it, &all->all)
    {
        struct kafka_share *known = list_entry(it, struct kafka_share, link);
        if (known->owner.is_user == owner.is_user && known->owner.key == owner.key) {
            known->n_conns++;
            return known;
        }
    }
    struct kafka_share *share = malloc(sizeof(*share));
    if (share != NULL) {
        *share = (struct kafka_share){.owner = owner, .n_conns = 1};
        list_push_back(&all->all, &share->link);
    }
    return share;
}

void kafka_share_leave(struct kafka_share *share)
{
    if (--share->n_conns == 0) {
        assert(share->bytes == 0);
        list_remove(&share->link);
        free(share);
    }
}

void kafka_share_count(struct kafka_shares *all, struct kafka_share *share, size_t before,
                       size_t after)
{
    assert(before <= share->bytes);
    all->claimed_bytes -= MIN(share->bytes, KAFKA_SHARE_MAX);
    share->bytes = share->bytes - before + after;
    all->claimed_bytes += MIN(share->bytes, KAFKA_SHARE_MAX);
    all->bytes = all->bytes - before + after;
}

bool kafka_share_admits(struct kafka_shares *all, struct kafka_share *share, size_t size,
                        uint64_t now_ns)
{
    if (share->bytes + size > KAFKA_SHARE_MAX) {
        share->contended_until_ns = now_ns + KAFKA_CONTENDED_NS;
        return false;
    }
    if (all->claimed_bytes + size > KAFKA_MEMORY_MAX || all->bytes + size > KAFKA_OVERLOAD_BYTES) {
        all->contended_until_ns = now_ns + KAFKA_CONTENDED_NS;
        return false;
    }
    return true;
}

bool kafka_share_is_contended(const struct kafka_shares *all, const struct kafka_share *share,
                              uint64_t now_ns)
{
    return now_ns < MAX(share->contended_until_ns, all->contended_until_ns);
}

bool kafka_share_is_short(const struct kafka_shares *all, const struct kafka_share *share)
{
    return share->bytes > SHARE_SHORT_BYTES || all->claimed_bytes > KAFKA_MEMORY_MAX / 2;
}

bool kafka_share_is_overloaded(const struct kafka_shares *all, const struct kafka_share *share)
{
    bool has_excess = share->bytes > KAFKA_SHARE_MAX;
    return all->bytes > (has_excess ? KAFKA_EXCESS_BYTES : KAFKA_OVERLOAD_BYTES);
}
