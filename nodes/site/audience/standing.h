/* A user's standing in a channel: the account's state, the role and the ban. Whatever a role
 * permits asks here. accounts_channel_state_of gives the standing of a channel. Loop thread. */
#ifndef NODES_SITE_AUDIENCE_STANDING_H
#define NODES_SITE_AUDIENCE_STANDING_H

#include "nodes/site/audience/decision.h"

/* `channel` "": on the site. `user` "": nobody. The ban is read only if it would suspend the role.
 * A locked user (views/accounts/sso.h) counts as suspended.
 * After an error, which is that of accounts_role, the standing has no role. */
int standing_of_user(struct views *views, const char *channel, const char *user, int64_t now_ms,
                     struct user_standing *ret_user);

/* A time-out counts as a ban. */
enum access_ban standing_ban(struct views *views, const char *channel, const char *user,
                             int64_t now_ms);

/* The role that is in effect. WEIR_EUNAVAILABLE, without a role: a ban may have suspended it. */
int standing_role(struct views *views, const char *channel, const char *user, int64_t now_ms,
                  enum account_role *ret_role);

/* True if nobody may see a title that the user gave at that time: the user is suspended, deleted,
 * or banned from the channel permanently. */
bool standing_hides_title(struct views *views, const char *channel, const char *user,
                          int64_t written_ms);

#endif
