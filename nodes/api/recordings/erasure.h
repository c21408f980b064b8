/* For the deletion of an account or of the channel req->name. Each returns when nothing is left.
 * False: the request is answered. */
#ifndef NODES_API_RECORDINGS_ERASURE_H
#define NODES_API_RECORDINGS_ERASURE_H

#include "nodes/api/request.h"

bool channel_erase_broadcasts(struct api_request *req);
bool channel_erase_clips(struct api_request *req);
bool channel_end_broadcast(struct api_request *req);
/* The clips that req->user has made in any channel. */
void user_erase_clips(struct api_request *req);

#endif
