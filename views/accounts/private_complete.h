/* Whether the view of `private` may be read. Loop thread of the views.
 *
 * It is folded from its start on a new node, after damage, and when its version changes. Until it
 * reaches the leader's end, it lacks restrictions and has erased values. Its queries then fail with
 * WEIR_EUNAVAILABLE. Whoever uses a default for an unread value must check this first. */
#ifndef VIEWS_ACCOUNTS_PRIVATE_COMPLETE_H
#define VIEWS_ACCOUNTS_PRIVATE_COMPLETE_H

#include "views/views.h"

/* A complete view may be behind the log. It stays complete across a restart, so that needs no
 * quorum. Ready views with an open store, and detached ones, are complete. */
bool private_is_complete(const struct views *views);

/* For the engine: when it has loaded a partition of `private`, and at each tick. */
void private_complete_load(struct views *views);
void private_complete_store(struct views *views);

#endif
