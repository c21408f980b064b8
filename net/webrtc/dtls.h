/* The DTLS 1.2 handshake that yields the keys for SRTP (RFC 5764), in either role. The peer must
 * present the certificate whose fingerprint it has announced. No sockets; one thread. */
#ifndef NET_WEBRTC_DTLS_H
#define NET_WEBRTC_DTLS_H

#include "net/digest.h"
#include "net/webrtc/protection.h"

/* A new self-signed certificate, for any number of connections. NULL: OpenSSL has failed. */
struct dtls_identity;
struct dtls_identity *dtls_identity_new(void);
void dtls_identity_free(struct dtls_identity *identity);                        /* may be NULL */
const uint8_t *dtls_identity_fingerprint(const struct dtls_identity *identity); /* SHA-256 */

struct dtls_options {
    bool is_client;
    uint8_t fingerprint[DIGEST_SHA256_SIZE]; /* of the peer */
    void (*send)(void *data, const void *datagram, size_t len);
    void *data;
};

enum dtls_state { DTLS_HANDSHAKE, DTLS_CONNECTED, DTLS_CLOSED, DTLS_FAILED };

/* NULL: out of memory. */
struct dtls;
struct dtls *dtls_new(const struct dtls_identity *identity, const struct dtls_options *options);
/* Notifies a connected peer. May be NULL. */
void dtls_free(struct dtls *d);
/* Takes a datagram. With `len` 0, it starts the handshake, or repeats what is overdue. */
enum dtls_state dtls_advance(struct dtls *d, const uint8_t *datagram, size_t len);
/* Once it is connected. False: the peers have no profile in common. */
bool dtls_keys(struct dtls *d, struct protection_keys *ret_keys);

#endif
