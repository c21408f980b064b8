/* Shared bans of channels that this node does not serve. Loop thread. */
#ifndef NODES_API_MODERATION_SHARED_BANS_H
#define NODES_API_MODERATION_SHARED_BANS_H

#include "nodes/api/request.h"

/* A step before a user adds something to the channel req->name: sets req->shared_ban. */
void shared_bans_ask(struct api_request *req);

#endif
