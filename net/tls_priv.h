/* Internals of net/tls.h, shared by its files. */
#ifndef NET_TLS_PRIV_H
#define NET_TLS_PRIV_H

#include <openssl/ssl.h>

#include "base/bytes.h"
#include "base/env_ops.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "net/tls.h"

#define TLS_RECORD_BYTES 16384u

struct tls_net {
    struct env base;
    struct env *inner;
    SSL_CTX *ctx;
    char *ca, *cert, *key; /* paths; ca NULL: viewers connect here */
    struct log_throttle complaints;
    bool is_trusted; /* tls_trust.h */
    uint32_t key_records;
    struct metric *key_updates;
    /* Scratch memory. `wire` is what OpenSSL has written since the last flush. */
    uint8_t in[TLS_RECORD_BYTES], gathered[TLS_RECORD_BYTES];
    struct bytes wire;
};

/* tls_context.c: certificates, and the protocols that are offered. */
int tls_context_new(const struct tls_files *files, SSL_CTX **ret_ctx, struct error *err);
/* `ca` may be NULL. */
int tls_context_new_client(const char *ca, SSL_CTX **ret_ctx, struct error *err);
/* The newest of OpenSSL's errors; clears all others. */
const char *tls_error_text(void);

/* --- tls_send.c: the sending half of a stream --- */

struct tls_sender {
    struct env_stream *inner;
    SSL *ssl;
    struct tls_net *net;
    uint32_t records;    /* sent under the current key */
    unsigned n_sending;  /* encrypted pieces that the socket has not accepted yet */
    int error;           /* nothing more can be sent */
    bool is_last_record; /* of a write, while OpenSSL encrypts it */
    size_t n_waiting;    /* bytes that are not encrypted yet */
    struct list waiting, sent,
        due; /* requests: not encrypted; in the last piece; to be completed */
    struct env_defer complete;
};
void tls_sender_init(struct tls_sender *t, struct tls_net *net, SSL *ssl);
void tls_send(struct tls_sender *t, struct env_send *send, const struct iovec *iov, unsigned n_iov);
ssize_t tls_try_send(struct tls_sender *t, const struct iovec *iov, unsigned n_iov);
size_t tls_queued_bytes(const struct tls_sender *t);
/* Takes bytes that OpenSSL writes. False: out of memory. */
bool tls_take_output(struct tls_sender *t, const void *data, size_t n);
/* Sends what OpenSSL has written: call it after each of its functions. */
int tls_flush(struct tls_sender *t);
/* After the inner stream has closed: completes every request. */
void tls_sender_close(struct tls_sender *t);

#endif
