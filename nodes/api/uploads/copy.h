/* Passes an import's details on to another conversion of its original. */
#ifndef NODES_API_UPLOADS_COPY_H
#define NODES_API_UPLOADS_COPY_H

#include "nodes/api/request.h"
#include "views/upload/upload.h"

/* The kinds of details that came with the upload, as its recording has them now. The edit is in the
 * request's memory, and is not set if none came. False: the request was answered. */
bool copy_given_details(struct api_request *req, const struct upload *u,
                        Weir__RecordingEdit **ret_edit);

#endif
