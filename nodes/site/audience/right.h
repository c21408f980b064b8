/* Gathers the facts for decision.h from the views. Each function is one question of a reader. It
 * reads the present state, so a right ends with the record that takes it. After an error of the
 * views, nobody is admitted. Only a home's refusal is final: other nodes know neither bans nor
 * subscriptions. Loop thread. */
#ifndef NODES_SITE_AUDIENCE_RIGHT_H
#define NODES_SITE_AUDIENCE_RIGHT_H

#include "nodes/runtime/role.h"
#include "nodes/site/audience/decision.h"
#include "nodes/site/audience/ticket.h"
#include "views/accounts/audience.h"
#include "views/accounts/standing.h"
#include "views/stop/stop.h"

/* The channel's audience; on a private site, it is at least AUDIENCE_USERS. `channel` "": that of
 * the site. */
int watch_audience(struct views *views, const char *channel, struct account_audience *ret);
/* True if the channel needs a right. */
bool watch_is_protected(struct views *views, const char *channel);

/* `user` is logged in, or "". `ticket` may be NULL. One of the two must suffice. The channel's
 * state does not count, because a closed channel still has a page that says so. A guest link for
 * one video does not admit to the channel. */
bool watch_admits(const struct node *node, const char *channel, const char *user,
                  const char *ticket);
/* The same for a user who has entered the password of this epoch; 0: none. */
bool watch_admits_password(const struct node *node, const char *channel, const char *user,
                           uint64_t password_epoch);
/* The video of a guest link, if nothing but that link gets the visitor past the channel's
 * audience; else 0. The video's own audience is not checked. */
uint64_t watch_sole_broadcast(const struct node *node, const char *channel, const char *user,
                              const char *ticket);

/* False if a channel in this state serves not even its public video. */
bool watch_serves(enum account_state channel_state, bool is_staff);
/* True if it serves video to nobody. */
bool watch_is_closed(struct views *views, const char *channel);

/* As `broadcast`: the running broadcast and the next ones, with the chat. */
#define WATCH_LIVE 0

/* What a broadcast needs in addition to the channel's right. */
int watch_broadcast_audience(struct views *views, const char *channel, uint64_t broadcast,
                             struct account_audience *ret);
/* The same, or a narrower one that a rerun has from its origins. Viewers are told this one. */
int watch_needed_audience(struct views *views, const char *channel, uint64_t broadcast,
                          struct account_audience *ret);
/* False if the lists of its channel must leave it out. */
bool watch_broadcast_is_open(struct views *views, const char *channel, uint64_t broadcast);
/* True if the user may see it in those lists anyway. The channel's right is not checked. */
bool watch_lists_broadcast(const struct node *node, const char *channel, uint64_t broadcast,
                           const char *user);

/* As watch_is_protected and watch_admits, for one broadcast of the channel. It may need a right of
 * its own in addition. Only a home can admit to another broadcast than WATCH_LIVE. */
bool watch_broadcast_is_protected(struct views *views, const char *channel, uint64_t broadcast);
bool watch_admits_broadcast(const struct node *node, const char *channel, uint64_t broadcast,
                            const char *user, const char *ticket);

/* True if a refusal is not final, because a view with rights to that audience is being built. */
bool watch_may_lack_right(const struct views *views, const char *channel,
                          const struct account_audience *audience);
/* The same for the audiences of the channel and of WATCH_LIVE. */
bool watch_may_lack_live_right(struct views *views, const char *channel);

/* What a visitor has to show. */
struct watch_visitor {
    const char *user;        /* is logged in, or "" */
    const char *ticket;      /* may be NULL */
    uint64_t password_epoch; /* instead of a ticket, as for watch_admits_password */
};
/* For text that has the audience of a period, such as the live one. The channel's right is not
 * checked. */
bool watch_admits_to_period(const struct node *node, const char *channel,
                            const struct account_audience *period, enum access_purpose purpose,
                            const struct watch_visitor *visitor);

/* At a home: whether the ticket admits at a time from now on, if no record comes in between.
 * `broadcast` NULL: only the channel counts. */
bool watch_admits_at(const struct node *node, const char *channel, const uint64_t *broadcast,
                     const char *ticket, int64_t wall_ms);

/* The stopped fold of `accounts` that leaves the right to watch unknown; NULL: there is none.
 * `broadcast` NULL: only the channel counts. */
const struct view_stop *watch_stopped_fold(struct views *views, const char *channel,
                                           const uint64_t *broadcast);

/* True if the user may be told that the channel is live. */
bool watch_lists_live(const struct node *node, const char *channel, const char *user);
/* True if this user's lists and search may show the channel. */
bool watch_lists_channel(const struct node *node, const char *channel, const char *user);
/* True if the user has a role in the channel, subscribes to it, or is invited to it or to its live
 * broadcasts. That alone is no right to watch. */
bool watch_is_member(const struct node *node, const char *channel, const char *user);

/* True if the site's lists and the search may show the channel, or its live broadcast and title. */
bool watch_site_lists_channel(struct views *views, const char *channel);
bool watch_site_lists_live(struct views *views, const char *channel);
/* The same by the audiences alone, for what outlasts a suspension: indexes and events. `ran_ms` is
 * any time at which the broadcast ran, so any node can ask, also after its deletion. */
bool watch_channel_is_public(struct views *views, const char *channel);
bool watch_broadcast_is_public(struct views *views, const char *channel, uint64_t broadcast,
                               int64_t ran_ms);

/* The lowest tier that admits a user without other rights to the broadcast; 0: none is needed. The
 * channel's right is not checked. With `is_for_list`, unlisted video is not for sale. */
#define WATCH_NOT_FOR_SALE (-1)
int watch_video_tier(struct views *views, const char *channel, uint64_t broadcast,
                     bool is_for_list);
/* The tier that the whole channel needs; 0: its audience is another one. */
int watch_channel_tier(struct views *views, const char *channel);

/* Notes in the ticket which subscription its user has for the channel and its live audience. */
void watch_note_subscription(const struct node *node, const char *channel,
                             struct watch_ticket *ticket);

#endif
