/* Finds channels by those whom their audiences admit, from rules level 15 on. The results are only
 * candidates: an entry stays when its audience changes. Errors and callbacks are as in
 * accounts.h. */
#ifndef VIEWS_ACCOUNTS_AUDIENCE_INDEX_H
#define VIEWS_ACCOUNTS_AUDIENCE_INDEX_H

#include "views/accounts/audience.h"

/* These stand in for the random id of a group. Stored. */
#define AUDIENCE_OF_USERS 0 /* the audience `users` */
#define AUDIENCE_OF_STAFF 1 /* any audience but `public`; drafts don't count */

/* The channels that have admitted the group, as a whole or to any video. */
int accounts_channels_admitting(struct views *views, uint64_t group, accounts_name_cb cb,
                                void *data);
/* The same for a user who is invited by name. */
int accounts_channels_inviting(struct views *views, const char *user, accounts_name_cb cb,
                               void *data);

/* Lowers `next` to the first name behind `after` that is a guest of the audience, or in one of its
 * groups. An empty `next` is behind all names. */
int accounts_next_invited(struct views *views, const struct account_audience *audience,
                          const char *after, char next[NAME_LEN_MAX + 1]);
/* The same for the users who were given a role in the channel. */
int accounts_next_of_team(struct views *views, const char *channel, const char *after,
                          char next[NAME_LEN_MAX + 1]);

#endif
