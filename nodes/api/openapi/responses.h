/* The responses of an operation, for the description. Pure. The caller frees the results; NULL: out
 * of memory. */
#ifndef NODES_API_OPENAPI_RESPONSES_H
#define NODES_API_OPENAPI_RESPONSES_H

#include "nodes/api/openapi/operations.h"
#include "nodes/api/openapi/shape.h"

#define JSON_TYPE "application/json"

/* Reads the row's column `returns` from `reader`, and adds what every route can answer. */
json_t *responses_of(const struct endpoint *endpoint, const struct operation *operation,
                     struct shape_reader *reader);
/* The responses to which operations refer. */
json_t *responses_shared(void);
/* The description of a body that is no JSON. `type` need not end after `len` bytes. */
json_t *media_of_file(const char *type, size_t len);

#endif
