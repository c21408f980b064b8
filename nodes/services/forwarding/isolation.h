/* A node is isolated if it reaches no other home over HTTP, although enough of them run. It can't
 * store video then, but they can. Front loop. */
#ifndef NODES_SERVICES_FORWARDING_ISOLATION_H
#define NODES_SERVICES_FORWARDING_ISOLATION_H

#include "nodes/runtime/role.h"

/* At least media.replicas other homes run, by signs that don't depend on this node's HTTP. */
bool isolation_others_can_store(const struct node *node, uint32_t partition);
/* Needs no check: all other nodes count as down, although the brokers of enough homes answer. */
bool isolation_is_evident(const struct node *node);

#endif
