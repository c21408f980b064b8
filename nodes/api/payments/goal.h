/* The goal of the channel req->name. */
#ifndef NODES_API_PAYMENTS_GOAL_H
#define NODES_API_PAYMENTS_GOAL_H

#include "nodes/api/request.h"

/* False: the request is answered. */
bool channel_erase_goal(struct api_request *req);

#endif
