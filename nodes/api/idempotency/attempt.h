/* One attempt of a request with an Idempotency-Key, from its claim to its end in the log.
 *
 * An answered request can write no record, so a fiber beside it does that. It renews the lease,
 * holds the handler's response back, stores it, and only then sends it. Loop thread. */
#ifndef NODES_API_IDEMPOTENCY_ATTEMPT_H
#define NODES_API_IDEMPOTENCY_ATTEMPT_H

#include "nodes/api/idempotency/identity.h"

/* Claims the key, and runs the handler. False: the claim was refused because of another attempt or
 * the user's limit, and the request is not answered. */
bool attempt_run(struct api_request *req, const struct request_identity *identity, bool takes_over,
                 api_handler handler);

#endif
