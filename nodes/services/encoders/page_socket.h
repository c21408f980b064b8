/* The request for a WebSocket on which a page broadcasts, or takes part in a stage. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_PAGE_SOCKET_H
#define NODES_SERVICES_ENCODERS_PAGE_SOCKET_H

#include "net/http.h"
#include "net/ws.h"

/* It needs a handshake, this subprotocol and channel=NAME. False: it is answered with 400. */
bool page_socket_check_request(struct http_exchange *ex, const char *protocol);
/* Gives its connection to the server. `note` becomes the socket's ws_note. */
void page_socket_hand_over(struct ws_server *server, struct http_exchange *ex, const char *note);

#endif
