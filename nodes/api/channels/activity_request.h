/* GET /api/channels/NAME/activity. Nothing is stored for it: starts, subscriptions and bans come
 * from the views, follows and titles from the newest records of the topic `accounts`. So every node
 * has the same events, also after a restart. Loop thread. */
#ifndef NODES_API_CHANNELS_ACTIVITY_REQUEST_H
#define NODES_API_CHANNELS_ACTIVITY_REQUEST_H

#include "nodes/api/channels/activity.h"
#include "nodes/api/request.h"

void activity_get(struct api_request *req);

/* activity_views.c: adds what the views know. 0, or a code of a view's query. */
int activity_from_views(struct views *views, const struct account_channel *channel,
                        struct activity *a);

#endif
