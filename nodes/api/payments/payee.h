/* The payout details of req->user, sealed in the topic `private`. Loop thread. */
#ifndef NODES_API_PAYMENTS_PAYEE_H
#define NODES_API_PAYMENTS_PAYEE_H

#include "nodes/api/request.h"

/* {user, details, changed_ms}; without details, "" and 0. */
json_t *payee_json(struct api_request *req);

#endif
