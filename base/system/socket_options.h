/* Properties of sockets that only connections between nodes need.
 *
 * Some paths silently drop packets above a certain size, for example a VPN with a wrong MTU. TCP
 * then connects, but stalls at the first full packet. Small packets have at most 600 bytes. */
#ifndef BASE_SYSTEM_SOCKET_OPTIONS_H
#define BASE_SYSTEM_SOCKET_OPTIONS_H

#include "base/env.h"

/* A new connection of this env costs a TLS handshake. */
bool env_is_encrypted(const struct env *env);

/* Like env_connect. The stream sends small packets, and asks the other side for small segments. */
int env_connect_with_small_packets(struct env *env, const char *host, uint16_t port,
                                   env_connect_cb cb, void *data, struct env_stream **ret_stream,
                                   struct error *err);
/* For the side that has accepted such a connection. Each packet then costs a system call.
 * WEIR_ENOMEM. */
int env_stream_send_small_packets(struct env_stream *stream);

#endif
