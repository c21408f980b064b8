/* A channel's webhook works only while the channel has the owner for whom it was added. A transfer
 * and the erasure of the webhooks are separate records, and a node can die between them. Its id
 * names that owner:
 *
 *   8 hexadecimal digits of chance, 8 of a hash of those and the owner's account
 *
 * Loop thread. */
#ifndef NODES_API_WEBHOOKS_OWNER_H
#define NODES_API_WEBHOOKS_OWNER_H

#include "nodes/api/webhooks/store.h"

/* Sets the id of a new webhook, which has its scope. Returns 0, or an error of the views. */
int webhook_make_id(struct views *views, uint32_t chance, struct webhook *hook);

/* 1: the webhook was added for another owner than this node knows; 0: it was not; or an error of
 * the views. Catch up with `accounts` before dropping anything because of it. */
int webhook_is_orphan(struct views *views, const struct webhook *hook);
/* Takes orphans off the list. Returns 0, or an error of the views. */
int webhooks_drop_orphans(struct views *views, struct webhook_list *list);

#endif
