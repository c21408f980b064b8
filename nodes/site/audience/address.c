#include "nodes/site/audience/address.h"

#include <string.h>

#include "nodes/site/audience/right.h"
#include "views/accounts/draft.h"
#include "views/accounts/signings.h"
#include "views/recording/recording.h"

static bool either_covers(struct views *views, const struct signing *s,
                          const struct account_audience *audience)
{
    return accounts_signed_covers(views, &s->video, audience) ||
           accounts_signed_covers(views, &s->channel, audience);
}

/* For two states of the audience of one channel or recording. Not for the live audience, where
 * another password means another show. */
static bool continues(struct views *views, const struct account_audience *signed_for,
                      const struct account_audience *audience)
{
    return (signed_for->level == AUDIENCE_PASSWORD && audience->level == AUDIENCE_PASSWORD) ||
           accounts_signed_guests_remain(views, signed_for, audience);
}

static bool was_live_since(const struct proofs *p, int64_t since_ms)
{
    struct recording r;
    if (p->broadcast == NULL) {
        return false;
    }
    bool was_live = recording_open(p->node->views, p->channel, *p->broadcast, &r) == 0 &&
                    !r.deleted && !lifecycle_is_upload(&r.broadcast) &&
                    r.broadcast.started_ms >= since_ms;
    recording_close(&r);
    return was_live;
}

/* A change that reaches back moves the start of a period. */
static bool is_period_since(const struct proofs *p, const struct account_audience *audience,
                            int64_t since_ms)
{
    struct account_audience then;
    if (audience_period_start(audience) >= since_ms) {
        return true;
    }
    int rc = accounts_broadcast_audience(p->node->views, p->channel, WATCH_LIVE, since_ms, &then);
    return rc == 0 && strcmp(then.scope, audience->scope) == 0;
}

/* For a URL that names no broadcast. */
static bool covers_video(const struct proofs *p, const struct signing *s,
                         const struct account_audience *audience)
{
    struct views *views = p->node->views;
    if (audience->kept != AUDIENCE_CHOSEN && accounts_signed_covers(views, &s->channel, audience)) {
        return true; /* only the channel's audience has protected it */
    }
    if (audience_is_own(audience)) { /* it stays covered if it only got more guests */
        return p->ticket.signing != SIGNING_OF_UPGRADE && audience->level == s->video.level &&
               was_live_since(p, s->show_ms) && accounts_signed_covers(views, &s->video, audience);
    }
    if (!is_period_since(p, audience, s->period_ms)) {
        return was_live_since(p, s->show_ms) && either_covers(views, s, audience);
    }
    return either_covers(views, s, audience) ||
           accounts_signed_guests_remain(views, &s->video, audience) ||
           (audience->kept != AUDIENCE_CHOSEN && continues(views, &s->channel, audience));
}

/* For a URL that names a broadcast. `audience` may also be that of one of its origins. */
static bool covers_named(const struct proofs *p, const struct signing *s,
                         const struct account_audience *audience)
{
    struct views *views = p->node->views;
    struct account_audience named;
    if (either_covers(views, s, audience)) {
        return true;
    }
    return watch_broadcast_audience(views, p->channel, p->ticket.extra, &named) == 0 &&
           strcmp(named.scope, audience->scope) == 0 &&
           (continues(views, &s->video, audience) ||
            (audience->kept != AUDIENCE_CHOSEN && continues(views, &s->channel, audience)));
}

/* What the broadcast that an older URL names had when the upgrade was finalized. Periods before the
 * live one have no copies, so they count as they are now. */
static int find_audience_at_upgrade(const struct proofs *p, struct signing *s)
{
    struct views *views = p->node->views;
    struct account_audience present;
    struct recording r;
    const uint64_t id = p->ticket.extra;
    int rc = accounts_audience_at_upgrade(views, p->channel, id, &s->video);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = watch_broadcast_audience(views, p->channel, id, &present);
    if (rc != 0) {
        return rc;
    }
    bool is_listed = recording_open(views, p->channel, id, &r) == 0 && !r.deleted;
    const int64_t ran_ms = is_listed ? r.broadcast.started_ms : audience_period_start(&present);
    recording_close(&r);
    if (audience_is_own(&present) && !accounts_is_published(views, p->channel, id)) {
        s->video = present;
        return 0;
    }
    if (ran_ms >= s->period_ms) {
        return 0;
    }
    rc = accounts_broadcast_audience(views, p->channel, WATCH_LIVE, ran_ms, &present);
    /* Otherwise a later change has reached back over it. */
    if (rc == 0 && !is_period_since(p, &present, s->period_ms)) {
        s->video = present;
    }
    return rc;
}

/* Deleted accounts vanish from a copy. Without guests it would be the team's, and cover all. */
static void widen_if_emptied(struct views *views, struct account_audience *copy)
{
    if (accounts_is_for_team(views, copy)) {
        copy->level = AUDIENCE_USERS;
    }
}

bool address_covers(const struct proofs *proofs, const struct account_audience *audience)
{
    const struct watch_ticket *ticket = &proofs->ticket;
    struct views *views = proofs->node->views;
    struct signing s;
    if (!audience_is_protected(audience->level) ||
        (ticket->tier == WATCH_ADDRESS_NOT_FOR_TEAM && accounts_is_for_team(views, audience)) ||
        accounts_signing(views, proofs->channel, ticket->signing, &s) != 0) {
        return false;
    }
    if (ticket->tier == WATCH_ADDRESS_NOT_FOR_TEAM && ticket->signing != SIGNING_OF_UPGRADE) {
        widen_if_emptied(views, &s.channel);
        widen_if_emptied(views, &s.video);
    }
    /* A private site has no wider audience than its users. */
    if (audience->level == AUDIENCE_USERS && watch_is_protected(views, "") &&
        (ticket->signing == SIGNING_OF_UPGRADE || audience_is_protected(s.channel.level))) {
        s.channel.level = AUDIENCE_USERS;
    }
    if (strcmp(audience->scope, proofs->channel) == 0) {
        return either_covers(views, &s, audience) || continues(views, &s.channel, audience);
    }
    if (ticket->extra == WATCH_LIVE) {
        return covers_video(proofs, &s, audience);
    }
    if (ticket->signing == SIGNING_OF_UPGRADE && find_audience_at_upgrade(proofs, &s) != 0) {
        return false;
    }
    return covers_named(proofs, &s, audience);
}
