/* An open stage takes a place in the budget of its channel's owner (stage.per_account). The place
 * is a reservation in `accounts`, so the limit holds for channels on different homes. It is renewed
 * with the stage, and ends with one that is abandoned. Loop thread. */
#ifndef NODES_SITE_STAGE_BUDGET_H
#define NODES_SITE_STAGE_BUDGET_H

#include "nodes/site/budget/storage.h"

/* It can't be copied. */
struct stage_place {
    Weir__Reservation record; /* its key is its subject */
    struct storage_subject subject;
};

/* The record takes or renews the place, or else gives it back. It borrows the channel. Errors are
 * as in views/accounts/accounts.h. */
int stage_place_record(const struct node *node, const char *channel, bool takes,
                       struct stage_place *ret_place);
/* False if this node knows that the fold would reject the record. */
bool stage_place_is_free(const struct node *node, const struct stage_place *place);

#endif
