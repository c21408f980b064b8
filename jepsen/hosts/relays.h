/* Relays on hosts of their own, between the clients and the cluster. All calls block. */
#ifndef JEPSEN_HOSTS_RELAYS_H
#define JEPSEN_HOSTS_RELAYS_H

#include "jepsen/hosts/hosts.h"

/* Gets a token for each relay from the running cluster, and starts the relays. WEIR_ETIMEOUT:
 * the cluster gave none. */
int relays_add(struct hosts *h, struct error *err);
/* Starts every relay that is down. */
int relays_start(struct hosts *h, struct error *err);
/* Repeats `weir relays VERB NAME` until it succeeds. WEIR_ETIMEOUT. */
int relays_command(const struct hosts *h, const char *verb, const struct host *relay,
                   struct error *err);

#endif
