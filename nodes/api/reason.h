/* Whether a request is an action of the staff, and the reason that it gives. */
#ifndef NODES_API_REASON_H
#define NODES_API_REASON_H

#include "nodes/api/request.h"
#include "views/accounts/standing.h"

#define REASON_FIELD OPTIONAL("reason", STRING, .max = ACCOUNT_REASON_MAX, PRINTABLE, DEFERRED)

/* False if the user acts with a role in the channel. */
bool staff_is_acting(const struct api_request *req);
/* On one line. It belongs to the request. */
char *staff_reason(struct api_request *req);
/* It runs before every endpoint. A `reason` refused later would leave a change unrecorded. */
void staff_check_reason(struct api_request *req);

#endif
