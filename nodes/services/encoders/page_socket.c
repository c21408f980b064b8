#include "nodes/services/encoders/page_socket.h"

#include <stdio.h>

#include "nodes/runtime/role.h"

#define PEER_MAX 64

bool page_socket_check_request(struct http_exchange *ex, const char *protocol)
{
    const char *channel = http_query(ex, "channel");
    const char *offer = http_header(ex, "sec-websocket-protocol");
    if (channel == NULL || !name_valid(channel)) {
        http_respond_text(ex, 400, "the query needs channel=NAME");
        return false;
    }
    if (offer == NULL || !ws_protocol_offered(offer, protocol)) {
        http_respond_text(ex, 400, "this WebSocket needs the subprotocol %s", protocol);
        return false;
    }
    const char *wrong =
        ws_handshake_error(http_header(ex, "upgrade"), http_header(ex, "sec-websocket-key"),
                           http_header(ex, "sec-websocket-version"));
    if (wrong != NULL) {
        http_respond_text(ex, 400, "%s", wrong);
    }
    return wrong == NULL;
}

struct arrival {
    struct ws_server *server;
    const char *note;
    char peer[PEER_MAX];
};

static void on_stream(void *data, struct env_stream *stream, const uint8_t *head, size_t n)
{
    const struct arrival *a = data;
    /* After a failure, the page connects again. */
    (void)ws_server_adopt_noted(a->server, stream, a->peer, a->note, head, n, NULL);
}

void page_socket_hand_over(struct ws_server *server, struct http_exchange *ex, const char *note)
{
    struct arrival a = {.server = server, .note = note};
    (void)snprintf(a.peer, sizeof(a.peer), "%s", http_peer(ex));
    http_hand_over(ex, on_stream, &a);
}
