/* Starts the views' snapshots (views/snapshot/snapshots.h) with this node's options and its place
 * in the cluster. */
#ifndef NODES_MAINTENANCE_SNAPSHOTS_H
#define NODES_MAINTENANCE_SNAPSHOTS_H

#include "nodes/runtime/role.h"

int node_snapshots_start(struct node *node, void **ret_state, struct error *err);
void node_snapshots_stop(void *state);

#endif
