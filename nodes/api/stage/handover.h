/* What becomes of a stage when its channel gets another owner. */
#ifndef NODES_API_STAGE_HANDOVER_H
#define NODES_API_STAGE_HANDOVER_H

#include "nodes/api/request.h"

/* Closes the stage of the channel NAME, revokes its links, and replaces the URLs of its seats. So
 * no key works again, even if the channel returns to a former owner. It runs at a home of the
 * channel, and can be repeated. False: the request is answered. */
bool stage_hand_over(struct api_request *req);

#endif
