/* The handlers of the lists of all channels. Loop thread. */
#ifndef NODES_API_CHANNELS_LISTING_H
#define NODES_API_CHANNELS_LISTING_H

#include "nodes/api/request.h"

void channels_list(struct api_request *req);
void channels_list_for_staff(struct api_request *req);

#endif
