/* Answers requests for pictures. */
#ifndef NODES_API_PICTURES_PICTURE_REPLY_H
#define NODES_API_PICTURES_PICTURE_REPLY_H

#include "nodes/api/request.h"

/* False: the request was refused, or its client has gone. A view that is being folded again can
 * name an erased picture, and caches would keep that answer. */
bool picture_require_view(struct api_request *req);
/* With the picture of this record (views/accounts/pictures.h), or 404. `type` is static. */
void picture_reply(struct api_request *req, const char *type, Weir__PrivateRecord__BodyCase kind,
                   const char *name);
/* With these bytes; NULL: 404. */
void picture_reply_bytes(struct api_request *req, const char *type,
                         const ProtobufCBinaryData *picture);

#endif
