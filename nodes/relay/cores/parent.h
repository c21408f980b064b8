/* The parent of a relay's serving processes. It serves no viewer. */
#ifndef NODES_RELAY_CORES_PARENT_H
#define NODES_RELAY_CORES_PARENT_H

#include "config/config.h"

/* Runs until SIGINT or SIGTERM. Returns the exit status. `arguments` are those behind
 * `weir relay`. */
int parent_run(const struct config *config, char **arguments);

#endif
