/* A WebSocket client of text messages (RFC 6455) on env sockets: for relays, the command line,
 * tests and benchmarks. No extensions. Loop thread only.
 *
 * The answer's Sec-WebSocket-Accept is not checked: it guards against caches between the two, not
 * against the server. */
#ifndef NET_WS_CLIENT_H
#define NET_WS_CLIENT_H

#include "net/http.h"

#define WS_CLIENT_MESSAGE_MAX (4u << 20) /* bytes; a larger one ends the connection */

struct ws_client;
struct ws_client_events {
    void *data;
    void (*opened)(void *data, struct ws_client *c);
    /* A complete message, borrowed, with a NUL after its n bytes. */
    void (*message)(void *data, struct ws_client *c, const char *text, size_t n);
    /* Called once, last: the connection is closed, and `c` is freed. `status`: 0 after the server's
     * close frame, an HTTP status that is not 101, or a negative code. */
    void (*closed)(void *data, struct ws_client *c, int status);
};
/* `events` is copied. `closed` reports failures of dialling. */
int ws_client_dial(struct http_client *http, const char *host, uint16_t port, const char *path,
                   const char *protocol, const struct ws_client_events *events,
                   struct ws_client **ret_client, struct error *err);
/* The same with the host, port, path, headers and timeout of `request`. */
int ws_client_dial_request(struct http_client *http, const struct http_call_options *request,
                           const char *protocol, const struct ws_client_events *events,
                           struct ws_client **ret_client, struct error *err);
/* Bytes received so far. They show that a server is alive while a long message arrives. */
uint64_t ws_client_received_bytes(const struct ws_client *c);
/* During `closed`: the code of the server's close frame; 0: none. */
uint16_t ws_client_close_code(const struct ws_client *c);
/* Only after `opened`. WEIR_ENOMEM. */
int ws_client_send(struct ws_client *c, const char *text, size_t n);
/* Closes and frees the client; `closed` does not run. */
void ws_client_free(struct ws_client *c);

/* Parses a server's frame at p, with `have` bytes available. > 0: its size, the payload being its
 * last *ret_n bytes; 0: more bytes are needed; negative: not a server's frame (WEIR_EPROTO), or too
 * big (WEIR_ETOOBIG). */
int64_t ws_client_frame(const uint8_t *p, size_t have, size_t *ret_n);

#endif
