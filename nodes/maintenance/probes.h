/* Asks the members for their roles and their level of fold rules, while the table of homes is
 * derived from them (nodes/homes/members.h). That works with every version, and without a
 * controller. Front loop. */
#ifndef NODES_MAINTENANCE_PROBES_H
#define NODES_MAINTENANCE_PROBES_H

#include "nodes/runtime/role.h"

/* Serves /internal/version; on every node, whatever its roles. */
int probes_route(struct node *node, struct error *err);

int probes_start(struct node *node, void **ret_state, struct error *err);
void probes_stop(void *state);

#endif
