/* Holds what `weir cluster invite` has left for `weir join` (net/join_wire.h).
 *
 * An invitation is only in this node's memory, so a restart ends it. It belongs to the first key
 * that asks for it. That key may ask again until it expires, so a failed join can be repeated.
 *
 *   GET  /internal/invitations   {"number": the highest node number of those here; 0: none}
 *   POST /internal/invitations   {"number", "seconds", "proof_key": hex, "parcel": hex}
 *   POST /.well-known/weir-join  200 and the reply; 403: unknown or expired; 409: used
 *
 * Loop thread. */
#ifndef NODES_PROGRAM_INVITATIONS_H
#define NODES_PROGRAM_INVITATIONS_H

#include "nodes/runtime/role.h"

struct invitations;
/* Adds the routes. */
int invitations_start(struct node *node, struct invitations **ret_invitations, struct error *err);
/* After the HTTP servers have closed. May be NULL. */
void invitations_free(struct invitations *all);

#endif
