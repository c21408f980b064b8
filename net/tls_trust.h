/* Whether other people's programs accept a certificate. This machine's authorities stand in for
 * theirs. Names and times are checked separately (tls.h). */
#ifndef NET_TLS_TRUST_H
#define NET_TLS_TRUST_H

#include "net/tls.h"

/* True if the chain in this PEM file leads to an authority of the system. It reads all of them, so
 * keep it off a running loop. Any thread. */
bool tls_file_is_trusted(const char *path);
/* Keeps that result with the certificate's user. At first it is false. Loop thread. */
void tls_net_set_trusted(struct tls_net *net, bool is_trusted);
bool tls_net_is_trusted(const struct tls_net *net);

#endif
