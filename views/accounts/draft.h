/* An upload is a draft until its owner publishes it. It never becomes one again.
 *
 * A draft also has the team as its audience, which is all that 0.4 knows. So an upload with that
 * audience is a draft unless its publication is stored. */
#ifndef VIEWS_ACCOUNTS_DRAFT_H
#define VIEWS_ACCOUNTS_DRAFT_H

#include "views/accounts/audience.h"

#define DRAFT_RULES VIEW_RULES_15

/* True if it admits nobody but the team, and after an error. */
bool accounts_is_for_team(struct views *views, const struct account_audience *audience);
/* True if the owner has chosen an audience for this broadcast, from DRAFT_RULES on. */
bool accounts_is_published(struct views *views, const char *channel, uint64_t broadcast);
/* `audience` is the broadcast's. Only at a home. The clips of a deleted draft stay drafts. */
bool accounts_is_draft(struct views *views, const char *channel, uint64_t broadcast,
                       const struct account_audience *audience);

#endif
