/* What the staff and operators do to other people. Each action is recorded. */
#ifndef NODES_API_STAFF_STAFF_H
#define NODES_API_STAFF_STAFF_H

#include "nodes/api/reason.h"

/* Records the request's action with its author and the member `reason`, unless the user acts with a
 * role in the channel. Call it once the request is known to be valid. Unused texts are "". */
bool staff_record(struct api_request *req, const char *action, const char *user,
                  const char *channel, const char *target);
/* The same, in parallel with the change that it is about. */
void staff_start_record(struct api_request *req, const char *action, const char *user,
                        const char *channel, const char *target);

#endif
