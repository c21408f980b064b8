/* Rendezvous hashing: each key puts names into an order of its own. Two names have the same order
 * in every list that contains both. All relays and nodes must compute the same scores, also in
 * different versions. Pure; any thread. */
#ifndef NODES_UPSTREAM_ORDER_H
#define NODES_UPSTREAM_ORDER_H

#include <stdint.h>

#include "nodes/upstream/relay_list.h"

/* Mixes a text into a hash. Not for keys of hash tables: use base/map.h. */
uint64_t order_hash(uint64_t hash, const char *text);

struct order_place {
    uint64_t score; /* higher is earlier */
    const struct relay_entry *relay;
};

/* The relays of one region. The places point into the list. */
struct order {
    struct order_place *places;
    unsigned n;
};

/* Without memory the order is empty. */
struct order order_of_region(const struct relay_list *list, const char *region,
                             const char *channel);
void order_close(struct order *order);
/* For two relays of one region. */
bool order_is_before(const struct relay_entry *a, const struct relay_entry *b, const char *channel);

#endif
