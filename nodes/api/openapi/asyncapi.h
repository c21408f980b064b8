/* The messages of the chat's WebSocket as an AsyncAPI document. */
#ifndef NODES_API_OPENAPI_ASYNCAPI_H
#define NODES_API_OPENAPI_ASYNCAPI_H

#include "nodes/runtime/role.h"

/* Prints what /api/asyncapi.json answers. False: it has failed. */
bool asyncapi_print(const struct role *const *roles);

#endif
