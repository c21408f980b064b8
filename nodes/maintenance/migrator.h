/* Writes Migrate records (views/migrate.h) while a partition has a pending migration, one at a
 * time.
 *
 * The first home of the partition starts at once. Another one takes over when no step has been
 * folded for some seconds. A record too many does no harm. */
#ifndef NODES_MAINTENANCE_MIGRATOR_H
#define NODES_MAINTENANCE_MIGRATOR_H

#include "nodes/runtime/role.h"

int migrator_start(struct node *node, void **ret_state, struct error *err);
void migrator_stop(void *state);

#endif
