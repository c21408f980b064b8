/* The pictures and the address of the channel req->name, for other subjects. */
#ifndef NODES_API_CHANNELS_LOOK_H
#define NODES_API_CHANNELS_LOOK_H

#include "nodes/api/pictures/conversion.h"
#include "nodes/api/request.h"

json_t *channel_export_artwork(struct api_request *req);
bool channel_erase_artwork(struct api_request *req);
json_t *channel_export_address(struct api_request *req);
bool channel_erase_address(struct api_request *req);

/* To a WebP with the size of an offline picture. */
extern const struct conversion_kind artwork_screen_conversion;

#endif
