/* Writes the accepted records of `chat`, `lifecycle` and `ledger` as JSON events to the topics
 * `weir.chat`, `weir.lifecycle` and `weir.ledger` (docs/internals/events.md). It does nothing
 * without `kafka.events`. Front loop. */
#ifndef NODES_MAINTENANCE_EVENTS_EVENTS_H
#define NODES_MAINTENANCE_EVENTS_EVENTS_H

#include "nodes/runtime/role.h"

/* After the views and their snapshots have started, and before the loop runs again. *ret_state is
 * NULL if the option is off. */
int events_start(struct node *node, void **ret_state, struct error *err);
/* Before the views stop. Another node, or the next start, writes what is left. May be NULL. */
void events_stop(void *state);

#endif
