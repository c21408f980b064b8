/* A response as it is stored for repeats. Pure; any thread.
 *
 *     u8    version, 1
 *     be16  status
 *     u8    1; or 0 for a response that is too large, and then nothing follows
 *     text  content type, with a NUL
 *     text  header lines, with a NUL
 *     ...   body
 *
 * It is sealed as a whole (nodes/site/secrets/seal.h), which also serves as its checksum. */
#ifndef NODES_API_IDEMPOTENCY_RESPONSE_H
#define NODES_API_IDEMPOTENCY_RESPONSE_H

#include "base/bytes.h"

#define STORED_RESPONSE_MAX 32768 /* of its texts and its body */

struct stored_response {
    int status;
    bool is_complete; /* false: only the status is known */
    const char *content_type, *headers;
    const uint8_t *body;
    size_t len;
};

/* Errors stick in `out`. */
void stored_response_put(const struct stored_response *response, struct bytes *out);
/* The result borrows from `data`. False: it is malformed. */
bool stored_response_parse(const uint8_t *data, size_t n, struct stored_response *ret_response);

#endif
