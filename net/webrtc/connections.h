/* The TCP connections of a passive ICE candidate (RFC 6544), for a process without an event loop.
 * They carry datagrams (framing.h), whose paths name their connection.
 *
 * A new connection is closed after CONNECTION_TRIAL_US, or for a newer one (base/admission.h),
 * unless its user keeps it. One that can't take its datagrams loses them whole, as with UDP.
 * One thread. */
#ifndef NET_WEBRTC_CONNECTIONS_H
#define NET_WEBRTC_CONNECTIONS_H

#include "net/webrtc/datagrams.h"

#define CONNECTIONS_MAX            4096
#define CONNECTIONS_ON_TRIAL_MAX   512
#define CONNECTIONS_OF_ADDRESS_MAX 64 /* on trial */
#define CONNECTION_TRIAL_US        5000000

struct connections;

/* The first two are current numbers, and the others sums. */
struct connection_counts {
    uint64_t open, kept;
    uint64_t shed;    /* refused or closed because of a limit */
    uint64_t dropped; /* datagrams */
};

/* Borrows a listener that does not block, and opens a descriptor. Connections use those below
 * `descriptors_max`. NULL: out of memory or descriptors. */
struct connections *connections_new(int listener_fd, unsigned descriptors_max);
/* May be NULL. */
void connections_free(struct connections *c);
/* It is readable while connections_read has work. */
int connections_fd(const struct connections *c);
struct connection_counts connections_count(const struct connections *c);

/* Accepts, reads and closes what is due. The callback may call the three functions below. Returns
 * the number of sockets that were ready. */
unsigned connections_read(struct connections *c, int64_t now_us, datagram_cb cb, void *data);
/* These two do nothing for a closed connection. The first copies the datagram. */
void connections_send(struct connections *c, uint32_t id, const void *datagram, size_t len);
/* Sets the time of its end. A time in the past still lets connections_flush write. */
void connections_keep(struct connections *c, uint32_t id, int64_t until_us);
void connections_flush(struct connections *c);

#endif
