/* Front loop. */
#ifndef NODES_HOMES_REFUSAL_H
#define NODES_HOMES_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

struct homes;

/* Why the controller does not accept this node. NULL: it does, or has not answered. */
const char *homes_refusal(const struct homes *h);
/* True when this node is being drained, and is no home any more. */
bool homes_have_left(const struct homes *h);
/* The cluster of the known homes; 0: none. */
uint64_t homes_cluster_id(const struct homes *h);

#endif
