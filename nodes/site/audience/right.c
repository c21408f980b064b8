#include "nodes/site/audience/right.h"

#include <assert.h>
#include <string.h>

#include "views/accounts/standing.h"
#include "views/ledger/ledger.h"
#include "views/recording/recording.h"
#include "views/stop/withheld.h"

static_assert(AUDIENCE_TIER_MAX == LEDGER_TIER_MAX, "an audience can name each tier");

/* What a visitor asks for, and with which proofs. */
struct claim {
    const char *channel;
    uint64_t broadcast;
    const char *user, *ticket;
};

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

bool watch_is_protected(struct views *views, const char *channel)
{
    struct account_audience audience;
    return watch_audience(views, channel, &audience) != 0 || audience_is_protected(audience.level);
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
    *ret_ms = r.deleted ? first.append_ms : r.broadcast.started_ms;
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

bool watch_broadcast_is_open(struct views *views, const char *channel, uint64_t broadcast)
{
    struct account_audience audience;
    return watch_broadcast_audience(views, channel, broadcast, &audience) == 0 &&
           audience.level == AUDIENCE_PUBLIC;
}

bool watch_broadcast_is_protected(struct views *views, const char *channel, uint64_t broadcast)
{
    struct account_audience audience;
    return watch_is_protected(views, channel) ||
           watch_broadcast_audience(views, channel, broadcast, &audience) != 0 ||
           audience_is_protected(audience.level);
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

/* --- Users --- */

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

static bool admits_user(const struct node *node, const char *channel,
                        const struct account_audience *audience, const char *user)
{
    enum account_role role = ACCOUNT_NONE;
    int64_t invited_ms = 0;
    if (audience->level == AUDIENCE_USERS) {
        return true;
    }
    if (accounts_role(node->views, channel, user, &role) == 0 && role != ACCOUNT_NONE) {
        return true;
    }
    if (accounts_guest(node->views, audience, user, &invited_ms) == 0) {
        return true;
    }
    return audience->level == AUDIENCE_SUBSCRIBERS &&
           paid_until_ms(node, channel, user, audience->tier) > env_wall_ms(node->env);
}

bool watch_lists_broadcast(const struct node *node, const char *channel, uint64_t broadcast,
                           const char *user)
{
    struct account_audience audience;
    return watch_broadcast_audience(node->views, channel, broadcast, &audience) == 0 &&
           (audience.level == AUDIENCE_PUBLIC ||
            (user[0] != '\0' && admits_user(node, channel, &audience, user)));
}

/* --- Tickets --- */

struct login_search {
    uint64_t proof;
    int64_t now_ms;
};

static int match_login(void *data, const struct account_token *token)
{
    const struct login_search *search = data;
    return load_be64(token->hash) == search->proof && !account_token_expired(token, search->now_ms);
}

static bool is_logged_in(const struct node *node, const struct watch_ticket *ticket)
{
    struct login_search search = {watch_ticket_login(ticket), env_wall_ms(node->env)};
    return views_stop_of_key(node->views, VIEW_ACCOUNTS, ticket->user) == NULL &&
           accounts_tokens(node->views, ticket->user, match_login, &search) > 0 &&
           accounts_user_state(node->views, ticket->user) == ACCOUNT_ACTIVE;
}

static bool admits_login(const struct node *node, const char *channel,
                         const struct account_audience *audience, const struct watch_ticket *ticket)
{
    if (admits_user(node, channel, audience, ticket->user)) {
        return true;
    }
    return audience->level == AUDIENCE_SUBSCRIBERS && !node_serves_channel(node, channel) &&
           ticket->tier >= audience->tier && ticket->paid_until_ms > env_wall_ms(node->env);
}

/* An address admits to its channel, and to one broadcast or to those of the live audience. */
static bool admits_address(struct views *views, const struct claim *claim,
                           const struct account_audience *audience,
                           const struct watch_ticket *ticket)
{
    struct account_audience other;
    if (accounts_audience(views, claim->channel, &other) != 0 ||
        ticket->proof != other.address_epoch) {
        return false;
    }
    if (strcmp(audience->scope, other.scope) == 0) {
        return true;
    }
    if (ticket->extra != WATCH_LIVE) {
        return ticket->extra == claim->broadcast;
    }
    return accounts_live_audience(views, claim->channel, &other) == 0 &&
           strcmp(audience->scope, other.scope) == 0;
}

static bool is_password(const struct account_audience *audience, uint64_t epoch)
{
    return audience->level == AUDIENCE_PASSWORD && epoch == audience->password_epoch;
}

static bool admits_ticket(const struct node *node, const struct claim *claim,
                          const struct account_audience *audience)
{
    struct watch_ticket ticket;
    if (!watch_ticket_read(node->config, claim->channel, claim->ticket, env_wall_ms(node->env),
                           &ticket)) {
        return false;
    }
    bool needs_login = ticket.kind == WATCH_TICKET_LOGIN || ticket.user[0] != '\0';
    if (needs_login && !is_logged_in(node, &ticket)) {
        return false;
    }
    switch (ticket.kind) {
    case WATCH_TICKET_LOGIN:
        return is_password(audience, ticket.extra) ||
               admits_login(node, claim->channel, audience, &ticket);
    case WATCH_TICKET_PASSWORD:
        return is_password(audience, ticket.proof) || is_password(audience, ticket.extra);
    case WATCH_TICKET_ADDRESS:
        return admits_address(node->views, claim, audience, &ticket);
    }
    return false;
}

/* --- The check --- */

static bool admits(const struct node *node, const struct claim *claim,
                   const struct account_audience *audience)
{
    if (!audience_is_protected(audience->level)) {
        return true;
    }
    if (views_stop_of_key(node->views, VIEW_ACCOUNTS, claim->channel) != NULL) {
        return false;
    }
    return (claim->user[0] != '\0' && admits_user(node, claim->channel, audience, claim->user)) ||
           (claim->ticket != NULL && admits_ticket(node, claim, audience));
}

bool watch_admits(const struct node *node, const char *channel, const char *user,
                  const char *ticket)
{
    const struct claim claim = {channel, WATCH_LIVE, user, ticket};
    struct account_audience audience;
    return watch_audience(node->views, channel, &audience) == 0 && admits(node, &claim, &audience);
}

static bool is_address_of_other(const struct node *node, const char *channel, uint64_t broadcast,
                                const char *text)
{
    struct watch_ticket ticket;
    return text != NULL &&
           watch_ticket_read(node->config, channel, text, env_wall_ms(node->env), &ticket) &&
           ticket.kind == WATCH_TICKET_ADDRESS && ticket.extra != WATCH_LIVE &&
           ticket.extra != broadcast;
}

bool watch_admits_broadcast(const struct node *node, const char *channel, uint64_t broadcast,
                            const char *user, const char *ticket)
{
    if (is_address_of_other(node, channel, broadcast, ticket)) {
        ticket = NULL;
    }
    const struct claim claim = {channel, broadcast, user, ticket};
    struct account_audience audience;
    if (!watch_admits(node, channel, user, ticket)) {
        return false;
    }
    if (broadcast != WATCH_LIVE && !node_serves_channel(node, channel)) {
        return accounts_audience(node->views, channel, &audience) == 0 &&
               !audience.has_broadcast_audiences;
    }
    return watch_broadcast_audience(node->views, channel, broadcast, &audience) == 0 &&
           admits(node, &claim, &audience);
}

bool watch_lists_live(const struct node *node, const char *channel, const char *user)
{
    return watch_admits(node, channel, user, NULL) &&
           watch_lists_broadcast(node, channel, WATCH_LIVE, user);
}
