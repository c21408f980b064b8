/* The problems that nodes have reported to the brokers (nodes/homes/problems.h). */
#ifndef NODES_COMMANDS_CLUSTER_PROBLEMS_H
#define NODES_COMMANDS_CLUSTER_PROBLEMS_H

#include <jansson.h>

#include "clients/cli/ask.h"

/* Asks all brokers that answer. An array of {node, kind, subject, text, failure}, sorted by the
 * first three. NULL: out of memory. */
json_t *cluster_problems_ask(struct ask *a);
void cluster_problems_print(const json_t *problems);
bool cluster_problems_have_failure(const json_t *problems);

#endif
