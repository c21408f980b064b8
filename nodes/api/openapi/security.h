/* How the description names credentials. Pure. The caller frees the results; NULL: out of memory.
 *
 * A generated client sends its one token in every scheme that an operation lists, and a node
 * refuses a wrong cluster secret. So the secret is a scheme only where nothing else is accepted.
 * Elsewhere it is an optional header (headers.h). */
#ifndef NODES_API_OPENAPI_SECURITY_H
#define NODES_API_OPENAPI_SECURITY_H

#include "nodes/api/openapi/operations.h"

#define SECRET_HEADER "X-Weir-Secret"

json_t *security_schemes(void);
/* An operation's members `security`, `x-right`, `x-scopes`, `x-pass` and `x-login`. */
json_t *security_of(const struct endpoint *endpoint, enum operation_callers callers);

#endif
