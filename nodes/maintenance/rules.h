/* Raises the level of fold rules (views/rules.h) once every node of the cluster supports it.
 *
 * The table of homes has the newest level of each node. A partition's first home writes the level
 * that all share at once, and each other one a second later. A node that runs an older program, or
 * has never answered, delays it until it is upgraded, back or removed. */
#ifndef NODES_MAINTENANCE_RULES_H
#define NODES_MAINTENANCE_RULES_H

#include "nodes/runtime/role.h"

int rules_start(struct node *node, void **ret_state, struct error *err);
void rules_stop(void *state);

#endif
