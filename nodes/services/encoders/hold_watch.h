/* Stores the expiry of holds (hold.h). Without that record, a node that restarts must assume that
 * it has missed attempts, and renews the hold.
 *
 * Only a node that has turned the encoder away watches its hold. Any other node would also see no
 * attempts while the encoder's server is down. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_HOLD_WATCH_H
#define NODES_SERVICES_ENCODERS_HOLD_WATCH_H

#include "base/map.h"
#include "nodes/runtime/role.h"

/* The owner sets the first two members, and zeroes the map. */
struct hold_watch {
    const struct node *node;
    int64_t available_since_ms; /* wall time since which this node can check encoders */
    struct map channels;
};

/* Watches until the channel has no hold. Without memory it does nothing. */
void hold_watch_add(struct hold_watch *watch, const char *channel);
void hold_watch_close(struct hold_watch *watch);

#endif
