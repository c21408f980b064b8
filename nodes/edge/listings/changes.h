/* The channels that have just gone live or ended. Open pages poll this at their relay, and update
 * their user's news from it. Loop thread. */
#ifndef NODES_EDGE_LISTINGS_CHANGES_H
#define NODES_EDGE_LISTINGS_CHANGES_H

#include "nodes/runtime/endpoint.h"

void edge_api_stream_changes(const struct endpoint_call *call);

#endif
