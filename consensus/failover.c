/* Fast elections. A closed link reveals a dead process at once, a silent leader is noticed after an
 * election timeout. In both cases every follower forgets the leader, so that it does not refuse its
 * vote because of that leader. The first in rank campaigns a millisecond later; libraft's own
 * timeout can take twice as long. */
#include "base/logging.h"
#include "consensus/group_impl.h"

#define FIRST_US       1000
#define RANK_STEP_US   25000
#define UNFIT_DELAY_US 200000 /* head start of fit servers */
#define BUSY_US        2000
#define RETRY_US       30000 /* and up to 240 ms */
#define HURRY_NS       500000000ull
#define TRIES_MAX      8

static uint64_t rank(const struct group *g, uint32_t dead_id)
{
    uint64_t n = 0;
    for (unsigned i = 0; i < g->n_peers; i++) {
        const struct group_peer *peer = g->peers[i];
        n += peer->role == GROUP_VOTER && peer->id != dead_id && peer->id < g->self_id;
    }
    return n;
}

static void campaign(struct env_timer *timer)
{
    struct group *g = timer->data;
    struct raft *r = &g->raft;
    bool leaderless = r->state == RAFT_CANDIDATE ||
                      (r->state == RAFT_FOLLOWER && r->follower_state.current_leader.id == 0);
    if (g->phase != GROUP_UP || !leaderless || g->failover_tries >= TRIES_MAX) {
        return;
    }
    if (g->n_appends > 0) {
        env_timer_start(timer, BUSY_US, campaign); /* guard 5 */
        return;
    }
    /* The first try may fail because other servers notice the dead leader slightly later. Their
     * votes may also take longer than this delay, and a new try would discard them: so the delay
     * doubles at every second try. */
    uint64_t step_us = RETRY_US << g->failover_tries++ / 2;
    uint64_t spread_us = env_random_u64(g->env) % step_us;
    env_timer_start(timer, step_us + rank(g, 0) * step_us + spread_us, campaign);
    guard_campaign(g);
}

static void leader_lost(struct group *g, uint32_t id)
{
    struct raft *r = &g->raft;
    if (g->phase != GROUP_UP || id == 0 || r->state != RAFT_FOLLOWER ||
        r->follower_state.current_leader.id != id) {
        return;
    }
    r->follower_state.current_leader.id = 0;
    g->failover_tries = 0;
    g->failover_ns = env_now_ns(g->env);
    uint64_t delay_us = members_defers(g, id) || repair_lacks_transactions(g) ? UNFIT_DELAY_US : 0;
    env_timer_start(&g->failover_timer, FIRST_US + delay_us + rank(g, id) * RANK_STEP_US, campaign);
    group_later(g);
}

void failover_founded(struct group *g)
{
    if (g->options.first_leader == g->self_id && g->phase == GROUP_UP && g->term <= 1) {
        env_timer_start(&g->failover_timer, FIRST_US, campaign);
    }
}

void failover_leader_silent(struct group *g)
{
    leader_lost(g, (uint32_t)g->raft.follower_state.current_leader.id);
}

/* A candidate requests our vote just after the leader was lost, but our log is more up to date. It
 * can't win, so campaign without waiting for it. */
void failover_refused(struct group *g, const struct raft_request_vote *v)
{
    struct raft *r = &g->raft;
    raft_index last = storage_last(g);
    raft_term last_term = storage_term(g, last);
    bool better =
        last_term > v->last_log_term || (last_term == v->last_log_term && last > v->last_log_index);
    if (better && r->state == RAFT_FOLLOWER && r->follower_state.current_leader.id == 0 &&
        g->failover_ns != 0 && env_now_ns(g->env) - g->failover_ns < HURRY_NS) {
        env_timer_start(&g->failover_timer, FIRST_US, campaign);
    }
}

void failover_link(struct group *g, struct group_peer *peer, bool up)
{
    flow_reset(&peer->flow);
    peer->flow.commit_sent = 0;
    if (g->catchup.from == peer && !up) {
        g->catchup.from = NULL;
    }
    if (!up) {
        peer->lost = true;
        leader_lost(g, peer->id);
    }
}

void failover_leader_gone(struct group *g, struct group_peer *peer)
{
    log_info("raft_leader_gave_up", "group=%u leader=%u", g->options.id, peer->id);
    leader_lost(g, peer->id);
}

void failover_notify_peers(struct group *g)
{
    struct bytes body;
    bytes_init(&body, 64);
    message_encode_term(&body, g->raft.current_term);
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (g->peers[i]->role != GROUP_NONE) {
            (void)flow_send_body(g, g->peers[i]->id, PEER_LEADER_GONE, &body);
        }
    }
    bytes_close(&body);
}
