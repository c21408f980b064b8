/* Who may watch a channel and its broadcasts, and whether the whole site is private. Errors and
 * callbacks are as in accounts.h.
 *
 * A broadcast has the audience that was chosen for it alone, or else that of the period in which it
 * started. The newest period is the live audience: that of the running broadcast and of the next
 * ones. A viewer needs the channel's right too. */
#ifndef VIEWS_ACCOUNTS_AUDIENCE_H
#define VIEWS_ACCOUNTS_AUDIENCE_H

#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/accounts/groups.h"

#define AUDIENCE_RULES      VIEW_RULES_10
#define AUDIENCE_SITE_KEY   "*"
#define AUDIENCE_GUESTS_MAX 500
#define AUDIENCE_TIER_MAX   3
#define AUDIENCE_SALT_SIZE  16
#define AUDIENCE_HASH_SIZE  32
#define AUDIENCE_FIRST_MS   1  /* the earliest start of a period */
#define AUDIENCE_BATCH_MAX  32 /* audiences that one record changes */
#define AUDIENCE_SCOPE_SIZE (NAME_LEN_MAX + sizeof("/t0123456789abcdef"))

/* The numbers are stored. The site is AUDIENCE_PUBLIC or AUDIENCE_USERS. */
enum audience_level {
    AUDIENCE_PUBLIC,
    AUDIENCE_UNLISTED,
    AUDIENCE_PASSWORD,
    AUDIENCE_USERS,
    AUDIENCE_INVITED,
    AUDIENCE_SUBSCRIBERS,
    AUDIENCE_LEVELS
};
extern const char *const audience_level_names[AUDIENCE_LEVELS];

static inline bool audience_is_protected(enum audience_level level)
{
    return level > AUDIENCE_UNLISTED;
}

/* What a video was before an AudienceKeep gave it its channel's audience. Stored. */
enum audience_kept { AUDIENCE_CHOSEN, AUDIENCE_WAS_PUBLIC, AUDIENCE_WAS_UNLISTED };

struct account_audience {
    char scope[AUDIENCE_SCOPE_SIZE]; /* names the channel, the period or the broadcast */
    enum audience_level level;
    uint32_t tier;
    /* An epoch is 1 + the offset of the record that began it; 0: there was none. */
    uint64_t password_epoch, address_epoch;
    uint8_t password[AUDIENCE_SALT_SIZE + AUDIENCE_HASH_SIZE];
    struct group_ids groups;
    enum audience_kept kept;
    /* Only of a channel. */
    bool has_broadcast_audiences;
    int64_t live_since_ms; /* start of the newest period; 0: there is none */
    int64_t chat_from_ms;  /* earlier events of the chat were for another audience */
};

/* The record that keeps an upload to the channel's team, or that removes this audience when the
 * upload has ended without a recording. Borrows `channel`. */
enum draft_change { DRAFT_BEGUN, DRAFT_DROPPED };
Weir__AudienceSet audience_of_draft(const char *channel, uint64_t broadcast,
                                    enum draft_change change);

/* True if it was chosen for one broadcast alone. */
bool audience_is_own(const struct account_audience *audience);
/* 0: it is that of no period. */
int64_t audience_period_start(const struct account_audience *audience);
void audience_period_scope(const char *channel, int64_t start_ms,
                           char ret_scope[AUDIENCE_SCOPE_SIZE]);

/* `channel` "": the site. Without a record it is public, so there is no WEIR_ENOTFOUND. */
int accounts_audience(struct views *views, const char *channel, struct account_audience *ret);

/* These two leave out the audience of the channel. `ran_ms` is any time at which it ran. */
int accounts_live_audience(struct views *views, const char *channel, struct account_audience *ret);
int accounts_broadcast_audience(struct views *views, const char *channel, uint64_t broadcast,
                                int64_t ran_ms, struct account_audience *ret);

/* The `last` of an AudienceKeep with this `after`. */
int accounts_audience_batch(struct views *views, const char *channel, const char *after,
                            char ret_last[AUDIENCE_SCOPE_SIZE]);

/* WEIR_ENOTFOUND: the user is not invited. */
int accounts_guest(struct views *views, const struct account_audience *audience, const char *user,
                   int64_t *ret_invited_ms);
int accounts_guests(struct views *views, const struct account_audience *audience,
                    accounts_name_cb cb, void *data);
/* Faster, but it includes names that have passed to another user since their invitation. */
int accounts_invited_names(struct views *views, const struct account_audience *audience,
                           accounts_name_cb cb, void *data);

#endif
