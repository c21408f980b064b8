/* Starts the control link of a relay's process, and measures the figures that it reports. */
#ifndef NODES_RELAY_CONTROL_H
#define NODES_RELAY_CONTROL_H

#include "nodes/runtime/role.h"

extern const struct role relay_control;

#endif
