/* The account that a channel's slots and worker time count for. Loop thread. */
#ifndef NODES_RUNTIME_CHANNEL_OWNER_H
#define NODES_RUNTIME_CHANNEL_OWNER_H

#include "nodes/runtime/role.h"
#include "views/accounts/accounts.h"

struct channel_owner {
    char name[NAME_LEN_MAX + 1];
};
/* The name is "" if this node does not know the channel. */
struct channel_owner channel_owner_of(const struct node *node, const char *channel);

#endif
