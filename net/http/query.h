/* A request's query as a whole, and header lines for whatever answer it gets. Loop thread. */
#ifndef NET_HTTP_QUERY_H
#define NET_HTTP_QUERY_H

#include "net/http.h"

/* The decoded name of the parameter after `previous`, which is NULL or an earlier result. NULL:
 * there is no further one. */
const char *http_query_next(struct http_exchange *ex, const char *previous);
/* As http_query, but the value is in lower case from now on. The target is forwarded as it came. */
const char *http_query_lower(struct http_exchange *ex, const char *name);
/* Copies complete lines, which a successful answer gets. They replace those of an earlier call.
 * Without memory, they are left out. */
void http_add_to_success(struct http_exchange *ex, const char *lines);

#endif
