/* The homes, as the store sees them. Front loop. */
#ifndef NODES_COMMON_HOMES_MEDIA_H
#define NODES_COMMON_HOMES_MEDIA_H

#include "nodes/common/role.h"

/* Makes the node's `store_cluster` follow the homes. */
void home_media_follow(struct node *node);

#endif
