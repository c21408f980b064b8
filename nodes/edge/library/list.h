/* A channel's list of broadcasts with an order, a search or a filter. Front loop. */
#ifndef NODES_EDGE_LIBRARY_LIST_H
#define NODES_EDGE_LIBRARY_LIST_H

#include "nodes/runtime/endpoint.h"

extern const struct field library_list_fields[];
/* False: the request asks for the plain list, which needs no index. */
bool library_list_is_asked(const struct endpoint_call *call);
void library_list_serve(const struct endpoint_call *call);

#endif
