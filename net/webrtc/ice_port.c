#include "net/webrtc/ice_port.h"

void ice_port_send(struct ice_port *port, const struct datagram_path *path, const void *data,
                   size_t len)
{
    if (len == 0) {
        return;
    }
    if (path->connection == 0) {
        datagram_batch_add(&port->udp, path, data, len);
    } else {
        connections_send(port->tcp, path->connection, data, len);
    }
}

bool ice_port_keep(struct ice_port *port, const struct datagram_path *path, int64_t until_us)
{
    return path->connection == 0 || connections_keep(port->tcp, path->connection, until_us);
}

void ice_port_flush(struct ice_port *port)
{
    datagram_batch_send(&port->udp);
    if (port->tcp != NULL) {
        connections_flush(port->tcp);
    }
}
