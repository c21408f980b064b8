/* Refuses an unsupported file by its first bytes, which a sandboxed `weir convert` reads.
 *
 * This only spares the user a long transfer. If the node is busy, or the probe fails, the upload
 * goes on and its conversion decides. */
#ifndef NODES_API_UPLOADS_PROBE_H
#define NODES_API_UPLOADS_PROBE_H

#include "nodes/api/request.h"
#include "views/upload/upload.h"

/* Call it after a piece is stored. It may wait. False: the request is answered. */
bool upload_probe_if_due(struct api_request *req, const Weir__UploadPiece *piece);

#endif
