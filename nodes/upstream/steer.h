/* Chooses the relays for a viewer. A channel uses the first relays of its order (order.h) that are
 * not overloaded, one for each `viewers_each` viewers, or for fewer if its uplink is small. These
 * share its viewers in proportion to their uplinks. The order ignores uplinks, as the tree's does:
 * otherwise video would pass through relays without viewers of it. Pure; any thread. */
#ifndef NODES_UPSTREAM_STEER_H
#define NODES_UPSTREAM_STEER_H

#include <stdbool.h>
#include <stdint.h>

#include "nodes/upstream/relay_list.h"

#define STEER_CHOICES 4

struct steer_request {
    const char *channel, *region;
    uint64_t viewers;      /* of the channel in the region */
    uint32_t viewers_each; /* at least 1 */
    uint64_t viewer;       /* a hash; the same viewer gets the same relay */
    bool secure;           /* only relays with https */
    const char *asked;     /* a relay that is chosen if the channel uses it; may be NULL */
    bool needs_trust;      /* only trusted relays */
};

/* The viewer's relay, followed by substitutes. They point into the list. */
struct steer_choice {
    const struct relay_entry *relays[STEER_CHOICES];
    unsigned n; /* 0: the region has no relay for this viewer */
};

struct steer_choice steer_choose(const struct relay_list *list,
                                 const struct steer_request *request);

/* Up to so many viewers, every channel uses one relay in a region. */
uint32_t steer_viewers_of_one_relay(const struct relay_list *list, uint32_t viewers_each);

/* The region with the most relays that a viewer can use; "" without any. Of the request, only
 * `secure` and `needs_trust` count. */
const char *steer_largest_region(const struct relay_list *list,
                                 const struct steer_request *request);

#endif
