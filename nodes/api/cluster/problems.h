/* Asks the brokers for the problems that nodes have reported (nodes/homes/problems.h). */
#ifndef NODES_API_CLUSTER_PROBLEMS_H
#define NODES_API_CLUSTER_PROBLEMS_H

#include <jansson.h>

#include "nodes/runtime/role.h"

/* Fills `by_node` as problems_json_merge does, and calls `cb` within a second. WEIR_ENOMEM. */
int nodes_ask_problems(const struct node *node, json_t *by_node, void (*cb)(void *data, int rc),
                       void *data);

#endif
