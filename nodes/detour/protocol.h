/* The requests of detours. Both need the cluster secret, and go to the port for HTTP between nodes.
 *
 *   GET /internal/detour/probe
 *       Request and response are padded, so that each needs a packet of the full size.
 *
 *   GET /internal/detour/tunnel?host=HOST&port=PORT[&small=1], with Upgrade: weir-tunnel-1
 *       101  The server has connected to that address. The client sends one byte, which the server
 *            drops. Only then does the server pass on bytes, so none arrive with the response.
 *       403  No node listens there for other nodes.
 *       502  The target has refused the connection.
 *       504  The target can't be reached. */
#ifndef NODES_DETOUR_PROTOCOL_H
#define NODES_DETOUR_PROTOCOL_H

#define DETOUR_PROBE_PATH  "/internal/detour/probe"
#define DETOUR_PROBE_BYTES 9216 /* more than a jumbo frame carries */

#define DETOUR_TUNNEL_PATH        "/internal/detour/tunnel"
#define DETOUR_TUNNEL_PROTOCOL    "weir-tunnel-1"
#define DETOUR_TUNNEL_REFUSED     502
#define DETOUR_TUNNEL_UNREACHABLE 504

#endif
