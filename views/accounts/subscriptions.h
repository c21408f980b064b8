/* The channels in which a user may have a subscription, so that a divided cluster asks only their
 * homes. Entries are as permanent as the ledger. A cluster that is not divided writes none, so the
 * index is complete only when the homes of every partition have added their older subscriptions.
 * Errors and callbacks are as in accounts.h. */
#ifndef VIEWS_ACCOUNTS_SUBSCRIPTIONS_H
#define VIEWS_ACCOUNTS_SUBSCRIPTIONS_H

#include "views/accounts/accounts.h"

#define INDEXED_PARTITIONS_KEY "*"

int accounts_subscribed_channels(struct views *views, const char *user, accounts_name_cb cb,
                                 void *data);
/* WEIR_ENOTFOUND: the index lacks it. */
int accounts_subscription_indexed(struct views *views, const char *user, const char *channel);
/* The partitions of the homes from `first` to before `end`. WEIR_ENOTFOUND: one is not indexed. */
int accounts_partitions_indexed(struct views *views, uint32_t first, uint32_t end);

#endif
