/* The kernel keeps giving new connections to a process that hangs. Its parent passes them on to the
 * other processes, until it runs again or is restarted. */
#ifndef NODES_RELAY_CORES_RESCUE_H
#define NODES_RELAY_CORES_RESCUE_H

#include "nodes/relay/cores/sockets.h"

/* Passes on a limited number. Returns the time until the next call, in microseconds. */
uint64_t rescue_connections(struct shared *shared, const struct sockets *sockets, uint64_t now_ns);

#endif
