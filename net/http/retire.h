/* For a server whose successor accepts the new connections. */
#ifndef NET_HTTP_RETIRE_H
#define NET_HTTP_RETIRE_H

#include "net/http.h"

/* Requests are still served, but each answer tells the client to use a new connection. */
void http_server_retire(struct http_server *server);

#endif
