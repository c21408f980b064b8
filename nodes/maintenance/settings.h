/* Options that must be the same in all configurations, because they affect the whole site.
 *
 * The homes of the directory ask all front nodes for theirs, and the other nodes ask one of those
 * homes. Each reports differences. When all have answered, a home writes the widest of their limits
 * for recordings to the log (views/accounts/site.h). A limit is therefore lowered only when every
 * node has it, and stays in force while a node is down. Front loop. */
#ifndef NODES_MAINTENANCE_SETTINGS_H
#define NODES_MAINTENANCE_SETTINGS_H

#include "nodes/runtime/role.h"

/* Serves the call; on every node, whatever its roles. */
void settings_serve(struct node *node);
int settings_start(struct node *node, void **ret_state, struct error *err);
void settings_stop(void *state);

#endif
