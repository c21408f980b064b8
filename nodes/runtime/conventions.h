/* What all routes below /api/ have in common, whichever role serves them
 * (docs/reference/api.md#conventions). Errors are in net/http/api_errors.h. Loop thread. */
#ifndef NODES_RUNTIME_CONVENTIONS_H
#define NODES_RUNTIME_CONVENTIONS_H

#include "nodes/runtime/endpoint.h"

/* --- Pages --- */

/* Every paged list accepts this `limit`. Its handler may return fewer items, with `next`. */
#define PAGE_LIMIT_MAX   1000
#define PAGE_LIMIT_FIELD LIMIT_FIELD(PAGE_LIMIT_MAX)
/* For rows with `serve`: the checked `limit` of the query, but at most `most`, the default. */
uint64_t endpoint_limit(const struct endpoint_call *call, uint64_t most);

/* --- Retry-After --- */

/* For a 503 that lasts until an operator acts. Without a stated time, the server says a second. */
#define RETRY_AFTER_OPERATOR_MS 60000

/* --- Names ---
 *
 * Handlers get the names of users and channels in lower case. A field holds such names if it is
 * called `channel`, `user`, `owner` or `to`, or if it has ANY_CASE and no choices. */
#define ANY_CASE .ignores_case = true
void names_lower_query(const struct field *fields, struct http_exchange *ex);
void names_lower_body(const struct field *fields, json_t *body);

/* --- Fields that a change ignores --- */

#define IGNORED_FIELDS_MAX     16
#define IGNORED_NAME_BYTES_MAX 64
#define IGNORED_FIELDS_HEADER  "Weir-Ignored-Fields"
/* Names them in that header of a successful answer. `body` is NULL unless it has been
 * parsed already. Returns the names, which the caller frees. NULL: there are none. */
json_t *endpoint_note_ignored(const struct endpoint *endpoint, struct http_exchange *ex,
                              json_t *body);

#endif
