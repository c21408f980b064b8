/* /healthz, /readyz, /readyz/viewers and /metrics of a relay. */
#ifndef NODES_RELAY_STATUS_H
#define NODES_RELAY_STATUS_H

#include "nodes/runtime/role.h"

extern const struct role relay_status;

#endif
