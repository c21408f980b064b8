#include "nodes/runtime/channel_owner.h"

#include <assert.h>
#include <string.h>

#include "base/limits/shares.h"

static_assert(NAME_LEN_MAX < SHARES_ACCOUNT_SIZE, "any user can hold a slot");

struct channel_owner channel_owner_of(const struct node *node, const char *channel)
{
    struct channel_owner owner = {0};
    struct account_channel found;
    if (node->views != NULL && accounts_channel(node->views, channel, &found) == 0) {
        memcpy(owner.name, found.owner, sizeof(owner.name));
    }
    return owner;
}
