/* Keeps one idle connection to another node, on which that node can request a tunnel to this one.
 * This node thus stays reachable when a firewall lets no connection in. Front loop.
 *
 *     pause --> dialling --> offered --> connecting to the own listener --> a tunnel takes it
 *       ^          ^            |                                                 |
 *   any error      +-- renewal -+-------------------------------------------------+            */
#ifndef NODES_DETOUR_OFFER_H
#define NODES_DETOUR_OFFER_H

#include "nodes/detour/table.h"
#include "nodes/detour/tunnel.h"

struct detour_offer;

/* The arguments are borrowed. NULL: no memory. */
struct detour_offer *detour_offer_new(struct env *direct, struct detour_table *table,
                                      struct tunnels *tunnels);
/* May be NULL. */
void detour_offer_free(struct detour_offer *o);

#endif
