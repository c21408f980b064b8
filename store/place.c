#include "store/place.h"

#include <string.h>

#include "base/crc32c.h"

/* The finalizer of splitmix64: neighbouring ids get unrelated ranks. */
static uint64_t rank_of(uint32_t object_hash, uint32_t id)
{
    uint64_t x = (uint64_t)object_hash << 32 | id;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
    return x ^ (x >> 31);
}

static bool is_named(const char *name, const char *const *named, unsigned n_named)
{
    for (unsigned i = 0; i < n_named; i++) {
        if (strcmp(name, named[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* All nodes in the zones of these. */
static store_nodes with_their_zones(const struct store_group *group, store_nodes nodes)
{
    store_nodes all = nodes;
    for (uint32_t i = 0; i < group->n; i++) {
        for (uint32_t k = 0; (nodes >> i & 1) != 0 && k < group->n; k++) {
            all |= (store_nodes)store_is_same_zone(group->zone[i], group->zone[k]) << k;
        }
    }
    return all;
}

static unsigned count_zones(const struct store_group *group, store_nodes nodes)
{
    unsigned n = 0;
    for (; nodes != 0; n++) {
        nodes &= ~with_their_zones(group, (store_nodes)1 << __builtin_ctz(nodes));
    }
    return n;
}

/* 0: there is no candidate. */
static store_nodes highest_of(const struct store_group *group, store_nodes candidates,
                              uint32_t object_hash)
{
    store_nodes best = 0;
    uint64_t best_rank = 0;
    for (uint32_t i = 0; i < group->n; i++) {
        uint64_t rank = rank_of(object_hash, group->at[i]->id);
        if ((candidates >> i & 1) != 0 && (best == 0 || rank > best_rank)) {
            best = (store_nodes)1 << i;
            best_rank = rank;
        }
    }
    return best;
}

store_nodes store_place(const struct store_group *group, store_nodes able, unsigned copies,
                        const char *object, const char *const *named, unsigned n_named)
{
    uint32_t hash = crc32c(0, object, strlen(object));
    store_nodes holders = 0;
    for (uint32_t i = 0; i < group->n; i++) {
        if ((able >> i & 1) != 0 && is_named(group->at[i]->name, named, n_named)) {
            holders |= (store_nodes)1 << i;
        }
    }
    for (unsigned n = count_zones(group, holders); n < copies; n++) {
        holders |= highest_of(group, able & ~with_their_zones(group, holders), hash);
    }
    for (unsigned n = (unsigned)__builtin_popcount(holders); n < copies; n++) {
        holders |= highest_of(group, able & ~holders, hash);
    }
    return holders;
}
