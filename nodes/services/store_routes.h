/* The media store as other nodes use it, on every node that has one:
 *   PUT /internal/store/OBJECT?position=N            stores the body there; 204, 507: disk full
 *       with &held=SIZE instead of a body            stores what it holds; 404: it lacks that
 *   GET /internal/store/OBJECT?position=N&size=N     200 with the bytes
 * Both count as live video, unless they have `background=1`, or `disk=1` to bypass the cache. A
 * request that still waits for the disk is dropped when its connection closes.
 * A GET without OBJECT is answered with 400, so nodes can tell that this one stores media. */
#ifndef NODES_SERVICES_STORE_ROUTES_H
#define NODES_SERVICES_STORE_ROUTES_H

#include "nodes/runtime/role.h"

int store_routes_add(struct node *node, struct error *err);

#endif
