/* One serving process of a relay.
 *
 * Its parts are roles on a `struct node` that has `upstream`, but no views, no store and no client
 * of the log. */
#ifndef NODES_RELAY_PROCESS_H
#define NODES_RELAY_PROCESS_H

#include "config/config.h"

/* Runs until SIGINT or SIGTERM. Returns the exit status. */
int relay_process_run(struct config *config);

#endif
