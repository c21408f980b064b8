/* A server of tunnels, with a peer that sends any bytes in any order. It must not crash, and must
 * leave no connection or timer behind.
 *
 * A step has three bytes: an action, a connection and an argument. The server is host 1. The peer
 * is host 2, and also accepts the server's connections. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "../../unit/nodes/detour/network.h"
#include "base/logging.h"
#include "nodes/detour/protocol.h"
#include "nodes/detour/server.h"

#define PORT        8080
#define CONNECTIONS 8
#define STEP_BYTES  3
#define STEPS_MAX   100
#define PEER        "?host=10.0.0.2&port=8080"
#define UPGRADE     "Connection: Upgrade\r\nUpgrade: " DETOUR_TUNNEL_PROTOCOL "\r\n\r\n"
#define REQUEST_END " HTTP/1.1\r\nHost: n1\r\n" UPGRADE

enum action { CONNECT, SEND_HEAD, SEND_BYTE, SEND_MUCH, PAUSE, RESUME, CLOSE, WAIT, ACTIONS };

static const char *const heads[] = {
    "GET " DETOUR_TUNNEL_PATH PEER REQUEST_END,
    "GET " DETOUR_TUNNEL_PATH PEER "&small=1" REQUEST_END,
    "GET " DETOUR_TUNNEL_PATH PEER "&listener=0" REQUEST_END,
    "GET " DETOUR_OFFER_PATH PEER REQUEST_END,
    "HTTP/1.1 101 Switching Protocols\r\n" UPGRADE,
};

static struct env_stream *streams[CONNECTIONS];

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* --- The peer --- */

static void ignore_data(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    (void)stream;
    (void)data;
    (void)n;
    (void)status;
}

static void on_connected(struct env_stream *stream, int status)
{
    assert(status == 0);
    env_stream_read_start(stream, ignore_data);
}

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    (void)listener;
    for (unsigned i = 0; i < CONNECTIONS; i++) {
        if (streams[i] == NULL) {
            streams[i] = stream;
            env_stream_read_start(stream, ignore_data);
            return;
        }
    }
    env_stream_close(stream, NULL, NULL);
}

static void send_bytes(struct env_stream *stream, const void *data, size_t n)
{
    (void)env_stream_try_send(stream, &(struct iovec){(void *)(uintptr_t)data, n}, 1);
}

static void use_stream(enum action action, struct env_stream **stream, uint8_t argument)
{
    static const uint8_t zeros[UINT8_MAX << 10];
    const char *head = heads[argument % (sizeof(heads) / sizeof(heads[0]))];
    switch (action) {
    case SEND_HEAD:
        send_bytes(*stream, head, strlen(head));
        break;
    case SEND_BYTE:
        send_bytes(*stream, &argument, 1);
        break;
    case SEND_MUCH:
        send_bytes(*stream, zeros, (size_t)argument << 10);
        break;
    case PAUSE:
        env_stream_read_stop(*stream);
        break;
    case RESUME:
        env_stream_read_start(*stream, ignore_data);
        break;
    case CLOSE:
        env_stream_close(*stream, NULL, NULL);
        *stream = NULL;
        break;
    default:
        break;
    }
}

static void run_step(enum action action, struct env_stream **stream, uint8_t argument)
{
    if (action == WAIT) {
        network_run((unsigned)argument * argument);
    } else if (*stream != NULL) {
        use_stream(action, stream, argument);
    } else if (action == CONNECT) {
        (void)env_connect(&network.hosts[2], "10.0.0.1", PORT, on_connected, NULL, stream, NULL);
        network_run(1);
    }
}

/* --- The server --- */

static void on_request(void *server, struct http_exchange *ex)
{
    if (strcmp(http_path(ex), DETOUR_OFFER_PATH) == 0) {
        detour_serve_offer(server, ex);
    } else {
        detour_serve_tunnel(server, ex);
    }
}

static void on_http_closed(void *server)
{
    detour_server_free(server);
}

static struct detour_table *table_new(void)
{
    static struct config config = {.node_name = "n1", .n_nodes = 2, .secret = "secret"};
    struct detour_table *table = detour_table_new(&config);
    for (unsigned id = 1; id <= config.n_nodes; id++) {
        struct config_node *node = &config.nodes[id - 1];
        *node = (struct config_node){.id = id, .http.port = PORT};
        (void)snprintf(node->name, sizeof(node->name), "n%u", id);
        (void)snprintf(node->http.host, sizeof(node->http.host), "10.0.0.%u", id);
        node->broker = node->http;
        node->broker.port++;
        detour_table_list(table, DETOUR_FROM_FRONT, node);
    }
    detour_table_end_list(table, DETOUR_FROM_FRONT);
    return table;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    log_set_level(LOG_ERROR);
    network_open();
    struct env *env = &network.clock.base;
    struct detour_table *table = table_new();
    struct detour_server *server = detour_server_new(env, &network.hosts[1], table);
    const struct http_route route = {
        .method = "GET", .path = "/", .prefix = true, .handler = on_request, .data = server};
    struct http_server *http = NULL;
    struct env_listener *peer = NULL;
    bool has_started = http_server_new_over(env, &network.hosts[1], "", PORT, &http, NULL) == 0 &&
                       http_server_route(http, &route) == 0 &&
                       env_listen(&network.hosts[2], "", PORT, on_accept, NULL, &peer, NULL) == 0;
    assert(has_started);

    for (size_t i = 0; i < size / STEP_BYTES && i < STEPS_MAX; i++) {
        const uint8_t *step = data + i * STEP_BYTES;
        run_step((enum action)(step[0] % ACTIONS), &streams[step[1] % CONNECTIONS], step[2]);
    }

    env_listener_close(peer);
    for (unsigned i = 0; i < CONNECTIONS; i++) {
        run_step(CLOSE, &streams[i], 0);
    }
    http_server_close(http, on_http_closed, server);
    network_run(DETOUR_STEP_US / 1000);
    network_close();
    detour_table_free(table);
    return 0;
}
