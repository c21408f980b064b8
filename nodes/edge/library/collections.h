/* Collections as one visitor sees them: hidden videos count nowhere, and only editors see a
 * collection without any other. Front loop. */
#ifndef NODES_EDGE_LIBRARY_COLLECTIONS_H
#define NODES_EDGE_LIBRARY_COLLECTIONS_H

#include "nodes/runtime/endpoint.h"

extern const struct endpoint collection_endpoints[];

#endif
