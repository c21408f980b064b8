/* A service that reports this node's problems to the brokers (nodes/homes/problems.h). A node
 * without problems sends nothing. Front loop. */
#ifndef NODES_PROGRAM_PROBLEM_REPORTS_H
#define NODES_PROGRAM_PROBLEM_REPORTS_H

#include "nodes/runtime/role.h"

int problem_reports_start(struct node *node, void **ret_state, struct error *err);
void problem_reports_stop(void *state, void (*cb)(void *data), void *data);

#endif
