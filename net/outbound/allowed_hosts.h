/* The private servers that an operator allows, as a list with blanks or commas:
 *
 *   192.168.1.0/24  fd00::/8       any port in that network
 *   10.0.0.5  ::1                  any port of that address
 *   10.0.0.5:554  [::1]:554        that port
 *   camera.lan  camera.lan:554     that name, whatever it resolves to
 *
 * Pure; any thread. */
#ifndef NET_OUTBOUND_ALLOWED_HOSTS_H
#define NET_OUTBOUND_ALLOWED_HOSTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/error.h"

/* WEIR_ECONFIG names the wrong word. */
int allowed_hosts_check(const char *hosts, struct error *err);
/* `host` is a name or a numeric address. `hosts` may be NULL. */
bool allowed_hosts_have(const char *hosts, const char *host, uint16_t port);
/* True for an address that is public or listed. */
bool allowed_hosts_admit(const char *hosts, const struct sockaddr *address);

#endif
