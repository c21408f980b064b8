#include "nodes/site/audience/right.h"

#include <assert.h>
#include <string.h>

#include "nodes/site/audience/origins.h"
#include "nodes/site/audience/proofs.h"
#include "nodes/site/audience/standing.h"
#include "views/accounts/draft.h"
#include "views/ledger/ledger.h"
#include "views/recording/recording.h"
#include "views/stop/withheld.h"

static_assert(AUDIENCE_TIER_MAX == LEDGER_TIER_MAX, "an audience can name each tier");

int watch_audience(struct views *views, const char *channel, struct account_audience *ret)
{
    struct account_audience site;
    int rc = accounts_audience(views, channel, ret);
    if (views_withhold(views, channel) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    if (rc != 0 || audience_is_protected(ret->level) || channel[0] == '\0') {
        return rc;
    }
    rc = accounts_audience(views, "", &site);
    if (rc == 0 && audience_is_protected(site.level)) {
        ret->level = site.level;
    }
    return rc;
}

/* --- Broadcasts --- */

/* A time at which the broadcast ran. Of a deleted one, only the segments of its clips tell. */
static int find_time_of(struct views *views, const char *channel, uint64_t broadcast,
                        int64_t *ret_ms)
{
    struct recording r;
    struct recording_row first = {0};
    int rc = recording_open(views, channel, broadcast, &r);
    if (rc == 0 && r.deleted && r.n_clips == 0) {
        rc = WEIR_ENOTFOUND;
    } else if (rc == 0 && r.deleted) {
        rc = recording_seek_in(&r, 0, 0, &first) == 0 ? 0 : WEIR_EUNAVAILABLE;
    }
    /* The next broadcast may have begun in the millisecond of that segment's last part. */
    *ret_ms = r.deleted ? first.append_ms - 1 : r.broadcast.started_ms;
    recording_close(&r);
    return rc;
}

int watch_broadcast_audience(struct views *views, const char *channel, uint64_t broadcast,
                             struct account_audience *ret)
{
    int64_t ran_ms = 0;
    int rc = accounts_audience(views, channel, ret);
    if (rc != 0) {
        return rc;
    }
    if (!ret->has_broadcast_audiences) {
        *ret = (struct account_audience){.level = AUDIENCE_PUBLIC, .tier = 1};
        return 0;
    }
    rc =
        broadcast == WATCH_LIVE ? WEIR_ENOTFOUND : find_time_of(views, channel, broadcast, &ran_ms);
    if (rc == WEIR_ENOTFOUND) { /* it may have begun a moment ago */
        return accounts_live_audience(views, channel, ret);
    }
    return rc == 0 ? accounts_broadcast_audience(views, channel, broadcast, ran_ms, ret) : rc;
}

int watch_needed_audience(struct views *views, const char *channel, uint64_t broadcast,
                          struct account_audience *ret)
{
    int rc = watch_broadcast_audience(views, channel, broadcast, ret);
    return rc == 0 ? origins_narrow(views, channel, broadcast, ret) : rc;
}

const struct view_stop *watch_stopped_fold(struct views *views, const char *channel,
                                           const uint64_t *broadcast)
{
    const struct view_stop *stop = views_stop_of_key(views, VIEW_ACCOUNTS, channel);
    if (stop == NULL) {
        return views_withhold(views, channel);
    }
    bool needs_right = broadcast != NULL ? watch_broadcast_is_protected(views, channel, *broadcast)
                                         : watch_is_protected(views, channel);
    return needs_right ? stop : NULL;
}

bool watch_may_lack_right(const struct views *views, const char *channel,
                          const struct account_audience *audience)
{
    for (uint32_t i = 0; i < views_partitions(views, VIEW_ACCOUNTS); i++) {
        if (views_partition_is_hidden(views, VIEW_ACCOUNTS, i)) { /* it may have the visitor */
            return true;
        }
    }
    return audience->level == AUDIENCE_SUBSCRIBERS && views_hold_key(views, VIEW_LEDGER, channel) &&
           !views_caught_up(views, VIEW_LEDGER, channel);
}

bool watch_may_lack_live_right(struct views *views, const char *channel)
{
    struct account_audience own = {0};
    struct account_audience live = {0};
    (void)accounts_audience(views, channel, &own);
    (void)accounts_live_audience(views, channel, &live);
    return watch_may_lack_right(views, channel, &own) ||
           watch_may_lack_right(views, channel, &live);
}

/* --- Subscriptions --- */

/* The end of the user's time at this tier or a higher one; 0: there is none. */
static int64_t paid_until_ms(const struct node *node, const char *channel, const char *user,
                             uint32_t tier)
{
    struct ledger_sub sub;
    int64_t until_ms[LEDGER_TIER_MAX], latest_ms = 0;
    if (ledger_sub_of(node->views, channel, user, &sub) != 0 ||
        ledger_sub_tiers(node->views, &sub, env_wall_ms(node->env), until_ms) != 0) {
        return 0;
    }
    for (uint32_t i = tier - 1; i < LEDGER_TIER_MAX; i++) {
        if (until_ms[i] > latest_ms) {
            latest_ms = until_ms[i];
        }
    }
    return latest_ms;
}

void watch_note_subscription(const struct node *node, const char *channel,
                             struct watch_ticket *ticket)
{
    struct account_audience needed[2];
    if (accounts_audience(node->views, channel, &needed[0]) != 0 ||
        accounts_live_audience(node->views, channel, &needed[1]) != 0) {
        return;
    }
    for (size_t i = 0; i < sizeof(needed) / sizeof(needed[0]); i++) {
        if (needed[i].level != AUDIENCE_SUBSCRIBERS || needed[i].tier <= ticket->tier) {
            continue;
        }
        int64_t until_ms = paid_until_ms(node, channel, ticket->user, needed[i].tier);
        if (until_ms > env_wall_ms(node->env)) {
            ticket->tier = (uint8_t)needed[i].tier;
            ticket->paid_until_ms = until_ms;
        }
    }
}

/* --- Facts --- */

/* Who asks about which channel. */
struct claim {
    struct views *views;
    const char *channel;
    const struct node *node;     /* may be NULL without a user */
    const char *user;            /* "": nobody */
    const struct proofs *proofs; /* may be NULL */
    bool is_buyer; /* instead of `user`: one who has only a log-in and `bought_tier` */
    uint32_t bought_tier;
};

static struct claim claim_of_anybody(struct views *views, const char *channel)
{
    return (struct claim){.views = views, .channel = channel, .user = ""};
}

/* Relays rely on it to learn when a right expires, so a decision reads no other clock. */
static int64_t time_of(const struct claim *c)
{
    return c->proofs != NULL ? c->proofs->now_ms : env_wall_ms(c->node->env);
}

/* The functions below return false if a fact can't be read. */
static bool gather_audience(const struct claim *c, const struct account_audience *audience,
                            struct access_audience *ret)
{
    int64_t invited_ms = 0;
    *ret = (struct access_audience){.level = audience->level};
    if (c->user[0] != '\0' && audience->level != AUDIENCE_PUBLIC) {
        ret->is_guest = accounts_guest(c->views, audience, c->user, &invited_ms) == 0 ||
                        accounts_in_groups(c->views, c->channel, &audience->groups, c->user);
        ret->has_paid = audience->level == AUDIENCE_SUBSCRIBERS &&
                        paid_until_ms(c->node, c->channel, c->user, audience->tier) > time_of(c);
    }
    if (c->is_buyer) {
        ret->has_paid = audience->tier <= c->bought_tier;
    }
    if (c->proofs != NULL) {
        proofs_apply(c->proofs, audience, ret);
    }
    return !audience_is_protected(audience->level) ||
           views_stop_of_key(c->views, VIEW_ACCOUNTS, c->channel) == NULL;
}

static bool gather_channel(const struct claim *c, struct access_facts *facts)
{
    struct account_audience audience;
    /* A private site guards its lists as a whole. */
    int rc = facts->purpose == ACCESS_LIST_ON_SITE
                 ? accounts_audience(c->views, c->channel, &audience)
                 : watch_audience(c->views, c->channel, &audience);
    return rc == 0 && gather_audience(c, &audience, &facts->channel);
}

/* What is open to anybody costs no reads about the user. */
static bool decide(const struct claim *c, struct access_facts *facts)
{
    if (c->is_buyer) {
        facts->user = (struct user_standing){.is_logged_in = true, .state = ACCOUNT_ACTIVE};
    }
    if (c->user[0] != '\0' && !access_is_allowed(facts)) {
        (void)standing_of_user(c->views, c->channel, c->user, time_of(c), &facts->user);
    }
    return access_is_allowed(facts);
}

struct origin_search {
    const struct claim *claim;
    struct access_facts *facts;
};

static int take_if_refusing(void *data, const struct account_audience *audience)
{
    const struct origin_search *s = data;
    struct access_facts alone = {.purpose = s->facts->purpose, .origin.is_draft = audience == NULL};
    if (audience != NULL && !gather_audience(s->claim, audience, &alone.origin.audience)) {
        return WEIR_EUNAVAILABLE;
    }
    if (decide(s->claim, &alone)) {
        return 0;
    }
    s->facts->origin = alone.origin;
    return 1;
}

/* A copy can have many origins. One that refuses the visitor stands for all. */
static bool gather_origin(const struct claim *c, uint64_t broadcast,
                          const struct account_audience *own, struct access_facts *facts)
{
    struct origin_search s = {c, facts};
    return origin_audiences(c->views, c->channel, broadcast, own, take_if_refusing, &s) >= 0;
}

static bool gather_video(const struct claim *c, uint64_t broadcast, struct access_facts *facts)
{
    struct account_audience audience;
    if (watch_broadcast_audience(c->views, c->channel, broadcast, &audience) != 0) {
        return false;
    }
    facts->video.is_draft = accounts_is_draft(c->views, c->channel, broadcast, &audience);
    return gather_origin(c, broadcast, &audience, facts) &&
           gather_audience(c, &audience, &facts->video.audience);
}

/* `broadcast` NULL: only the channel's audience counts. */
static bool allows(const struct claim *c, enum access_purpose purpose, const uint64_t *broadcast)
{
    struct access_facts facts = {.purpose = purpose};
    if (broadcast != NULL) {
        facts.channel_state = accounts_channel_state_of(c->views, c->channel);
    }
    return gather_channel(c, &facts) &&
           (broadcast == NULL || gather_video(c, *broadcast, &facts)) && decide(c, &facts);
}

/* For a visitor who has been admitted to the channel. */
static bool allows_video(const struct claim *c, enum access_purpose purpose, uint64_t broadcast)
{
    struct access_facts facts = {.purpose = purpose};
    return gather_video(c, broadcast, &facts) && decide(c, &facts);
}

/* --- Watching --- */

bool watch_serves(enum account_state channel_state, bool is_staff)
{
    return access_is_allowed(&(struct access_facts){
        .user = {.is_logged_in = is_staff, .given_role = ACCOUNT_STAFF},
        .channel_state = channel_state,
    });
}

bool watch_is_closed(struct views *views, const char *channel)
{
    return !watch_serves(accounts_channel_state_of(views, channel), true);
}

bool watch_is_protected(struct views *views, const char *channel)
{
    const struct claim c = claim_of_anybody(views, channel);
    struct access_facts facts = {.purpose = ACCESS_WATCH};
    return !gather_channel(&c, &facts) || !access_is_allowed(&facts);
}

bool watch_broadcast_is_protected(struct views *views, const char *channel, uint64_t broadcast)
{
    const struct claim c = claim_of_anybody(views, channel);
    return watch_is_protected(views, channel) || !allows_video(&c, ACCESS_WATCH, broadcast);
}

static bool admits(const struct node *node, const char *channel, const uint64_t *broadcast,
                   const char *user, const char *ticket, int64_t now_ms)
{
    struct proofs proofs;
    struct claim c = {.views = node->views, .channel = channel, .node = node, .user = ""};
    if (proofs_read(node, channel, broadcast, ticket, now_ms, &proofs)) {
        c.proofs = &proofs;
        c.user = proofs_user(&proofs);
    }
    if (c.user[0] != '\0' && allows(&c, ACCESS_WATCH, broadcast)) {
        return true;
    }
    c.user = user;
    return allows(&c, ACCESS_WATCH, broadcast);
}

bool watch_admits(const struct node *node, const char *channel, const char *user,
                  const char *ticket)
{
    return admits(node, channel, NULL, user, ticket, env_wall_ms(node->env));
}

bool watch_admits_at(const struct node *node, const char *channel, const uint64_t *broadcast,
                     const char *ticket, int64_t wall_ms)
{
    return admits(node, channel, broadcast, "", ticket, wall_ms);
}

static struct proofs proofs_of_password(const struct node *node, const char *channel,
                                        uint64_t epoch)
{
    return (struct proofs){.node = node,
                           .channel = channel,
                           .now_ms = env_wall_ms(node->env),
                           .ticket = {.kind = WATCH_TICKET_PASSWORD, .proof = epoch}};
}

bool watch_admits_password(const struct node *node, const char *channel, const char *user,
                           uint64_t password_epoch)
{
    const struct proofs proofs = proofs_of_password(node, channel, password_epoch);
    const struct claim c = {
        .views = node->views, .channel = channel, .node = node, .user = user, .proofs = &proofs};
    return allows(&c, ACCESS_WATCH, NULL);
}

uint64_t watch_sole_broadcast(const struct node *node, const char *channel, const char *user,
                              const char *ticket)
{
    const int64_t now_ms = env_wall_ms(node->env);
    struct watch_ticket link;
    struct proofs proofs;
    if (ticket == NULL || !watch_ticket_read(node->config, channel, ticket, now_ms, &link) ||
        link.kind != WATCH_TICKET_ADDRESS || link.extra == WATCH_LIVE) {
        return 0;
    }
    if (!proofs_read(node, channel, &link.extra, ticket, now_ms, &proofs) ||
        admits(node, channel, NULL, user, NULL, now_ms)) {
        return 0;
    }
    const struct claim c = {
        .views = node->views, .channel = channel, .node = node, .user = "", .proofs = &proofs};
    return allows(&c, ACCESS_WATCH, NULL) ? link.extra : 0;
}

bool watch_admits_broadcast(const struct node *node, const char *channel, uint64_t broadcast,
                            const char *user, const char *ticket)
{
    struct account_audience audience;
    if (broadcast != WATCH_LIVE && !node_serves_channel(node, channel) &&
        (accounts_audience(node->views, channel, &audience) != 0 ||
         audience.has_broadcast_audiences)) {
        return false;
    }
    return admits(node, channel, &broadcast, user, ticket, env_wall_ms(node->env));
}

static bool allows_period(const struct claim *c, enum access_purpose purpose,
                          const struct account_audience *period)
{
    struct access_facts facts = {.purpose = purpose};
    return gather_audience(c, period, &facts.video.audience) && decide(c, &facts);
}

bool watch_admits_to_period(const struct node *node, const char *channel,
                            const struct account_audience *period, enum access_purpose purpose,
                            const struct watch_visitor *visitor)
{
    const uint64_t live = WATCH_LIVE;
    struct proofs proofs = proofs_of_password(node, channel, visitor->password_epoch);
    struct claim c = {.views = node->views, .channel = channel, .node = node, .user = ""};
    if (visitor->password_epoch != 0 ||
        proofs_read(node, channel, &live, visitor->ticket, proofs.now_ms, &proofs)) {
        c.proofs = &proofs;
        c.user = proofs_user(&proofs);
    }
    if (c.user[0] != '\0' && allows_period(&c, purpose, period)) {
        return true;
    }
    c.user = visitor->user;
    return allows_period(&c, purpose, period);
}

/* --- Buying --- */

int watch_video_tier(struct views *views, const char *channel, uint64_t broadcast, bool is_for_list)
{
    struct claim c = claim_of_anybody(views, channel);
    c.is_buyer = true;
    for (; c.bought_tier <= AUDIENCE_TIER_MAX; c.bought_tier++) {
        if (allows_video(&c, is_for_list ? ACCESS_LIST_IN_CHANNEL : ACCESS_WATCH, broadcast)) {
            return (int)c.bought_tier;
        }
    }
    return WATCH_NOT_FOR_SALE;
}

int watch_channel_tier(struct views *views, const char *channel)
{
    struct account_audience audience;
    if (watch_audience(views, channel, &audience) != 0 || audience.level != AUDIENCE_SUBSCRIBERS) {
        return 0;
    }
    return (int)audience.tier;
}

/* --- Lists --- */

bool watch_broadcast_is_open(struct views *views, const char *channel, uint64_t broadcast)
{
    const struct claim c = claim_of_anybody(views, channel);
    return allows_video(&c, ACCESS_LIST_IN_CHANNEL, broadcast) &&
           (broadcast == WATCH_LIVE || !watch_is_closed(views, channel));
}

bool watch_lists_broadcast(const struct node *node, const char *channel, uint64_t broadcast,
                           const char *user)
{
    const struct claim c = {.views = node->views, .channel = channel, .node = node, .user = user};
    return allows_video(&c, ACCESS_LIST_IN_CHANNEL, broadcast);
}

bool watch_lists_live(const struct node *node, const char *channel, const char *user)
{
    const struct claim c = {.views = node->views, .channel = channel, .node = node, .user = user};
    return allows(&c, ACCESS_LIST_IN_CHANNEL, &(uint64_t){WATCH_LIVE});
}

bool watch_lists_channel(const struct node *node, const char *channel, const char *user)
{
    const struct claim c = {.views = node->views, .channel = channel, .node = node, .user = user};
    struct access_facts facts = {.purpose = ACCESS_LIST_ON_SITE,
                                 .channel_state = accounts_channel_state_of(node->views, channel)};
    return gather_channel(&c, &facts) && decide(&c, &facts);
}

bool watch_is_member(const struct node *node, const char *channel, const char *user)
{
    const struct claim c = {.views = node->views, .channel = channel, .node = node, .user = user};
    struct access_facts facts = {.purpose = ACCESS_LIST_IN_CHANNEL};
    enum account_role role = ACCOUNT_NONE;
    if (accounts_channel_role(node->views, channel, user, &role) != 0 ||
        !gather_channel(&c, &facts) || !gather_video(&c, WATCH_LIVE, &facts)) {
        return false;
    }
    return role != ACCOUNT_NONE || facts.channel.is_guest || facts.video.audience.is_guest ||
           paid_until_ms(node, channel, user, 1) > time_of(&c);
}

/* --- The lists of the site --- */

bool watch_channel_is_public(struct views *views, const char *channel)
{
    const struct claim c = claim_of_anybody(views, channel);
    return allows(&c, ACCESS_LIST_ON_SITE, NULL);
}

bool watch_broadcast_is_public(struct views *views, const char *channel, uint64_t broadcast,
                               int64_t ran_ms)
{
    const struct claim c = claim_of_anybody(views, channel);
    struct access_facts facts = {.purpose = ACCESS_LIST_ON_SITE};
    struct account_audience audience;
    return gather_channel(&c, &facts) &&
           accounts_broadcast_audience(views, channel, broadcast, ran_ms, &audience) == 0 &&
           gather_origin(&c, broadcast, &audience, &facts) &&
           gather_audience(&c, &audience, &facts.video.audience) && access_is_allowed(&facts);
}

bool watch_site_lists_channel(struct views *views, const char *channel)
{
    const struct claim c = claim_of_anybody(views, channel);
    struct access_facts facts = {.purpose = ACCESS_LIST_ON_SITE,
                                 .channel_state = accounts_channel_state_of(views, channel)};
    return gather_channel(&c, &facts) && access_is_allowed(&facts);
}

bool watch_site_lists_live(struct views *views, const char *channel)
{
    const struct claim c = claim_of_anybody(views, channel);
    return allows(&c, ACCESS_LIST_ON_SITE, &(uint64_t){WATCH_LIVE});
}
