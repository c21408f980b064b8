/* The routes of tus 1.0, with creation, expiration and termination (docs/streaming/uploads.md). */
#ifndef NODES_API_UPLOADS_UPLOADS_H
#define NODES_API_UPLOADS_UPLOADS_H

#include "nodes/api/request.h"

/* For the channel req->name, as in nodes/api/ownership/owned.h. */
json_t *uploads_export(struct api_request *req);
bool uploads_erase(struct api_request *req);

#endif
