/* Lets requests on all nodes take turns. A lock is a reservation with one place
 * (views/limits/reservations.h). It expires if its node dies, and also under a very slow request.
 * So it suits only checks that are repeated later. */
#ifndef NODES_API_LOCK_H
#define NODES_API_LOCK_H

#include "nodes/api/request.h"

/* Waits for the lock, which the end of the request releases. After a long wait, the
 * request gets 503. `kind` is static. Both words are stored. */
bool api_lock(struct api_request *req, const char *kind, const char *subject);

#endif
