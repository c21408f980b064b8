/* The camera or other source of the request's channel, for its export and its deletion. */
#ifndef NODES_API_CHANNELS_PULL_H
#define NODES_API_CHANNELS_PULL_H

#include "nodes/api/request.h"

/* Its server, or null. */
json_t *channel_export_source(struct api_request *req);
bool channel_erase_source(struct api_request *req);

#endif
