/* The design of the alerts of the channel req->name: their settings and files. */
#ifndef NODES_API_ALERTS_DESIGN_H
#define NODES_API_ALERTS_DESIGN_H

#include "nodes/api/request.h"

/* An object with a member for each kind. */
json_t *alert_design_json(struct api_request *req);

#endif
