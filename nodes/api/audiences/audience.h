/* The owner's choice of who may watch a channel and its broadcasts. */
#ifndef NODES_API_AUDIENCES_AUDIENCE_H
#define NODES_API_AUDIENCES_AUDIENCE_H

#include "nodes/api/request.h"
#include "views/accounts/audience.h"

/* Of the channel NAME and its broadcasts, without passwords. */
json_t *channel_audience_json(struct api_request *req);
#endif
