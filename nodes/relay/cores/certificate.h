/* Obtains and renews a relay's certificate. The first process runs `weir https` for that. Every
 * process answers the certificate authority from the files that this command writes. */
#ifndef NODES_RELAY_CORES_CERTIFICATE_H
#define NODES_RELAY_CORES_CERTIFICATE_H

#include "nodes/runtime/role.h"

/* Takes --acme and --acme-url, which may be NULL. With a certificate from there or from files,
 * HTTPS has port 443 by default. WEIR_ECONFIG. */
int certificate_configure(struct config *config, const char *name, const char *directory_url,
                          struct error *err);

/* Without a name it does nothing. */
extern const struct role relay_certificate;

#endif
