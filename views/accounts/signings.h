/* What signed URLs and the URL of the alerts depend on. Errors are as in accounts.h.
 *
 * Audiences change in place, so a signing keeps copies of the two for which its URLs were made.
 * URLs that are made for the same audiences share one signing. */
#ifndef VIEWS_ACCOUNTS_SIGNINGS_H
#define VIEWS_ACCOUNTS_SIGNINGS_H

#include "views/accounts/audience.h"

#define SIGNING_RULES VIEW_RULES_15
/* Of all URLs from before that level. It has the audiences as they were when the level began. */
#define SIGNING_OF_UPGRADE 0

struct signing {
    struct account_audience channel, video;
    /* URLs for live video reach back to the start of this period, and to that of this show. */
    int64_t period_ms, show_ms;
};

struct stored_key;
/* True for a guest in the copy of an audience. That entry invites nobody. */
bool signing_has_guest_entry(const struct stored_key *kv);

/* An unknown signing has public audiences, so it covers nothing. */
int accounts_signing(struct views *views, const char *channel, uint64_t id, struct signing *ret);
/* A broadcast's own audience before its first change at SIGNING_RULES. WEIR_ENOTFOUND: it had that
 * of its period, or is unchanged. */
int accounts_audience_at_upgrade(struct views *views, const char *channel, uint64_t broadcast,
                                 struct account_audience *ret);
/* The signing that this record would give. WEIR_ENOTFOUND: it must be written; its detail is the
 * id. */
int accounts_find_signing(struct views *views, const Weir__AddressSign *m, uint64_t *ret_id);
/* True if `audience` is no narrower than one of a signing. False also after an error. */
bool accounts_signed_covers(struct views *views, const struct account_audience *signed_for,
                            const struct account_audience *audience);
/* True if `audience` has all groups of a signing's `invited` audience, and at least half of its
 * entries. So a class can lose pupils, but a lesson for one of them is another audience. */
bool accounts_signed_guests_remain(struct views *views, const struct account_audience *signed_for,
                                   const struct account_audience *audience);

/* WEIR_ENOTFOUND: the channel's present owner has no URL for its alerts. */
int accounts_alerts_epoch(struct views *views, const char *channel, int64_t *ret_epoch);

#endif
