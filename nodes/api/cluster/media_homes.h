/* Tells a backup or a restore at the homes which media belongs on its machine. Loop thread. */
#ifndef NODES_API_CLUSTER_MEDIA_HOMES_H
#define NODES_API_CLUSTER_MEDIA_HOMES_H

#include "nodes/api/request.h"
#include "views/lifecycle/lifecycle.h"

/* Answers {"rows": [{"partition", "node", "at", "rank"}]} for the parameter `node` and its
 * instances. The partition is one of `lifecycle`. `rank` is null unless the node backs it up. */
void media_homes_get(struct api_request *req);
/* True if that node keeps a copy of the range while all homes are up. */
bool media_homes_places_on(const struct node *node, uint32_t node_id, const char *channel,
                           const struct lifecycle_object *o);

#endif
