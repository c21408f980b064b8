/* Long work of a request, in slices (base/scheduler.h). For lists of a view, see list.h. */
#ifndef NODES_API_SLICES_H
#define NODES_API_SLICES_H

#include "nodes/api/request.h"

/* In list.c: unfinished answers hold memory, so they share the limit on lists that are being made.
 * False: the request was answered. */
bool api_begin_slices(struct api_request *req);
/* Long work calls this after each small piece. When the slice is over, it waits for the next one.
 * The client's address is charged for the time. False also if nobody waits for the rest. */
bool api_yield(struct api_request *req);

/* Like api_reply_with and status 200, for an object of any size. It empties its arrays. */
void api_reply_large(struct api_request *req, json_t *object, const char *headers);
/* The same for a document that all clients get alike: it has an ETag, and is compressed. */
void api_reply_document(struct api_request *req, json_t *object);

/* In reply.c: like api_reply_with and status 200, for JSON as text. Owns the reference. */
void api_reply_body(struct api_request *req, struct http_body *body, const char *headers);

#endif
