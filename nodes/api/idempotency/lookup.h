/* Asks a home of the user what has become of a key. Loop thread. */
#ifndef NODES_API_IDEMPOTENCY_LOOKUP_H
#define NODES_API_IDEMPOTENCY_LOOKUP_H

#include "nodes/api/idempotency/identity.h"
#include "views/idempotency/attempts.h"

struct key_lookup {
    struct attempt_status status;
    const uint8_t *sealed; /* the response of ATTEMPT_DONE; it belongs to the request */
    size_t sealed_len;
};

/* Unless it `catches_up`, the home may be behind the log. False: the request is answered. */
bool key_look_up(struct api_request *req, const struct request_identity *identity, bool catches_up,
                 struct key_lookup *ret_lookup);

#endif
