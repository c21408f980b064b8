/* The WebSocket server for the pages whose room is at this node. Front loop. */
#ifndef NODES_SERVICES_STAGE_SOCKETS_H
#define NODES_SERVICES_STAGE_SOCKETS_H

#include "nodes/services/stage/room.h"

struct stage_sockets {
    struct stage_rooms *rooms;
    struct ws_server *server; /* NULL until the first page comes */
};

/* Takes a request with a valid handshake and channel, or answers it with 503. */
void stage_sockets_accept(struct stage_sockets *sockets, struct http_exchange *ex);
/* `cb` may run at once. */
void stage_sockets_close(struct stage_sockets *sockets, void (*cb)(void *data), void *data);

#endif
