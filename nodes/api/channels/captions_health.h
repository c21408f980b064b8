/* The state of a live stream's automatic captions, for its health. The home that makes them knows
 * it (nodes/maintenance/listen/stream.h). */
#ifndef NODES_API_CHANNELS_CAPTIONS_HEALTH_H
#define NODES_API_CHANNELS_CAPTIONS_HEALTH_H

#include "nodes/api/request.h"

/* At a home of req->name. It waits. NULL: the channel is not live, its setting asks for no live
 * captions, or the request was answered. The request owns the result. */
json_t *captions_health_ask(struct api_request *req);

#endif
