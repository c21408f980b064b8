/* An upload in responses. Pure. */
#ifndef NODES_API_UPLOADS_JSON_H
#define NODES_API_UPLOADS_JSON_H

#include <jansson.h>

#include "views/upload/upload.h"

json_t *upload_json(const char *channel, const struct upload *u);

#endif
