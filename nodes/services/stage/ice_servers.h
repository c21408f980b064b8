/* The TURN servers of stage.turn, for browsers. Pure. */
#ifndef NODES_SERVICES_STAGE_ICE_SERVERS_H
#define NODES_SERVICES_STAGE_ICE_SERVERS_H

#include <jansson.h>

#include "config/config.h"

/* A list of RTCIceServer, which may be empty. It has a password, so only admitted pages get it. One
 * from stage.turn_secret changes each hour, and is valid for at least 12. NULL: out of memory. */
json_t *stage_ice_servers(const struct config *config, int64_t wall_ms);

#endif
