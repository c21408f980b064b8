/* The export and the erasure of the statistics of the channel req->name. */
#ifndef NODES_API_STATISTICS_OWNED_H
#define NODES_API_STATISTICS_OWNED_H

#include "nodes/api/request.h"

json_t *statistics_export(struct api_request *req);
/* A step. */
void statistics_erase(struct api_request *req);

#endif
