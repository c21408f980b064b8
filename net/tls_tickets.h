/* Session tickets that all serving processes of a machine accept. */
#ifndef NET_TLS_TICKETS_H
#define NET_TLS_TICKETS_H

#include <stdint.h>

#define TLS_TICKETS_SECRET_BYTES 32

struct ssl_ctx_st;

/* From now on, the ticket keys of public ports follow from this secret and the certificate. */
void tls_tickets_share(const uint8_t secret[TLS_TICKETS_SECRET_BYTES]);
/* For a context with its certificate. Without a secret, it keeps its random keys. */
void tls_tickets_set_keys(struct ssl_ctx_st *ctx);

#endif
