/* One form for the errors below /api/, whichever role, cache or relay has made them
 * (docs/reference/api.md#errors). It is applied as the answer leaves, so a cache stores one
 * variant. Only for the HTTP server's own files. */
#ifndef NET_HTTP_API_ERRORS_H
#define NET_HTTP_API_ERRORS_H

#include "net/http/internal.h"

/* Turns plain text into JSON if the client asks for that, and gives a 429 or 503 a Retry-After
 * that other origins can read. Further header lines go into `room`. Other answers stay as they
 * are. */
void api_error_complete(const struct http_exchange *ex, struct http_answer *answer,
                        struct bytes *room);

#endif
