/* Keeps a room's pairs at a node that forwards their packets, and gets each page's candidates from
 * it. When that node fails, another one takes over, and all pairs are replaced. Front loop. */
#ifndef NODES_SERVICES_STAGE_ROUTING_H
#define NODES_SERVICES_STAGE_ROUTING_H

#include "nodes/runtime/role.h"
#include "nodes/services/stage/roster.h"

struct stage_routing;

/* `changed` runs after routes or pairs of the roster may have changed, and never inside a call of
 * this header. It must not free the routing. NULL: out of memory. */
struct stage_routing *stage_routing_new(const struct node *node, struct roster *roster,
                                        void (*changed)(void *data), void *data);
/* Ends the pairs at the forwarder. May be NULL. */
void stage_routing_free(struct stage_routing *routing);

/* Call it after any change of the roster. */
void stage_routing_follow(struct stage_routing *routing);

#endif
