/* Answers an HTTP request with a stored picture. Front loop. */
#ifndef NODES_SERVICES_PICTURES_RESPONSE_H
#define NODES_SERVICES_PICTURES_RESPONSE_H

#include "nodes/services/pictures/pictures.h"

/* Now or later; with 503 if it can't be read. `entity` has no body, and its texts are static. */
void picture_respond(struct pictures *pictures, struct http_exchange *ex,
                     const struct picture_ref *ref, struct http_entity entity);

#endif
