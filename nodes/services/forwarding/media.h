/* The homes, as the store sees them. Front loop. */
#ifndef NODES_SERVICES_FORWARDING_MEDIA_H
#define NODES_SERVICES_FORWARDING_MEDIA_H

#include "nodes/runtime/role.h"

struct home_list;
struct store_group;

/* Those nodes in their order, with their zones. */
void home_media_group(const struct node *node, const struct home_list *list,
                      struct store_group *ret_group);
/* Makes the node's `store_cluster` follow the homes. */
void home_media_follow(struct node *node);

#endif
