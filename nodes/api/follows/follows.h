/* What other endpoints need of follows (views/follows/follows.h). Loop thread. */
#ifndef NODES_API_FOLLOWS_FOLLOWS_H
#define NODES_API_FOLLOWS_FOLLOWS_H

#include "nodes/api/request.h"

/* --- list.c --- */

/* Returns {"follows": [{channel, since_ms}]} of req->user, which belongs to the request. NULL: the
 * request is answered. */
json_t *follows_fetch(struct api_request *req);
/* The same for a poll: a list that another node has sent in the last minute will do. */
json_t *follows_fetch_recent(struct api_request *req);
/* The same, but it returns JSON's null if no home is reached. */
json_t *follows_try_recent(struct api_request *req);

/* --- delivery.c --- */

/* Submits a change that the user's side has decided to the channel's side. */
bool follows_deliver(struct api_request *req, const char *user, const char *channel,
                     int64_t since_ms, int64_t version);
/* After req->user was deleted: ends the follows of that account on both sides. */
bool follows_erase(struct api_request *req);

#endif
