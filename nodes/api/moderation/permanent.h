/* Guards bans and suspensions that have no end. */
#ifndef NODES_API_MODERATION_PERMANENT_H
#define NODES_API_MODERATION_PERMANENT_H

#include "nodes/api/request.h"

/* Answers 400 if the body or the query has an ignored field that may be a duration. `advice` ends
 * the message. False: the request is answered. */
bool api_confirm_permanent(struct api_request *req, const char *advice);

#endif
