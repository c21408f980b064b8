/* Writes an address as "host:port", with an IPv6 host in brackets, as config_address_parse reads
 * it. Everything that prints, sends or logs an address uses this. */
#ifndef BASE_ADDRESS_H
#define BASE_ADDRESS_H

#include <stdint.h>

#define ADDRESS_TEXT_MAX 160

/* For env_listen and env_connect, a host that begins with '/' is the path of a Unix socket, and its
 * port is 0. This is env_stream_peer of a connection that was accepted on one. */
#define ENV_PEER_UNIX "unix:0"

/* Writes to `out` and returns it. A host that is too long is cut. */
char *address_write(char out[ADDRESS_TEXT_MAX], const char *host, uint16_t port);

/* The same text as an argument of a call; valid in the enclosing block. */
#define ADDRESS_TEXT(host, port) address_write((char[ADDRESS_TEXT_MAX]){0}, host, port)

#endif
