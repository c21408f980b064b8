/* Serves probes and tunnels for other nodes (protocol.h). A tunnel never uses a detour itself, so
 * detours can't loop. Front loop. */
#ifndef NODES_DETOUR_SERVER_H
#define NODES_DETOUR_SERVER_H

#include "net/http.h"
#include "nodes/detour/table.h"

struct detour_server;

/* `direct` is `env`, or has TLS. The table is borrowed. NULL: no memory. */
struct detour_server *detour_server_new(struct env *env, struct env *direct,
                                        struct detour_table *table);
/* Closes all tunnels. May be NULL. */
void detour_server_free(struct detour_server *server);

/* The caller has checked the cluster secret. */
void detour_serve_probe(struct detour_server *server, struct http_exchange *ex);
void detour_serve_tunnel(struct detour_server *server, struct http_exchange *ex);
void detour_serve_offer(struct detour_server *server, struct http_exchange *ex);

#endif
