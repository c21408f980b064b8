/* Sends an upload's original file, one piece at a time, also in ranges. */
#ifndef NODES_API_UPLOADS_DOWNLOAD_H
#define NODES_API_UPLOADS_DOWNLOAD_H

#include "nodes/api/request.h"
#include "views/upload/upload.h"

void upload_download(struct api_request *req, const struct upload *u);

#endif
