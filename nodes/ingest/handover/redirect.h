/* The URL at which an RTMP encoder continues when its node stops. Pure. */
#ifndef NODES_INGEST_HANDOVER_REDIRECT_H
#define NODES_INGEST_HANDOVER_REDIRECT_H

#include "config/config.h"

/* Replaces the address of `self` in `url` by that of `other`. False: the encoder must keep its URL.
 * If that names a load balancer or a published port, it may not reach the nodes' own addresses. */
bool redirect_url(const char *url, const struct config_node *self, const struct config_node *other,
                  char *ret_url, size_t size);

#endif
