/* The requests of detours. They need the cluster secret, and go to the port for HTTP between nodes.
 * Tunnels and offers have `Upgrade: weir-tunnel-1`.
 *
 *   GET /internal/detour/probe
 *       Request and response are padded, so that each needs a packet of the full size.
 *
 *   GET /internal/detour/tunnel?host=HOST&port=PORT[&small=1][&listener=NUMBER]
 *       101  The server has connected to that address. The client sends a start byte, which is
 *            dropped. Only then are bytes passed on, so none arrive with the response.
 *       403  No node listens there for other nodes.
 *       502  The target has refused the connection.
 *       504  The target can't be reached.
 *       With `listener` (table.h), the server uses an offer with that address instead.
 *
 *   GET /internal/detour/offer?host=HOST&port=PORT
 *       The address is the client's own for HTTP between nodes. After 101, the server may send the
 *       number of a listener as one byte. The client connects to that listener of its own, confirms
 *       with one byte, and then serves the tunnel. */
#ifndef NODES_DETOUR_PROTOCOL_H
#define NODES_DETOUR_PROTOCOL_H

#include "base/text/strbuf.h"
#include "net/http.h"
#include "nodes/detour/table.h"

#define DETOUR_PROBE_PATH  "/internal/detour/probe"
#define DETOUR_PROBE_BYTES 9216 /* more than a jumbo frame carries */

#define DETOUR_TUNNEL_PATH        "/internal/detour/tunnel"
#define DETOUR_TUNNEL_PROTOCOL    "weir-tunnel-1"
#define DETOUR_TUNNEL_REFUSED     502
#define DETOUR_TUNNEL_UNREACHABLE 504

#define DETOUR_OFFER_PATH "/internal/detour/offer"
#define DETOUR_OFFER_US   60000000 /* then the client renews it, because it may be broken */

#define DETOUR_STEP_US 5000000 /* limits each other wait */
#define DETOUR_URL_MAX 512

void detour_write_url(struct strbuf *url, const char *path, const struct config_address *address);
/* False: the request has no valid address. */
bool detour_read_address(struct http_exchange *ex, struct config_address *ret_address);
/* `to` and `url` are borrowed. */
struct http_call_options detour_request(const struct detour_table *table,
                                        const struct detour_node *to, const char *url);

#endif
