/* The option relay.networks, which assigns viewers to regions:
 *
 *     eu = 192.0.2.0/24 2001:db8::/32 DE FR; us = US CA
 *
 * A word is a network, or a value of the header that relay.region_header names. Pure; any
 * thread. */
#ifndef NODES_UPSTREAM_REGIONS_H
#define NODES_UPSTREAM_REGIONS_H

#include <stdbool.h>

#include "base/error.h"
#include "config/config.h"

/* WEIR_ECONFIG names the mistake. */
int regions_check(const char *text, struct error *err);
/* The first region that has the viewer's address or the header's value, which may be NULL. Else
 * the value is the region. */
bool regions_find(const char *text, const char *peer, const char *header_value,
                  char ret_region[CONFIG_NAME_MAX]);

#endif
