/* The lists of a channel's followers and subscribers. */
#ifndef NODES_API_CHANNELS_SUPPORTERS_H
#define NODES_API_CHANNELS_SUPPORTERS_H

#include "nodes/runtime/endpoint.h"

extern const struct endpoint api_supporters[];

#endif
