/* A bound UDP socket that is read in batches, for a process without an event loop.
 *
 * Arrival times come from the kernel, so the reader may rest between batches. An answer leaves from
 * the address that the peer has used, also on a socket for all addresses. One thread. */
#ifndef NET_WEBRTC_DATAGRAMS_H
#define NET_WEBRTC_DATAGRAMS_H

#include <stddef.h>
#include <stdint.h>

#include "net/udp/path.h"

#define DATAGRAM_MAX   2048 /* larger ones are dropped */
#define DATAGRAM_BATCH 32

struct datagram {
    struct datagram_path path;
    int64_t arrival_us;
    uint8_t *data; /* aligned; the receiver may change it */
    size_t len;
};

typedef void (*datagram_cb)(void *data, const struct datagram *d);

/* By the first byte (RFC 7983, 7). */
bool datagram_is_dtls(const struct datagram *d);
bool datagram_is_srtp(const struct datagram *d);

/* Returns how many full datagrams the kernel can queue for the socket. */
unsigned datagrams_prepare(int fd);
/* The monotonic clock of the arrival times. */
int64_t datagrams_now_us(void);
/* Reads those that wait, up to about `max`, and returns their number. */
unsigned datagrams_read(int fd, unsigned max, datagram_cb cb, void *data);

/* Datagrams that wait for one system call. Starts zeroed, but for its socket. */
struct datagram_batch {
    int fd;
    unsigned n;
    struct outgoing_datagram {
        struct datagram_path path;
        size_t len;
        uint8_t data[DATAGRAM_MAX];
    } at[DATAGRAM_BATCH];
};
/* Copies it, and sends a full batch. */
void datagram_batch_add(struct datagram_batch *batch, const struct datagram_path *path,
                        const void *data, size_t len);
/* A failure counts as a loss on the way. */
void datagram_batch_send(struct datagram_batch *batch);

#endif
