/* The HTTP routes of a relay: the cache where answers can be shared, else forwarding. */
#ifndef NODES_RELAY_SERVE_H
#define NODES_RELAY_SERVE_H

#include "nodes/runtime/role.h"

extern const struct role relay_serve;

#endif
