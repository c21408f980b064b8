/* Converts an uploaded picture in a sandboxed process of its own (media/image/picture.h). */
#ifndef NODES_API_CHANNELS_CONVERSION_H
#define NODES_API_CHANNELS_CONVERSION_H

#include "nodes/api/endpoint.h"

struct conversion_kind {
    const char *verb; /* of `weir` */
    size_t result_max;
    const char *too_big, *unreadable;                                     /* error texts */
    void (*done)(struct api_request *req, const uint8_t *data, size_t n); /* owns the request */
};
/* Converts the call's body. Returns the request, for the caller to fill in; NULL: it was answered. */
struct api_request *conversion_start(const struct api_call *call,
                                     const struct conversion_kind *kind);
/* Answers with a stored result, or with the error `rc` of its query. */
void conversion_serve(struct http_exchange *ex, int rc, const char *type,
                      const ProtobufCBinaryData *picture);

#endif
