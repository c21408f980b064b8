/* Makes the views follow the homes: this node folds the partitions of which it is a home. It gets
 * the verdicts of its records in other partitions from their homes.
 * It runs copies/copies.h: a former home keeps its view of `lifecycle` until that has handed over
 * the media. Front loop. */
#ifndef NODES_MAINTENANCE_HOLDING_H
#define NODES_MAINTENANCE_HOLDING_H

#include "nodes/runtime/role.h"

/* In the turn of the loop that opens the views. Adds its route. */
int holding_start(struct node *node, void **ret_state, struct error *err);
/* Submits that wait for a home complete with WEIR_EUNKNOWN. */
void holding_stop(void *state, void (*cb)(void *data), void *data);

#endif
