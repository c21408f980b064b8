/* The front loop's part of the detours (nodes/detour): its sockets, the monitor, and the routes for
 * other nodes. Every node has it, whatever its roles. */
#ifndef NODES_PROGRAM_DETOURS_H
#define NODES_PROGRAM_DETOURS_H

#include "nodes/detour/table.h"
#include "nodes/runtime/role.h"

struct detours;

/* Sets the node's `sockets` and `links`. `direct` is its env, or has TLS. WEIR_ENOMEM. */
int detours_start(struct node *node, struct env *direct, struct detour_table *table,
                  struct detours **ret_detours, struct error *err);
int detours_add_routes(struct detours *d, struct error *err);
/* After the node's services and HTTP servers have closed. May be NULL. */
void detours_free(struct detours *d);

#endif
