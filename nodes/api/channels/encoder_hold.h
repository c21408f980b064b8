/* Sets, shows and lifts the hold on a channel's encoders (nodes/site/hold.h). */
#ifndef NODES_API_CHANNELS_ENCODER_HOLD_H
#define NODES_API_CHANNELS_ENCODER_HOLD_H

#include "nodes/api/request.h"

/* The field `hold` of a request that ends a broadcast. A wrong one is answered with 400. */
bool encoder_hold_is_wanted(struct api_request *req);
/* After the end of the broadcast req->id. False: the request is answered. */
bool encoder_hold_set(struct api_request *req);
/* The same for a channel that is not live: sets the hold that a failed request has left out. */
bool encoder_hold_repair(struct api_request *req);
/* DELETE /api/channels/NAME/hold, also below /api/admin */
void encoder_hold_lift(struct api_request *req);
/* JSON's null: no hold applies. NULL: out of memory. */
json_t *encoder_hold_json(const struct api_request *req);

#endif
