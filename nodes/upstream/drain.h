/* A relay's process sends its viewers away, because an operator has drained the relay or because it
 * stops. Each viewer has a random turn. Loop thread.
 *
 *   serving -> waiting (until no node steers to it) -> moving (one turn after the other) -> empty
 *
 * While it is moving or empty, the listeners of upstream_listen get `drain` four times a second.
 * In a node, nothing drains. */
#ifndef NODES_UPSTREAM_DRAIN_H
#define NODES_UPSTREAM_DRAIN_H

#include "nodes/upstream/upstream.h"

/* True in all states but the first. `u` may be NULL in these three. */
bool drain_has_begun(const struct upstream *u);
/* True once it is moving: new connections of viewers must be refused. */
bool drain_refuses_viewers(const struct upstream *u);
/* True when the viewer with this hash must leave. */
bool drain_is_due(const struct upstream *u, uint32_t hash);

/* Drains within five seconds, and then calls cb. False: there is nobody to move, or no lease, and
 * cb is not called. At most once. */
bool drain_before_stop(struct upstream *u, void (*cb)(void *data), void *data);

#endif
