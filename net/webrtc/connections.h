/* The TCP connections of a passive ICE candidate (RFC 6544), for a process without an event loop.
 * They carry datagrams (framing.h), whose paths name their connection.
 *
 * Unless its user keeps it, a new connection is closed after its trial, or for a newer one
 * (base/admission.h). One that can't take its datagrams loses them whole, as with UDP.
 * One thread. */
#ifndef NET_WEBRTC_CONNECTIONS_H
#define NET_WEBRTC_CONNECTIONS_H

#include "net/webrtc/datagrams.h"

#define CONNECTIONS_MAX            4096
#define CONNECTIONS_ON_TRIAL_MAX   512
#define CONNECTIONS_OF_ADDRESS_MAX 64 /* on trial */
#define CONNECTION_TRIAL_US        5000000
#define CONNECTION_TRIAL_DATAGRAMS 32
#define CONNECTION_READ_DATAGRAMS  256 /* in one read; further ones are too small to be real */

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
 * its work in datagrams, and leaves the rest for later when that exceeds `max`. */
unsigned connections_read(struct connections *c, unsigned max, int64_t now_us, datagram_cb cb,
                          void *data);
/* Copies the datagram. It does nothing for a closed connection. */
void connections_send(struct connections *c, uint32_t id, const void *datagram, size_t len);
/* Sets the time of its end. A time in the past still lets connections_flush write. False: it is
 * closed already. */
bool connections_keep(struct connections *c, uint32_t id, int64_t until_us);
void connections_flush(struct connections *c);

#endif
