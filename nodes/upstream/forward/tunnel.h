/* Copies bytes between a client and a node after an upgrade. Each direction holds one read, and
 * reads again when that is sent. Loop thread. */
#ifndef NODES_UPSTREAM_FORWARD_TUNNEL_H
#define NODES_UPSTREAM_FORWARD_TUNNEL_H

#include "net/http.h"

/* The WebSockets of a page that broadcasts, and of one on a stage. Every forwarder tunnels them. */
#define TUNNEL_PUBLISH_PATH "/api/publish"
#define TUNNEL_STAGE_PATH   "/api/stage"

/* Answers `ex` with 101 and `headers`, then with the `early` bytes. Takes ownership of `node`. The
 * tunnel is in `tunnels` while it is open. */
void forward_tunnel_open(struct list *tunnels, struct http_exchange *ex, const char *headers,
                         struct env_stream *node, const uint8_t *early, size_t n_early);
void forward_tunnels_close(struct list *tunnels);

#endif
