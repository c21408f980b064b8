/* Asks whether a ban list of other homes hides an event of the bridge. Loop thread. */
#ifndef NODES_API_BRIDGE_SCREENING_H
#define NODES_API_BRIDGE_SCREENING_H

#include "nodes/api/api.h"
#include "nodes/api/bridge/source.h"

bool screening_is_needed(const struct node *node, const struct bridge_event *event);

/* cb runs in a later turn of the loop, and the screening is then no longer the caller's. A list
 * whose homes don't answer bans nobody. WEIR_ENOMEM. */
struct screening;
int screening_start(struct api *api, const struct bridge_event *event,
                    void (*cb)(void *data, bool is_banned), void *data,
                    struct screening **ret_screening);
/* cb does not run. May be NULL. */
void screening_cancel(struct screening *screening);

#endif
