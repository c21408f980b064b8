/* For a server whose successor accepts the new connections. */
#ifndef NET_HTTP_RETIRE_H
#define NET_HTTP_RETIRE_H

#include "net/http.h"

/* Requests are still served, but each answer tells the client to use a new connection. */
void http_server_retire(struct http_server *server);
/* The same, for ports whose sockets outlive the server: it accepts no more connections. A stopping
 * server then redirects a GET below `prefix`, a constant, to its own URL, so that the client
 * repeats it on a new connection. Relays still get 503. */
void http_server_leave_ports(struct http_server *server, const char *prefix);

#endif
