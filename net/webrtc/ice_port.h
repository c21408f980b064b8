/* The UDP socket and the TCP connections of one port, as one source and sink of datagrams. Nothing
 * leaves before ice_port_flush, so that a round needs few system calls. One thread. */
#ifndef NET_WEBRTC_ICE_PORT_H
#define NET_WEBRTC_ICE_PORT_H

#include "net/webrtc/connections.h"

struct ice_port {
    struct datagram_batch udp;
    struct connections *tcp; /* NULL: the port has no TCP */
};

/* Copies. A failure counts as a loss on the way. */
void ice_port_send(struct ice_port *port, const struct datagram_path *path, const void *data,
                   size_t len);
/* For a path whose peer is authentic: its connection, if it has one, ends at that time. False: it
 * has ended already. */
bool ice_port_keep(struct ice_port *port, const struct datagram_path *path, int64_t until_us);
void ice_port_flush(struct ice_port *port);

#endif
