/* Answers a browser's preflight request for a path that has no route here. Loop thread only. */
#ifndef NET_HTTP_PREFLIGHT_H
#define NET_HTTP_PREFLIGHT_H

#include "base/text/strbuf.h"
#include "net/http.h"

#define HTTP_ALLOW_SIZE 200

/* Adds a route's method to such a list as "GET, HEAD, PUT, ". */
void http_allow_add(struct strbuf *allow, const char *method);
/* Answers OPTIONS as an open route with these methods does. */
void http_respond_preflight(struct http_exchange *ex, const char *allow);

#endif
