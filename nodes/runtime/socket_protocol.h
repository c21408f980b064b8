/* The messages of a WebSocket, as the row of its endpoint declares them. /api/asyncapi.json is made
 * from this. */
#ifndef NODES_RUNTIME_SOCKET_PROTOCOL_H
#define NODES_RUNTIME_SOCKET_PROTOCOL_H

#include "nodes/runtime/endpoint.h"

/* A JSON object from the client, with `name` as its `type`. */
struct socket_request {
    const char *name;
    enum api_right right;
    const struct field *takes;
    const char *returns; /* the shape of its response, unless that is an error */
    const char *about;
};

struct socket_protocol {
    const char *name; /* the subprotocol */
    const char *title, *about;
    const struct field *always_takes; /* the fields of every request */
    /* False: behind the last. */
    bool (*request_at)(size_t i, struct socket_request *ret_request);
    /* The server's messages (nodes/api/openapi/shape.h). It defines `ErrorResponse`, and the unions
     * `RoomEvent` and `Notification`. */
    const char *shapes;
    const char *glossary; /* nodes/api/openapi/glossary.h */
};

#endif
