/* Divides a long head of LINK_VIEWERS between its channels, so that it is parsed and counted in
 * several turns of the loop. Pure. */
#ifndef NODES_UPSTREAM_VIEWER_PIECES_H
#define NODES_UPSTREAM_VIEWER_PIECES_H

#include <jansson.h>

#include "base/bytes.h"

struct viewer_pieces {
    struct bytes channels; /* the members of "channels"; empty: no piece is left */
    size_t at;
};

/* Copies the head. WEIR_ETOOBIG: it is not written as link_encode does. WEIR_ENOMEM. */
int viewer_pieces_open(struct viewer_pieces *p, const uint8_t *head, size_t n);
bool viewer_pieces_left(const struct viewer_pieces *p);
/* A head with the next channels. NULL: they are too long or no JSON, or out of memory. */
json_t *viewer_pieces_next(struct viewer_pieces *p);
/* Also for a zeroed one. */
void viewer_pieces_close(struct viewer_pieces *p);

#endif
