#include "consensus/bootstrap.h"
#include "log/damage.h"

#include <stdio.h>

#include "base/crc32c.h"
#include "base/fault.h"
#include "base/logging.h"
#include "base/metrics.h"

METRIC_STATIC(counter, rejoins_total, "weir_raft_rejoins_total",
              "Replicas that rejoined their Raft group after losing votes or entries.");

#define BODY_MAX 8192
/* A learner this close to the leader's last entry may become a voter. */
#define NEAR_ENTRIES 1000

/* --- Role of this replica --- */

static bool is_founder(const struct group *g)
{
    for (unsigned i = 0; i < g->n_founders; i++) {
        if (g->founders[i] == g->self_id) {
            return true;
        }
    }
    return false;
}

/* Founders with different lists would write different first entries. */
static uint32_t founders_hash(const struct group *g)
{
    uint8_t bytes[4 * GROUP_VOTERS_MAX];
    for (unsigned i = 0; i < g->n_founders; i++) {
        store_le32(bytes + (size_t)4 * i, g->founders[i]);
    }
    return crc32c(0, bytes, (size_t)4 * g->n_founders);
}

/* Only the first entry, in the term it was written in, and no vote. */
static bool only_bootstrapped(const struct group *g)
{
    return is_founder(g) && storage_last(g) <= 1 && g->term <= 1 && g->vote == 0;
}

static enum peer_bootstrap kind_of(const struct group *g)
{
    if (g->phase == GROUP_BOOTSTRAP) {
        return g->recovering || g->bootstrap.lost ? PEER_LOST : PEER_FRESH;
    }
    return g->phase == GROUP_BOOTING || only_bootstrapped(g) ? PEER_BOOTSTRAPPED : PEER_FOUNDED;
}

/* --- Asking --- */

static void ask(struct group *g)
{
    uint64_t now_ns = env_now_ns(g->env);
    if (g->bootstrap.asked_ns != 0 &&
        now_ns - g->bootstrap.asked_ns < BOOTSTRAP_ASK_MS * 1000000ull) {
        return;
    }
    g->bootstrap.asked_ns = now_ns;
    struct peer_state_ask question = {
        .nonce = g->bootstrap.nonce,
        .founders = founders_hash(g),
        .lost = g->phase == GROUP_BOOTSTRAP,
        .voter = g->bootstrap.want == GROUP_VOTER,
        .marked = g->recovering && g->bootstrap.role_known,
    };
    struct bytes body;
    bytes_init(&body, BODY_MAX);
    message_encode_state_ask(&body, &question);
    for (unsigned i = 0; i < g->n_peers; i++) {
        (void)flow_send_body(g, g->peers[i]->id, PEER_STATE_ASK, &body); /* repeated later */
    }
    bytes_close(&body);
}

static void fail(struct group *g, const struct error *err)
{
    group_fail(g, err);
    guard_settle(g);
}

/* --- Bootstrap --- */

static bool all_unfounded(struct group *g)
{
    for (unsigned i = 0; i < g->n_founders; i++) {
        const struct group_peer *peer = group_peer(g, g->founders[i]);
        if (g->founders[i] != g->self_id && (peer == NULL || !peer->unfounded)) {
            return false;
        }
    }
    return is_founder(g) && storage_last(g) <= 1 &&
           (g->events.may_found == NULL || g->events.may_found(g->events.data));
}

static int found(struct group *g, struct error *err)
{
    log_info("raft_founded", "group=%u founders=%u", g->options.id, g->n_founders);
    g->recovering = false;
    g->target_role = 0;
    if (storage_last(g) == 0) {
        g->phase = GROUP_BOOTING;
        return storage_bootstrap(g, err);
    }
    int rv = storage_save_mark(g, g->term, g->vote, err);
    return rv != 0 ? rv : repair_start(g, err);
}

/* The log may have deleted the entry, and its snapshot may be lost with `meta`. */
static bool knows_last_configuration(const struct group *g)
{
    const raft_index at = partition_config_index(g->partition, LOG_INDEX(storage_last(g))).v;
    return at <= g->snapshot.index || at >= partition_first_index(g->partition).v;
}

/* If the configuration is unknown, the cluster's members tell. The caller closes `ret`. */
static bool is_only_member(struct group *g, struct raft_configuration *ret)
{
    struct error why = {0};
    raft_configuration_init(ret);
    if (!knows_last_configuration(g)) {
        char address[12];
        (void)snprintf(address, sizeof(address), "%u", g->self_id);
        return g->options.is_only_node &&
               raft_configuration_add(ret, g->self_id, address, RAFT_VOTER) == 0;
    }
    return storage_configuration_at(g, storage_last(g), ret, &why) == 0 && ret->n == 1 &&
           members_sole_voter(g, ret);
}

/* For the status. Without a readable configuration, the founders tell. */
static void note_if_alone(struct group *g)
{
    struct raft_configuration c;
    if (g->n_peers > 0 ||
        !(g->recovering || storage_last(g) == 0 || partition_damaged(g->partition))) {
        return;
    }
    g->opened_alone = is_only_member(g, &c) || (c.n == 0 && is_founder(g));
    raft_configuration_close(&c);
}

/* A sole voter has promised nothing to others, and no leader could welcome it. With all its entries
 * it continues. Guard 10 then raises its term above that of the last entry.
 *
 * Only the others store the mark. After a crash, it would look as if entries were lost. */
static int continue_if_sole_voter(struct group *g, struct error *err)
{
    struct raft_configuration c;
    if (!g->lost_only_votes) {
        return 0;
    }
    g->lost_only_votes = false;
    if (g->n_peers > 0 || storage_last(g) == 0) {
        return storage_save_meta(g, err);
    }
    const bool is_alone = is_only_member(g, &c);
    const int rv = is_alone ? storage_begin_as_snapshot(g, &c, err) : 0;
    raft_configuration_close(&c);
    if (rv != 0) {
        return rv;
    }
    if (!is_alone) {
        return storage_save_meta(g, err);
    }
    log_warn("raft_sole_voter_continues", "group=%u last=%llu", g->options.id,
             (unsigned long long)storage_last(g));
    g->recovering = false;
    g->target_role = 0;
    return storage_save_mark(g, g->term, g->vote, err);
}

/* Its votes show that it has run, so a new group would replace records. */
static void check_empty_founder(struct group *g)
{
    if (g->bootstrap.lost || g->recovering || !is_founder(g) || (g->term <= 1 && g->vote == 0)) {
        return;
    }
    g->bootstrap.lost = true;
    log_event(g->n_peers == 0 ? LOG_ERROR : LOG_WARN, "raft_folder_lost", "dir=" LOG_Q, g->dir);
}

int bootstrap_start(struct group *g, struct error *err)
{
    bool empty = storage_last(g) == 0;
    g->bootstrap.nonce = env_random_u64(g->env);
    g->bootstrap.role_known = false;
    g->bootstrap.want = g->target_role != 0              ? (enum group_role)(g->target_role - 1)
                        : g->recovering || is_founder(g) ? GROUP_VOTER
                                                         : GROUP_NONE;
    if (!guard_on(GUARD_PROMISES)) {
        g->recovering = false;
        g->target_role = 0;
        return empty && is_founder(g) ? storage_bootstrap(g, err) : group_start_raft(g, err);
    }
    note_if_alone(g);
    const int rv = continue_if_sole_voter(g, err);
    if (rv != 0) {
        return rv;
    }
    if (!empty && !g->recovering) {
        return repair_start(g, err);
    }
    if (empty) {
        check_empty_founder(g);
    }
    if (empty && !g->recovering && !g->bootstrap.lost && all_unfounded(g)) {
        return found(g, err); /* the sole founder */
    }
    g->phase = GROUP_BOOTSTRAP;
    if (g->recovering) {
        log_warn("raft_recovering", "group=%u last=%llu", g->options.id,
                 (unsigned long long)storage_last(g));
    }
    ask(g);
    return 0;
}

int group_recover(struct group *g, struct error *err)
{
    if (g->phase == GROUP_FAILED || g->phase == GROUP_CLOSING || g->leaving) {
        return error_set(err, WEIR_EUNAVAILABLE, "group %u is down", g->options.id);
    }
    partition_reject(g->partition, LOG_OLD_COPY);
    g->recovering = true;
    int rv = storage_save_mark(g, g->term, g->vote, err);
    if (rv != 0) {
        return rv;
    }
    g->bootstrap.lost = false;
    if (g->phase == GROUP_REPAIRING) {
        return bootstrap_start(g, err);
    }
    g->bootstrap.restart = g->phase == GROUP_UP || g->phase == GROUP_RELOADING;
    if (g->phase == GROUP_UP) {
        /* The reload closes libraft once its appends are written, and then calls
         * bootstrap_start. */
        g->phase = GROUP_RELOADING;
        g->may_propose = false;
        guard_drop_held(g);
        guard_settle(g);
    }
    return 0;
}

bool group_recovering(const struct group *g)
{
    return g->recovering || g->target_role != 0 ||
           (g->phase == GROUP_BOOTSTRAP && g->bootstrap.lost);
}

/* --- Rejoining --- */

static uint8_t target_role_of(enum group_role role)
{
    return (uint8_t)(1 + role);
}

/* An old log may have records whose tombstones and markers the others have removed. It stays until
 * the welcome, because without a leader it may be the best copy for a recovery. Older programs
 * store no reason with their mark. */
static int drop_old_log(struct group *g, struct error *err)
{
    static const struct partition_begin nothing = {.first_index = {1}};
    const bool may_be_old = g->options.compact && !partition_opened_with_all_entries(g->partition);
    const bool is_rejected = partition_rejection(g->partition) != LOG_NOT_REJECTED;
    if (storage_last(g) == 0 || !(is_rejected || may_be_old) || fault_on("old_log_kept")) {
        return 0;
    }
    g->recovering = true;
    int rv = storage_save_mark(g, g->term, g->vote, err);
    if (rv == 0) {
        rv = partition_reset(g->partition, &nothing, "", 0, err);
    }
    return rv == 0 ? storage_reopen(g, err) : rv;
}

/* The leader still leads, and its committed configuration does not have us as a voter. */
static int rejoin(struct group *g, const struct group_peer *leader, const struct peer_state *s,
                  struct error *err)
{
    raft_term term = s->term;
    bool newer = term > g->term;
    int rv = drop_old_log(g, err);
    if (rv != 0) {
        return rv;
    }
    vote_log_clear_progress(&g->votes); /* it may be from a membership long ago */
    g->bootstrap.floor = s->commit;
    g->started_index = storage_last(g) == 0 ? s->commit : g->started_index;
    g->recovering = true; /* until the log has reached the floor */
    g->target_role = target_role_of(g->bootstrap.want);
    rv = storage_begin_as_snapshot(g, &s->configuration, err);
    if (rv == 0) {
        rv = storage_save_mark(g, newer ? term : g->term, newer ? leader->id : g->vote, err);
    }
    if (rv != 0) {
        return rv;
    }
    metric_add(rejoins_total, 1);
    log_info("raft_rejoined", "group=%u leader=%u term=%llu last=%llu", g->options.id, leader->id,
             (unsigned long long)term, (unsigned long long)storage_last(g));
    return repair_start(g, err);
}

/* The mark is written as soon as something is known to be lost: after a crash, a partly refilled
 * log would look complete. The former role is written as soon as a leader reports it, because that
 * leader may be about to remove us and may be the last to know it. While rejoining, the current
 * role may be less than the former one. */
static int lost(struct group *g, const struct peer_state *s, struct error *err)
{
    enum group_role was =
        s->leading ? configuration_role(&s->configuration, g->self_id) : GROUP_NONE;
    if ((was == GROUP_LEARNER || was == GROUP_VOTER) &&
        (g->target_role == 0 || was > g->bootstrap.want)) {
        g->bootstrap.want = was;
    }
    if (!g->bootstrap.lost) {
        g->bootstrap.lost = true;
        log_warn("raft_promises_lost", "group=%u last=%llu", g->options.id,
                 (unsigned long long)storage_last(g));
    }
    uint8_t target_role = s->leading ? target_role_of(g->bootstrap.want) : g->target_role;
    bool marked = g->recovering && target_role == g->target_role;
    int rv = 0;
    if (!marked && g->bootstrap.want != GROUP_NONE) {
        g->recovering = true;
        g->target_role = target_role;
        rv = storage_save_mark(g, g->term, g->vote, err);
    }
    g->bootstrap.role_known = g->bootstrap.role_known || s->leading;
    return rv;
}

static int handle_state(struct group *g, struct group_peer *from, const struct peer_state *s,
                        struct error *err)
{
    if (s->kind == PEER_FRESH || s->kind == PEER_BOOTSTRAPPED) {
        from->unfounded = from->unfounded || s->founders == founders_hash(g);
        if (s->founders != founders_hash(g)) {
            log_warn("raft_founders_differ", "group=%u peer=%u", g->options.id, from->id);
        }
        return !g->bootstrap.lost && all_unfounded(g) ? found(g, err) : 0;
    }
    int rv = s->kind == PEER_FOUNDED ? lost(g, s, err) : 0;
    if (rv == 0 && s->leading && s->welcome) {
        rv = rejoin(g, from, s, err);
    }
    return rv;
}

void bootstrap_reported(struct group *g, struct group_peer *from, const struct peer_state *s)
{
    struct error err = {0};
    if (s->nonce != g->bootstrap.nonce || g->phase != GROUP_BOOTSTRAP) {
        return;
    }
    for (unsigned i = 0; i < s->configuration.n; i++) {
        if (s->configuration.servers[i].id <= UINT32_MAX) {
            (void)peers_add(g, (uint32_t)s->configuration.servers[i].id);
        }
    }
    if (handle_state(g, from, s, &err) != 0) {
        fail(g, &err);
    }
}

/* Our log has everything that was committed when we were welcomed, on disk. It matches the log of
 * this term's leader up to there, or is known to be committed. */
static bool floor_reached(const struct group *g)
{
    raft_index durable = partition_durable_index(g->partition).v;
    raft_index sure = g->verified > g->raft.commit_index ? g->verified : g->raft.commit_index;
    return g->raft_started && (sure < durable ? sure : durable) >= g->bootstrap.floor;
}

/* We have our former role again, in a committed configuration; or we had none. */
static bool target_role_reached(const struct group *g)
{
    enum group_role role = configuration_role(&g->raft.configuration, g->self_id);
    raft_index newest = partition_config_index(g->partition, LOG_INDEX(storage_last(g))).v;
    return g->bootstrap.want == GROUP_NONE ||
           (g->raft.commit_index >= newest && (role == GROUP_VOTER || role == g->bootstrap.want));
}

static void regain_role(struct group *g)
{
    struct error err = {0};
    bool recovering = g->recovering && !floor_reached(g);
    uint8_t target_role =
        !recovering && target_role_reached(g) ? 0 : target_role_of(g->bootstrap.want);
    if (target_role != 0 && g->bootstrap.want != GROUP_NONE) {
        ask(g);
    }
    if (recovering == g->recovering && target_role == g->target_role) {
        return;
    }
    g->recovering = recovering;
    g->target_role = target_role;
    if (storage_save_mark(g, g->term, g->vote, &err) != 0) {
        g->recovering = true;
        fail(g, &err);
        return;
    }
    log_info("raft_recovered", "group=%u last=%llu wish=%u", g->options.id,
             (unsigned long long)storage_last(g), (unsigned)target_role);
}

raft_index bootstrap_acknowledged_most(const struct group *g)
{
    return g->recovering ? g->bootstrap.floor - 1 : UINT64_MAX;
}

void bootstrap_hide(struct group *g)
{
    g->bootstrap.hidden = (struct raft_configuration){0};
    if (g->recovering) {
        g->bootstrap.hidden = g->raft.configuration;
        g->raft.configuration = (struct raft_configuration){0};
    }
}

void bootstrap_unhide(struct group *g)
{
    if (g->bootstrap.hidden.n > 0) {
        g->raft.configuration = g->bootstrap.hidden;
        g->bootstrap.hidden = (struct raft_configuration){0};
    }
}

void bootstrap_tick(struct group *g)
{
    struct error err = {0};
    bool sole_founder = g->phase == GROUP_BOOTSTRAP && g->n_founders == 1 && !g->recovering &&
                        !g->bootstrap.lost && storage_last(g) == 0;
    if (sole_founder && all_unfounded(g)) {
        if (found(g, &err) != 0) {
            fail(g, &err);
        }
    } else if (g->phase == GROUP_BOOTSTRAP) {
        ask(g);
    } else if (g->phase == GROUP_UP && (g->recovering || g->target_role != 0)) {
        regain_role(g);
    }
}

/* --- Requests of other replicas --- */

static void fenced(struct raft_barrier *barrier, int status)
{
    struct group *g = barrier->data;
    (void)status;
    g->fence_pending = false;
}

/* An entry proposed after the request is committed: this leader still led after the peer's earlier
 * run ended. */
static bool led_since(struct group *g, struct group_peer *from, uint64_t nonce)
{
    raft_index last = storage_last(g);
    from->has_refused_repair &= from->life == nonce;
    if (from->life != nonce || from->fence_term != g->raft.current_term) {
        from->life = nonce;
        from->fence_term = g->raft.current_term;
        from->fence = last + 1;
        flow_reset(&from->flow); /* frames in flight went to the earlier run */
    }
    if (last < from->fence && !g->fence_pending && g->transfer.req == NULL) {
        g->fence.data = g;
        g->fence_pending = true;
        if (raft_barrier(&g->raft, &g->fence, fenced) != 0) {
            g->fence_pending = false;
        }
        guard_settle(g);
    }
    return group_is_leader(g) && g->raft.commit_index >= from->fence;
}

static void want_role(struct group *g, struct group_peer *from, enum group_role role)
{
    int rv = group_change(g, &g->own_change, from->id, role, NULL);
    if (rv == 0) {
        log_info("raft_member_recovers", "group=%u id=%u role=%d", g->options.id, from->id,
                 (int)role);
    }
}

/* Never removes a member that may not know yet that it must rejoin. It could still found the group
 * on earlier replies, and would then never ask for membership again. */
static bool is_welcome(struct group *g, struct group_peer *from,
                       const struct peer_state_ask *question)
{
    if (!group_is_leader(g)) {
        return false;
    }
    bool led = led_since(g, from, question->nonce);
    if (!members_settled(g)) {
        return false;
    }
    if (from->role == GROUP_VOTER || (from->role != GROUP_NONE && from->match > 0)) {
        if (question->marked) {
            want_role(g, from, GROUP_NONE);
        }
        return false;
    }
    /* It may drop its log at the welcome, and that may have the last copy of this one's gaps. */
    return led && (!partition_damaged(g->partition) || from->has_refused_repair);
}

/* A welcomed replica requests its former role. */
static void restore_role(struct group *g, struct group_peer *from, bool voter)
{
    if (!group_is_leader(g) || !members_settled(g)) {
        return;
    }
    if (from->role == GROUP_NONE || from->role == GROUP_SPARE) {
        want_role(g, from, GROUP_LEARNER);
    } else if (from->role == GROUP_LEARNER && voter &&
               from->match + NEAR_ENTRIES >= storage_last(g)) {
        want_role(g, from, GROUP_VOTER);
    }
}

void bootstrap_asked(struct group *g, struct group_peer *from,
                     const struct peer_state_ask *question)
{
    struct raft_configuration none = {0};
    if (g->phase == GROUP_FAILED || g->phase == GROUP_CLOSING) {
        return;
    }
    if (!question->lost) {
        restore_role(g, from, question->voter);
        return;
    }
    if (g->options.first_leader != 0 && g->phase == GROUP_BOOTSTRAP && !from->asked_back) {
        /* It has just opened the group. Without its answer this founder would miss the election. */
        from->asked_back = true;
        g->bootstrap.asked_ns = 0;
        ask(g);
    }
    from->lost = true;
    struct peer_state answer = {
        .nonce = question->nonce,
        .welcome = is_welcome(g, from, question),
        .founders = founders_hash(g),
    };
    /* is_welcome may have reloaded libraft. */
    answer.kind = kind_of(g);
    answer.leading = group_is_leader(g);
    answer.term = g->term;
    answer.commit = g->raft_started ? g->raft.commit_index : 0;
    answer.configuration = g->raft_started ? g->raft.configuration : none;
    struct bytes body;
    bytes_init(&body, BODY_MAX);
    message_encode_state(&body, &answer);
    (void)flow_send_body(g, from->id, PEER_STATE, &body);
    bytes_close(&body);
}
