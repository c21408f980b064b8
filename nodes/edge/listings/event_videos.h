/* The broadcasts of a scheduled event. The list outlasts the event. */
#ifndef NODES_EDGE_LISTINGS_EVENT_VIDEOS_H
#define NODES_EDGE_LISTINGS_EVENT_VIDEOS_H

#include "nodes/runtime/endpoint.h"

extern const struct endpoint edge_event_endpoints[];

#endif
