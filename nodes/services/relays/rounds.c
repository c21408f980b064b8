/* Confirms this node (nodes/upstream/confirmation.h). A round asks the leader of each partition
 * that can have a purge for its end, and waits until this node has folded up to there. Leaders
 * answer only with a quorum. Rounds run only while relays ask, while requests are forwarded, or
 * while protected video is watched.
 *
 * A round needs `accounts`. It waits LATE_US for the other scopes, and not at all for one that was
 * late the last time. Such a scope keeps its older confirmation.
 *
 * A ban in `chat` and a refund in `ledger` end rights too. Their partitions are local scopes, which
 * a round includes only while one of their channels has protected viewers. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "clients/log/controller.h"
#include "net/http/relayed.h"
#include "nodes/homes/homes.h"
#include "nodes/services/relays/priv.h"
#include "views/accounts/accounts.h"
#include "views/accounts/audience.h"
#include "views/stop/stop.h"
#include "views/stop/withheld.h"

#define ROUND_GAP_US      50000 /* from one start to the next */
#define ROUND_TIMEOUT_MS  2000
#define LATE_US           400000 /* well below a relay's patience with a renewal */
#define REFRESH_US        1000000
#define RIGHTS_AGE_US     (RIGHTS_LEASE_MS * 1000LL)
#define RIGHTS_REFRESH_US 500000 /* leaves most of that age for an election */
/* Outlasts an election, because some players give up at their first 503. */
#define RIGHTS_WAIT_US 6000000
#define REACHED_NS     1750000000 /* shorter than a round, so that a split is not missed */
#define BLOCKED_NS     1500000000 /* two pings */
#define ELECTION_US    1500000
#define EVIDENCE_US    5000000  /* lasts for two rounds that time out */
#define WANTED_US      10000000 /* longer than a player's pause between two segments */

enum {
    SCOPE_CHAT = SCOPE_ALL + 1, /* plus the partition */
    SCOPE_LEDGER = SCOPE_CHAT + CONFIG_PARTITIONS_MAX,
    SCOPES_WITH_LOCAL = SCOPE_LEDGER + CONFIG_PARTITIONS_MAX,
};

struct scope_state {
    struct rounds *rounds;
    int64_t wanted_until_us; /* of a local scope */
    int64_t asked_us, confirmed_us;
    int64_t waiting_since_us; /* of protected video; earlier than the confirmation: none waits */
    unsigned n_open;
    bool has_failed, is_late;
    bool is_at_fault; /* in this round: it has failed, although there may be a quorum */
    int64_t outage_from_us, outage_until_us; /* the last rounds without a quorum */
};

enum round_state { ROUND_NONE, ROUND_DUE, ROUND_RUNNING };

/* Its requests can't be cancelled, so it can outlive its owner. */
struct rounds {
    struct node_relays *relays; /* NULL: they have stopped */
    enum round_state state;
    struct env_timer timer; /* of the state */
    int64_t began_us;
    int64_t outage_us, fault_us; /* when a scope last failed without a quorum, and otherwise */
    unsigned n_open, n_awaited;  /* requests; those of scopes that are not late */
    uint32_t n_partitions;       /* of `lifecycle` */
    struct scope_state scopes[SCOPES_WITH_LOCAL];
};

struct barrier {
    struct view_catch_up request;
    struct rounds *rounds;
    struct scope_state *scope;
    enum view_topic topic;
    uint32_t partition;
};

/* --- A lost quorum --- */

/* Silent replicas may have a leader among them. */
static bool shows_no_quorum(const struct barrier *b)
{
    const struct node *node = b->rounds->relays->node;
    return !b->request.has_leader &&
           views_partition_caught_up(node->views, b->topic, b->partition) &&
           client_reaches_replicas(node->client, view_topic_names[b->topic], b->partition,
                                   REACHED_NS);
}

static void note_failure(struct rounds *all, struct scope_state *scope)
{
    const int64_t now_us = relays_now_us(all->relays);
    if (scope->is_at_fault) {
        all->fault_us = now_us;
        return;
    }
    if (scope->outage_from_us <= scope->confirmed_us ||
        now_us - scope->outage_until_us > CONFIRMATION_LAG_MAX_US) {
        scope->outage_from_us = scope->asked_us;
    }
    scope->outage_until_us = now_us;
    const int64_t length_us = now_us - scope->outage_from_us;
    if (length_us > ELECTION_US &&
        length_us < all->relays->node->config->media_no_quorum_ms * INT64_C(1000)) {
        all->outage_us = now_us;
    }
}

bool rounds_find_no_quorum(struct node_relays *r)
{
    const struct rounds *all = r->rounds;
    const int64_t since_us = relays_now_us(r) - EVIDENCE_US;
    if (all == NULL || all->outage_us < since_us || all->fault_us >= since_us) {
        return false;
    }
    rounds_request(r);
    return confirmation_of(&r->confirmation, SCOPE_ALL) < all->outage_us;
}

/* --- Rounds --- */

/* Also after a failure, because that starts the next round for those that wait. */
static void publish_if_complete(struct rounds *all)
{
    if (all->n_awaited > 0) {
        return;
    }
    if (all->state == ROUND_RUNNING) {
        all->state = ROUND_NONE;
        env_timer_stop(&all->timer);
    }
    const int64_t at_us = all->scopes[SCOPE_ACCOUNTS].confirmed_us;
    struct confirmation_lags lags = {.n_partitions = all->n_partitions};
    for (unsigned i = 0; i < SCOPE_LIFECYCLE + all->n_partitions; i++) {
        confirmation_lags_set(&lags, i, at_us - all->scopes[i].confirmed_us);
    }
    confirmation_advance_scopes(&all->relays->confirmation, at_us, &lags);
}

static void conclude(struct rounds *all, struct scope_state *scope)
{
    if (scope == &all->scopes[SCOPE_ACCOUNTS]) {
        scope->is_at_fault |= views_withhold_relays(all->relays->node->views);
    } else {
        scope->is_late = relays_now_us(all->relays) - scope->asked_us >= LATE_US;
    }
    if (!scope->has_failed && !scope->is_at_fault) {
        scope->confirmed_us = scope->asked_us;
    } else if (scope < &all->scopes[SCOPES]) { /* no lease depends on a local one */
        note_failure(all, scope);
    }
}

static void on_caught_up(struct view_catch_up *request, int status)
{
    struct barrier *barrier = request->data;
    struct rounds *all = barrier->rounds;
    struct scope_state *scope = barrier->scope;
    scope->is_at_fault |= status != 0 && all->relays != NULL && !shows_no_quorum(barrier);
    free(barrier);
    all->n_open--;
    if (all->relays == NULL) {
        if (all->n_open == 0) {
            free(all);
        }
        return;
    }
    all->n_awaited -= !scope->is_late;
    scope->has_failed |= status != 0;
    if (--scope->n_open == 0) {
        conclude(all, scope);
        publish_if_complete(all);
    }
}

/* A frozen disk can block the log's thread. On a site's only node, nothing is committed then, and
 * each acknowledged change has passed through these views. */
static bool is_frozen_alone(const struct node *node, enum view_topic topic, uint32_t partition)
{
    return weir_client_no_majority_ns(node->client) > BLOCKED_NS && node->config->n_nodes == 1 &&
           homes_fronts(node->homes) <= 1 && views_current(node->views) &&
           views_partition_caught_up(node->views, topic, partition) &&
           views_stop_of(node->views, topic, partition) == NULL;
}

static int ask_leader(struct rounds *all, struct scope_state *scope, enum view_topic topic,
                      uint32_t partition)
{
    struct views *views = all->relays->node->views;
    if (is_frozen_alone(all->relays->node, topic, partition)) {
        return 0;
    }
    struct barrier *b = malloc(sizeof(*b));
    if (b == NULL) {
        return WEIR_ENOMEM;
    }
    *b = (struct barrier){
        {.data = b, .patience_ms = ROUND_TIMEOUT_MS}, all, scope, topic, partition};
    int rc = topic == VIEW_ACCOUNTS
                 ? views_catch_up_screened(views, partition, &b->request, on_caught_up)
                 : views_catch_up_partition(views, topic, partition, &b->request, on_caught_up);
    if (rc != 0) {
        free(b);
        return rc;
    }
    scope->n_open++;
    all->n_open++;
    all->n_awaited += !scope->is_late;
    return 0;
}

static void ask_scope(struct rounds *all, struct scope_state *scope, enum view_topic topic,
                      uint32_t first, uint32_t end)
{
    if (scope->n_open > 0) {
        return; /* a leader that is late gets no further requests */
    }
    scope->asked_us = all->began_us;
    scope->has_failed = scope->is_at_fault = false;
    for (uint32_t p = first; p < end; p++) {
        if (node_serves(all->relays->node, topic, p)) {
            scope->is_at_fault |= ask_leader(all, scope, topic, p) != 0;
        }
    }
    if (scope->n_open == 0) {
        conclude(all, scope);
    }
}

static void ask_wanted(struct rounds *all, enum view_topic topic, unsigned first_scope)
{
    const uint32_t n = views_partitions(all->relays->node->views, topic);
    for (uint32_t p = 0; p < n; p++) {
        struct scope_state *scope = &all->scopes[first_scope + p];
        if (all->began_us < scope->wanted_until_us &&
            all->began_us - scope->confirmed_us > RIGHTS_REFRESH_US / 2) {
            ask_scope(all, scope, topic, p, p + 1);
        }
    }
}

static void on_late(struct env_timer *timer)
{
    struct rounds *all = timer->data;
    for (unsigned i = SCOPE_PRIVATE; i < SCOPES_WITH_LOCAL; i++) {
        all->scopes[i].is_late |= all->scopes[i].n_open > 0;
    }
    all->n_awaited = all->scopes[SCOPE_ACCOUNTS].n_open;
    publish_if_complete(all);
}

static void round_begin(struct env_timer *timer)
{
    struct rounds *all = timer->data;
    const struct views *views = all->relays->node->views;
    const uint32_t n_accounts = views_partitions(views, VIEW_ACCOUNTS);
    assert(all->state == ROUND_DUE && all->n_awaited == 0);
    all->state = ROUND_RUNNING;
    all->began_us = relays_now_us(all->relays);
    all->n_partitions = views_partitions(views, VIEW_LIFECYCLE);
    env_timer_start(timer, LATE_US, on_late);
    /* `private` may be absent: it is added after an upgrade. */
    if (n_accounts > 0 && all->n_partitions > 0) {
        ask_scope(all, &all->scopes[SCOPE_ACCOUNTS], VIEW_ACCOUNTS, 0, n_accounts);
        ask_scope(all, &all->scopes[SCOPE_PRIVATE], VIEW_PRIVATE, 0,
                  views_partitions(views, VIEW_PRIVATE));
        for (uint32_t p = 0; p < all->n_partitions; p++) {
            ask_scope(all, &all->scopes[SCOPE_LIFECYCLE + p], VIEW_LIFECYCLE, p, p + 1);
        }
        ask_wanted(all, VIEW_CHAT, SCOPE_CHAT);
        ask_wanted(all, VIEW_LEDGER, SCOPE_LEDGER);
    }
    publish_if_complete(all);
}

void rounds_request(void *relays)
{
    const struct node_relays *r = relays;
    struct rounds *all = r->rounds;
    if (all != NULL && all->state == ROUND_NONE) {
        int64_t wait_us = all->began_us + ROUND_GAP_US - relays_now_us(r);
        all->state = ROUND_DUE;
        env_timer_start(&all->timer, (uint64_t)MAX(wait_us, 0), round_begin);
    }
}

static int64_t confirmation_of_local(void *relays, unsigned scope)
{
    const struct node_relays *r = relays;
    assert(scope >= SCOPE_CHAT && scope < SCOPES_WITH_LOCAL);
    return r->rounds->scopes[scope].confirmed_us;
}

int rounds_start(struct node_relays *r)
{
    struct rounds *all = calloc(1, sizeof(*all));
    if (all == NULL || env_timer_init(r->node->env, &all->timer) != 0) {
        free(all);
        return WEIR_ENOMEM;
    }
    all->relays = r;
    all->timer.data = all;
    all->began_us = all->outage_us = all->fault_us = CONFIRMATION_NEVER;
    for (unsigned i = 0; i < SCOPES_WITH_LOCAL; i++) {
        all->scopes[i].rounds = all;
        all->scopes[i].confirmed_us = all->scopes[i].waiting_since_us = CONFIRMATION_NEVER;
        all->scopes[i].outage_from_us = CONFIRMATION_NEVER;
    }
    r->rounds = all;
    r->confirmation.of_local_scope = confirmation_of_local;
    return 0;
}

void rounds_stop(struct node_relays *r)
{
    struct rounds *all = r->rounds;
    if (all == NULL) {
        return;
    }
    r->rounds = NULL;
    all->relays = NULL;
    env_timer_close(&all->timer);
    if (all->n_open == 0) {
        free(all);
    }
}

/* --- How current this node is --- */

struct confirmation *relays_confirmation(struct node_relays *r)
{
    return &r->confirmation;
}

bool relays_node_is_fresh(struct node_relays *r)
{
    return relays_now_us(r) - r->confirmation.at_us <= REFRESH_US;
}

bool relays_node_is_current(struct node_relays *r)
{
    if (!relays_node_is_fresh(r)) {
        rounds_request(r);
    }
    return confirmation_is_current(&r->confirmation);
}

/* --- Rights --- */

static int stop_at_first(void *data, const struct account_role_entry *entry)
{
    (void)data;
    (void)entry;
    return 1;
}

/* A ban ends only the right that a role gives, and a refund only that of a subscriber. */
static bool can_end_right(struct views *views, enum view_topic topic, const char *channel)
{
    struct account_audience audience;
    if (topic == VIEW_CHAT) {
        return accounts_roles(views, channel, stop_at_first, NULL) != 0;
    }
    return accounts_audience(views, channel, &audience) != 0 ||
           audience.level == AUDIENCE_SUBSCRIBERS || audience.has_broadcast_audiences;
}

/* `other`, or the channel's local scope if that is older and matters. A view that is absent or has
 * stopped grants no right. */
static unsigned older_scope(struct node_relays *r, enum view_topic topic, const char *channel,
                            unsigned other)
{
    struct views *views = r->node->views;
    if (r->rounds == NULL || channel[0] == '\0' || views_partitions(views, topic) == 0) {
        return other;
    }
    const uint32_t p = views_partition(views, topic, channel);
    if (!node_serves(r->node, topic, p) || views_stop_of(views, topic, p) != NULL) {
        return other;
    }
    const unsigned local = (topic == VIEW_CHAT ? SCOPE_CHAT : SCOPE_LEDGER) + p;
    const int64_t confirmed_us = confirmation_of(&r->confirmation, local);
    const int64_t now_us = relays_now_us(r);
    r->rounds->scopes[local].wanted_until_us = now_us + WANTED_US;
    if (confirmed_us >= confirmation_of(&r->confirmation, other)) {
        return other;
    }
    /* A fresh scope delays nobody, so the usual request reads no view. */
    return now_us - confirmed_us <= REFRESH_US || can_end_right(views, topic, channel) ? local
                                                                                       : other;
}

static unsigned oldest_scope(struct node_relays *r, const char *channel, unsigned other)
{
    return older_scope(r, VIEW_LEDGER, channel, older_scope(r, VIEW_CHAT, channel, other));
}

unsigned rounds_scope_of_rights(struct node_relays *r, const char *channel)
{
    return oldest_scope(r, channel, scope_of_channel(channel, r->confirmation.lags.n_partitions));
}

static bool knows_rights_at(struct node_relays *r, int64_t confirmed_us)
{
    const int64_t age_us = relays_now_us(r) - confirmed_us;
    if (age_us > RIGHTS_REFRESH_US) {
        rounds_request(r);
    }
    return age_us <= RIGHTS_AGE_US;
}

bool relays_video_is_confirmed(struct node_relays *r, const char *channel)
{
    return knows_rights_at(r, confirmation_of_channel(&r->confirmation, channel));
}

bool relays_rights_are_confirmed(struct node_relays *r, const char *channel)
{
    const unsigned scope = rounds_scope_of_rights(r, channel);
    return knows_rights_at(r, confirmation_of(&r->confirmation, scope));
}

static void on_rights_wait_ended(void *data, struct http_exchange *ex, bool is_confirmed)
{
    const struct scope_state *scope = data;
    const struct node_relays *r = scope->rounds->relays;
    bool may_wait = relays_now_us(r) - scope->waiting_since_us < RIGHTS_WAIT_US;
    if (!r->is_stopping && (is_confirmed || may_wait)) {
        http_continue(ex);
    } else {
        confirmation_refuse(ex);
    }
}

bool relays_node_knows_rights(struct node_relays *r, struct http_exchange *ex, const char *channel)
{
    const uint32_t n_partitions = views_partitions(r->node->views, VIEW_LIFECYCLE);
    const unsigned oldest = oldest_scope(r, channel, scope_of_request(ex, n_partitions));
    const int64_t confirmed_us = confirmation_of(&r->confirmation, oldest);
    if (knows_rights_at(r, confirmed_us)) {
        return true;
    }
    const int64_t now_us = relays_now_us(r);
    struct scope_state *scope = &r->rounds->scopes[oldest];
    if (scope->waiting_since_us <= confirmed_us) {
        scope->waiting_since_us = now_us;
    }
    confirmation_await_scope(&r->confirmation, ex, oldest, now_us - RIGHTS_AGE_US,
                             on_rights_wait_ended, scope);
    return false;
}
