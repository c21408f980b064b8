/* Bodies that are used where they lie, without a copy. Loop thread. */
#ifndef NET_HTTP_IN_PLACE_H
#define NET_HTTP_IN_PLACE_H

#include "net/http.h"

/* Some of the bytes of `whole`, which it keeps alive. NULL: out of memory. */
struct http_body *http_body_slice(struct http_body *whole, size_t offset, size_t size);
/* From a route's `admit`, for a body that is written to a file at `position`. A large one is then
 * received at an address from which the disk can read it (base/system/blocks.h). Best effort. */
void http_request_align_body(struct http_exchange *ex, uint64_t position);

#endif
