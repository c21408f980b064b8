/* The bytes of a request of the HTTP client. They live until the call and the socket are done with
 * them. Loop thread only. */
#ifndef NET_HTTP_REQUEST_H
#define NET_HTTP_REQUEST_H

#include "net/http.h"

struct http_request;

bool http_request_is_valid(const struct http_call_options *o);
/* `protocol`: of an upgrade; may be NULL. NULL: out of memory. */
struct http_request *http_request_new(const struct http_call_options *o, const char *protocol);
void http_request_unref(struct http_request *request);
void http_request_send(struct http_request *request, struct env_stream *stream);

#endif
