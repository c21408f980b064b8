/* The one decision whether a visitor may see a video. It reads no view and no clock: right.h
 * gathers the facts. Zeroed facts are a visitor without a log-in who watches public video of an
 * open channel. docs/internals/access.md has the invariants. Any thread. */
#ifndef NODES_SITE_AUDIENCE_DECISION_H
#define NODES_SITE_AUDIENCE_DECISION_H

#include "views/accounts/audience.h"
#include "views/accounts/standing.h"

enum access_purpose {
    ACCESS_WATCH,
    ACCESS_LIST_IN_CHANNEL, /* for those who know the channel: its lists, feed and notifications */
    ACCESS_LIST_ON_SITE,    /* the directory, the search and raids */
    ACCESS_SPEAK,           /* on its stage, with the host's link, which replaces the audience */
};

/* Only a channel's homes know its bans. */
enum access_ban { ACCESS_NOT_BANNED, ACCESS_BANNED, ACCESS_BAN_UNKNOWN };

/* A user's standing in one channel. */
struct user_standing {
    bool is_logged_in;
    enum account_state state;
    enum account_role given_role; /* access_role says which one is in effect */
    enum access_ban ban;
};

/* An audience, and what the visitor has for it. */
struct access_audience {
    enum audience_level level;
    bool is_guest; /* by name, or as a member of one of its groups */
    bool has_paid; /* for its tier or a higher one */
    bool has_password, has_address;
};

struct access_video {
    bool is_draft;
    struct access_audience audience;
};

struct access_facts {
    enum access_purpose purpose;
    struct user_standing user;
    enum account_state channel_state;
    struct access_audience channel;
    struct access_video video;
    struct access_video origin; /* of a copy */
};

bool access_is_allowed(const struct access_facts *facts);

/* True for the roles that a ban suspends: those that were given in the channel. */
bool access_ban_suspends(enum account_role role);
/* The role that is in effect. A ban that is unknown counts as one. */
enum account_role access_role(const struct user_standing *user);

#endif
