/* The uploaded images and sounds of the alerts of the channel req->name. */
#ifndef NODES_API_ALERTS_FILES_H
#define NODES_API_ALERTS_FILES_H

#include "nodes/api/request.h"

/* Adds `image_url` and `sound_url`, if the alert has these files. Takes `object`, and returns it or
 * NULL. */
json_t *alert_files_add(struct api_request *req, const char *kind, json_t *object);
bool alert_files_erase(struct api_request *req);

#endif
