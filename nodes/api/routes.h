/* The tables of endpoints of all subjects. Routes are matched in this order, and --help-api, the
 * OpenAPI description and the reference list them in it. */
#ifndef NODES_API_ROUTES_H
#define NODES_API_ROUTES_H

#include "nodes/runtime/endpoint.h"

extern const struct endpoint *const api_routes[]; /* ends with NULL */

#endif
