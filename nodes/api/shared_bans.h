/* Shared bans of channels that this node does not serve. Their homes are asked before users pass
 * the gate. A list whose homes are down does not apply. Loop thread. */
#ifndef NODES_API_SHARED_BANS_H
#define NODES_API_SHARED_BANS_H

#include "nodes/api/request.h"

/* True if the room applies a list of other homes. */
bool shared_bans_are_away(const struct node *node, const char *room);

/* Before a user adds something to the channel req->name: asks about that user. */
void shared_bans_ask(struct api_request *req);
/* Asks about an array of names, which it takes. It waits only if the room has such a list. False:
 * the request is answered. */
bool shared_bans_ask_about(struct api_request *req, const char *room, json_t *users);

/* For the gate: a list whose homes have said that it has the user. NULL: there is none. */
const char *shared_bans_list_of(const struct api_request *req, const char *user);
/* True if there is such a list, and the gate of the room refuses the user with it. */
bool shared_bans_refuse(const struct api_request *req, const char *room, const char *user);

#endif
