/* What the log knows of a request with an Idempotency-Key. All of it is derived from the site's
 * keys, so the log alone reveals neither the key, the request nor the response. Loop thread. */
#ifndef NODES_API_IDEMPOTENCY_IDENTITY_H
#define NODES_API_IDEMPOTENCY_IDENTITY_H

#include "nodes/api/request.h"

#define IDENTITY_HASH_SIZE 33

struct request_identity {
    char owner[NAME_LEN_MAX + 1]; /* the name in the records */
    char id[IDENTITY_HASH_SIZE];  /* of the user and the key */
    /* These two also depend on the request and its token. */
    char fingerprint[IDENTITY_HASH_SIZE];
    struct seal seal; /* for the response */
};

/* Call it after the body is parsed. The result belongs to the request. NULL: the request is
 * answered, or its client has gone. */
const struct request_identity *request_identify(struct api_request *req, const char *key);

#endif
