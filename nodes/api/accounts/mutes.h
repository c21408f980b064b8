/* Mute lists have no index by the muted name. So readers skip deleted names, and the lists are
 * searched only before a name gets a new owner. */
#ifndef NODES_API_ACCOUNTS_MUTES_H
#define NODES_API_ACCOUNTS_MUTES_H

#include "nodes/api/request.h"

/* Removes req->user from all mute lists. */
bool mutes_forget(struct api_request *req);

#endif
