/* How far the events of a partition of the homes have been turned into deliveries. Its sources are
 * all partitions of `accounts`, and its own of `lifecycle` and `ledger`. Loop thread. */
#ifndef NODES_API_WEBHOOKS_PLACES_H
#define NODES_API_WEBHOOKS_PLACES_H

#include "nodes/runtime/role.h"
#include "views/accounts/private.h"

struct webhook_places {
    char name[PRIVATE_NAME_MAX + 1]; /* of their record */
    uint32_t n_partitions;           /* of the homes */
    Weir__PrivateCollected m;        /* has every source, in the same order each time */
    Weir__CollectedSource *memory;
};
/* Sources that the record lacks are at their start. Close them, also after a failure. */
int webhook_places_load(const struct node *node, uint32_t home, struct webhook_places *ret_places);
/* Safe on zeroed ones. */
void webhook_places_close(struct webhook_places *places);

#endif
