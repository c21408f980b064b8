/* The next scheduled events of several channels. Any front node. Loop thread. */
#ifndef NODES_API_PERSONAL_UPCOMING_H
#define NODES_API_PERSONAL_UPCOMING_H

#include "nodes/api/request.h"

#define UPCOMING_MAX 6

/* Merges a few of the channel's events into the array, which keeps the soonest UPCOMING_MAX. The
 * reader must have the channel's right. An error answers the request. */
void upcoming_add(struct api_request *req, const char *channel, json_t *events);

#endif
