/* The headers of requests and responses, for the description. Pure. The caller frees the results;
 * NULL: out of memory. */
#ifndef NODES_API_OPENAPI_HEADERS_H
#define NODES_API_OPENAPI_HEADERS_H

#include "nodes/api/openapi/operations.h"

/* A list of parameters. */
json_t *headers_of_request(const struct endpoint *endpoint, const struct operation *operation);
/* An object, for one of the responses that the row names. */
json_t *headers_of_response(const struct endpoint *endpoint, const struct operation *operation,
                            const char *status);
json_t *headers_of_redirect(void);
json_t *headers_of_error(void);

#endif
