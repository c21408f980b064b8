#include "nodes/ingest/browser/input.h"

#include <stdlib.h>

#include "nodes/ingest/browser/connection.h"
#include "nodes/ingest/browser/messages.h"
#include "nodes/services/encoders/page_login.h"
#include "nodes/services/encoders/page_socket.h"
#include "nodes/services/encoders/publish_route.h"

#define CONNECTIONS_MAX  2048
#define PING_INTERVAL_MS 15000

struct browser_input {
    struct browser_owner owner;
    struct ws_server *ws; /* NULL until the first page comes */
    void (*closed)(void *data);
};

/* --- Sockets --- */

static struct browser_connection *connection_of(struct ws_conn *socket)
{
    return *(struct browser_connection **)ws_user(socket);
}

static int on_opened(void *data, struct ws_conn *socket, const char *protocol)
{
    const struct browser_input *in = data;
    const struct pass cookie = page_login_read_note(ws_note(socket));
    (void)protocol;
    return browser_connection_open(&in->owner, socket, &cookie);
}

static void on_message(void *data, struct ws_conn *socket, const uint8_t *bytes, size_t n,
                       bool binary)
{
    (void)data;
    (void)binary;
    if (connection_of(socket) != NULL) {
        browser_connection_receive(connection_of(socket), bytes, n);
    }
}

static void on_closed(void *data, struct ws_conn *socket)
{
    (void)data;
    if (connection_of(socket) != NULL) {
        browser_connection_closed(connection_of(socket));
    }
}

static int open_server(struct browser_input *in)
{
    static const char *const protocols[] = {BROWSER_PROTOCOL};
    const struct node *node = in->owner.node;
    const struct ws_options options = {.protocols = protocols,
                                       .n_protocols = 1,
                                       .message_max = BROWSER_MESSAGE_MAX,
                                       .read_bytes = BROWSER_MESSAGE_MAX,
                                       .ping_interval_ms = PING_INTERVAL_MS,
                                       .connections_max = CONNECTIONS_MAX,
                                       .per_address_max = node->config->limits_chat_per_address,
                                       .port = "browser"};
    const struct ws_events events = {.data = in,
                                     .user_size = sizeof(struct browser_connection *),
                                     .opened = on_opened,
                                     .message = on_message,
                                     .closed = on_closed};
    return ws_server_new(node->env, &options, &events, &in->ws, NULL);
}

/* --- Requests --- */

static void on_request(void *data, struct http_exchange *ex)
{
    struct browser_input *in = data;
    char note[PAGE_LOGIN_NOTE_SIZE];
    if (!page_socket_check_request(ex, BROWSER_PROTOCOL)) {
        return;
    }
    if ((in->ws == NULL && open_server(in) != 0) || !ws_server_has_room(in->ws, http_peer(ex))) {
        http_respond_text(ex, 503, "this node has no room for another broadcast");
        return;
    }
    page_login_write_note(in->owner.node, ex, note);
    page_socket_hand_over(in->ws, ex, note);
}

/* --- Start and stop --- */

int browser_input_new(struct node *node, publisher_seat_cb seat, void *data,
                      struct browser_input **ret_input, struct error *err)
{
    struct browser_input *in = calloc(1, sizeof(*in));
    if (in == NULL) {
        return error_set(err, WEIR_ENOMEM, "input for browsers: out of memory");
    }
    in->owner = (struct browser_owner){node, seat, data};
    int rc = publish_route_add(node, on_request, in, err);
    if (rc != 0) {
        free(in);
        return rc;
    }
    *ret_input = in;
    return 0;
}

static void on_server_closed(void *data)
{
    const struct browser_input in = *(struct browser_input *)data;
    free(data);
    in.closed(in.owner.data);
}

void browser_input_close(struct browser_input *in, void (*cb)(void *data))
{
    in->closed = cb;
    if (in->ws != NULL) {
        ws_server_close(in->ws, on_server_closed, in);
    } else {
        on_server_closed(in);
    }
}
