/* Runs a change at most once for each Idempotency-Key, on whichever nodes its repeats arrive
 * (docs/reference/http/idempotency.md). Handlers need no code for it.
 *
 * An error frees the key unless the request may have changed something. The functions of request.h
 * note that. A handler that acts by other means sets req->may_have_acted. Loop thread. */
#ifndef NODES_API_IDEMPOTENCY_ONCE_H
#define NODES_API_IDEMPOTENCY_ONCE_H

#include "nodes/api/request.h"

/* api_run, or the response to a repeat. The caller is known, and the body is parsed. */
void api_run_once(struct api_request *req, api_handler handler);

/* False until the upgrade is finalized. */
bool api_honours_keys(const struct views *views);

#endif
