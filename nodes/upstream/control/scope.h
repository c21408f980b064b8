/* The partition whose purges can remove what a request asks for. Every request depends on
 * `accounts` too. Pure. */
#ifndef NODES_UPSTREAM_CONTROL_SCOPE_H
#define NODES_UPSTREAM_CONTROL_SCOPE_H

#include "config/config.h"
#include "net/http.h"

/* The numbers below SCOPES are in leases. */
enum {
    SCOPE_ACCOUNTS = 0,  /* no other partition */
    SCOPE_PRIVATE = 1,   /* pictures */
    SCOPE_LIFECYCLE = 2, /* plus the partition: video, and its lists */
    SCOPES = SCOPE_LIFECYCLE + CONFIG_PARTITIONS_MAX,
    SCOPE_ALL,
};

/* `n_partitions` is that of `lifecycle`; 0: unknown. */
unsigned scope_of_channel(const char *channel, uint32_t n_partitions);
unsigned scope_of_request(struct http_exchange *ex, uint32_t n_partitions);

#endif
