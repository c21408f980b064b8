/* The export and the deletion of the pictures and the address of the channel req->name. */
#ifndef NODES_API_CHANNELS_LOOK_H
#define NODES_API_CHANNELS_LOOK_H

#include "nodes/api/request.h"

json_t *channel_export_artwork(struct api_request *req);
bool channel_erase_artwork(struct api_request *req);
json_t *channel_export_address(struct api_request *req);
bool channel_erase_address(struct api_request *req);

#endif
