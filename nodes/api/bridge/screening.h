/* Asks whether a ban list of other homes hides an event of the bridge. Loop thread. */
#ifndef NODES_API_BRIDGE_SCREENING_H
#define NODES_API_BRIDGE_SCREENING_H

#include "nodes/api/api.h"
#include "nodes/api/bridge/source.h"

bool screening_is_needed(const struct node *node, const struct bridge_event *event);

/* Waits for the lists, and hides the event if one of them bans an actor. A list whose homes don't
 * answer bans nobody. WEIR_ECLOSED: the fiber is cancelled, or the node stops. WEIR_ENOMEM. */
int screening_hide_if_banned(struct api *api, struct bridge_event *event);

#endif
