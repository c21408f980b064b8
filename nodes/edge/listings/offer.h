/* What a channel offers to buyers. The responses are the same for all visitors. */
#ifndef NODES_EDGE_LISTINGS_OFFER_H
#define NODES_EDGE_LISTINGS_OFFER_H

#include "nodes/runtime/endpoint.h"

extern const struct endpoint edge_offer_endpoints[];

#endif
