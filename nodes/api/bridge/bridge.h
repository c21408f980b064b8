/* The bridge copies events of other partitions into chat rooms (source.h). Loop thread. */
#ifndef NODES_API_BRIDGE_BRIDGE_H
#define NODES_API_BRIDGE_BRIDGE_H

#include "nodes/api/api.h"

struct bridge;
int bridge_new(struct api *api, struct bridge **ret_bridge, struct error *err);
void bridge_free(struct bridge *bridge); /* may be NULL */

#endif
