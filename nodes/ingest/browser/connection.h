/* One page's WebSocket as a publisher. It checks the log-in, passes the tags to a session, and
 * reports what is received and stored. Loop thread. */
#ifndef NODES_INGEST_BROWSER_CONNECTION_H
#define NODES_INGEST_BROWSER_CONNECTION_H

#include "net/ws.h"
#include "nodes/ingest/publisher.h"
#include "nodes/site/secrets/pass.h"

struct browser_owner {
    struct node *node;
    publisher_seat_cb seat;
    void *data;
};

struct browser_connection;

/* `owner` must outlive the socket. `cookie` may have no token. The result is stored in ws_user,
 * which is NULL again once the connection has let go of the socket. WEIR_ENOMEM, WEIR_EINVAL. */
int browser_connection_open(const struct browser_owner *owner, struct ws_conn *socket,
                            const struct pass *cookie);
/* Both may free the connection. */
void browser_connection_receive(struct browser_connection *c, const uint8_t *data, size_t n);
void browser_connection_closed(struct browser_connection *c);

#endif
