/* Counts the partitions of Weir's own topics whose leader a majority confirms. Only they accept
 * writes. Loop thread. */
#ifndef NODES_API_CLUSTER_QUORUM_H
#define NODES_API_CLUSTER_QUORUM_H

#include "nodes/runtime/role.h"

/* Runs once, later, at most NODES_QUORUM_MS after the call. */
#define NODES_QUORUM_MS 1000
typedef void (*nodes_quorum_cb)(void *data, unsigned total, unsigned with_quorum);
/* WEIR_ENOMEM: cb does not run. */
int nodes_quorum(const struct node *node, nodes_quorum_cb cb, void *data);

#endif
