/* Idle groups sleep: they send no heartbeats, and the transport ticks them about once a second.
 *
 *     awake --(calm for an election timeout, and all have the log)--> asleep <--> writing
 *       ^-------------(anything but a read or a write; a write that lasts)----------'
 *
 * The leader sends PEER_SLEEP to its connected members. From then on the links' pings stand in for
 * heartbeats and their replies (transport_watch), so a silent node is noticed after the same
 * election timeout. A replica that wakes sends PEER_WAKE to those that rely on its sleep. A
 * follower that can't sleep replies with PEER_WAKE.
 *
 * Writes and linearizable reads need timers only if a message is lost or a disk hangs. So they wake
 * nobody unless they are late, and a partition with a few records a second pays only for those.
 *
 * Sleep only delays timers, and Raft is safe with any timers: commits and linearizable reads still
 * need a majority's replies. A lost message can only delay an election. To bound that, the leader
 * repeats PEER_SLEEP, and a follower that misses it wakes. */
#include <stdlib.h>

#include "base/metrics.h"
#include "consensus/bootstrap.h"
#include "log/damage.h"
#include "log/transactions/stable.h"

METRIC_STATIC(gauge, sleeping, "weir_raft_groups_sleeping",
              "Idle replicas on this node that send and expect no heartbeats.");

#define REPEAT_MS 10000 /* between two PEER_SLEEP */
#define EXPIRE_MS 30000 /* a follower wakes after this long without one */
#define REST_MS   3000  /* files are closed after one to two such periods without use */

/* --- Conditions --- */

static bool is_silent(const struct group *g, uint32_t peer_id)
{
    uint64_t silent_ms = transport_silent_ns(g->transport, peer_id) / 1000000;
    return silent_ms >= g->options.election_ms && !fault_on("sleep_unwatched");
}

/* Only an awake leader repeats its question (reads.c). */
static bool reads_need_ticks(const struct group *g)
{
    if (g->reads.n_waiting == 0) {
        return false;
    }
    const struct group_read *oldest = list_entry(g->reads.waiting.next, struct group_read, link);
    bool is_asked = oldest->stamp <= g->reads.stamp;
    uint64_t asked_ms = (env_now_ns(g->env) - g->reads.asked_ns) / 1000000;
    return !group_sleeps(g) || (is_asked && asked_ms >= g->options.election_ms);
}

/* Nothing but reads and writes is in progress. */
static bool is_calm(struct group *g)
{
    if (g->phase != GROUP_UP || !g->raft_started || g->leaving) {
        return false;
    }
    bool changing = g->members.req != NULL || g->transfer.req != NULL;
    bool held = g->n_held > 0 || g->n_gated > 0 || !gate_is_open(g);
    bool repairing = g->repair.since_ns != 0 || partition_damaged(g->partition) ||
                     !open_table_is_complete(partition_transactions(g->partition));
    return !changing && !held && !repairing && !group_recovering(g);
}

static bool has_applied_all(const struct group *g)
{
    raft_index last = storage_last(g);
    return list_empty(&g->appends) && list_empty(&g->proposals) && g->raft.commit_index == last &&
           g->raft.last_applied == last;
}

static bool is_idle(struct group *g)
{
    return is_calm(g) && has_applied_all(g) && !reads_need_ticks(g);
}

static bool is_connected_member(const struct group *g, const struct group_peer *peer)
{
    return peer->role != GROUP_NONE && transport_connected(g->transport, peer->id);
}

/* On the leader, until the slowest follower has the entries too. */
static bool is_writing(const struct group *g)
{
    for (unsigned i = 0; g->sleep.leader_id == g->self_id && i < g->n_peers; i++) {
        if (g->peers[i]->shares_sleep && g->peers[i]->match != storage_last(g)) {
            return true;
        }
    }
    return !has_applied_all(g);
}

/* Before 0.4, entries wake a follower, which then expects heartbeats. */
static bool has_older_member(const struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (is_connected_member(g, g->peers[i]) &&
            !transport_peer_sleeps_through_writes(g->transport, g->peers[i]->id)) {
            return true;
        }
    }
    return false;
}

static bool follows(const struct group *g, uint32_t leader_id)
{
    const struct raft *r = &g->raft;
    return r->state == RAFT_FOLLOWER && r->follower_state.current_leader.id == leader_id;
}

/* Members without a link don't count: the group wakes when their link is back. */
static bool members_can_sleep(struct group *g)
{
    if (!g->options.partition.on_demand && has_older_member(g)) {
        return false; /* it would refuse */
    }
    raft_index last = storage_last(g);
    unsigned voters = configuration_role(&g->raft.configuration, g->self_id) == GROUP_VOTER;
    for (unsigned i = 0; i < g->n_peers; i++) {
        const struct group_peer *peer = g->peers[i];
        if (!is_connected_member(g, peer)) {
            continue;
        }
        if (!peer->answered || peer->match != last || peer->flow.commit_sent != last ||
            is_silent(g, peer->id) || !transport_peer_knows_sleep(g->transport, peer->id)) {
            return false;
        }
        voters += peer->role == GROUP_VOTER;
    }
    return voters > configuration_voters(&g->raft.configuration) / 2;
}

/* --- Messages --- */

/* Past the gate of guard 12: PEER_WAKE promises nothing, and must leave a node whose disk hangs. */
static int send_to(struct group *g, const struct group_peer *peer, enum peer_message type)
{
    struct peer_sleep position = {.term = g->raft.current_term, .last = storage_last(g)};
    struct bytes body;
    bytes_init(&body, 64);
    message_encode_sleep(&body, &position);
    struct transport_message m = {
        .peer_id = peer->id,
        .group_id = g->options.id,
        .type = (uint16_t)type,
        .body = body.data,
        .len = body.len,
        .patient = group_is_leader(g),
    };
    int rv = bytes_error(&body) != 0 ? bytes_error(&body) : transport_send(g->transport, &m);
    bytes_close(&body);
    return rv;
}

/* A message that could not be queued is sent again at the next tick. */
static void send_wakes(struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        struct group_peer *peer = g->peers[i];
        if (peer->shares_sleep) {
            int rv = send_to(g, peer, PEER_WAKE);
            peer->shares_sleep = rv != 0 && rv != WEIR_ECLOSED;
        }
    }
}

static void send_sleeps(struct group *g)
{
    g->sleep.agreed_ms = group_now_ms(g);
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (g->peers[i]->shares_sleep && send_to(g, g->peers[i], PEER_SLEEP) != 0) {
            sleep_wake(g);
            return;
        }
    }
}

/* --- Falling asleep and waking --- */

static void watch_peers(struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (g->peers[i]->shares_sleep) {
            transport_watch(g->transport, g->peers[i]->id, g->options.election_ms);
        }
    }
}

static void fall_asleep(struct group *g, uint32_t leader_id)
{
    g->sleep.leader_id = leader_id;
    g->sleep.agreed_ms = group_now_ms(g);
    g->sleep.write_ms = 0;
    metric_add(sleeping, 1);
    transport_set_sleeping(g->transport, g->options.id, true);
    watch_peers(g);
}

static int by_duration(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

/* For how long this leader has heard no majority. Closed links don't count. */
static uint64_t majority_silent_ns(const struct group *g)
{
    unsigned needed = configuration_voters(&g->raft.configuration) / 2;
    uint64_t silent_ns[GROUP_PEERS_MAX];
    unsigned n = 0;
    for (unsigned i = 0; i < g->n_peers; i++) {
        const struct group_peer *peer = g->peers[i];
        if (peer->role == GROUP_VOTER && transport_connected(g->transport, peer->id)) {
            silent_ns[n++] = transport_silent_ns(g->transport, peer->id);
        }
    }
    qsort(silent_ns, n, sizeof(silent_ns[0]), by_duration);
    return needed > 0 && needed <= n ? silent_ns[needed - 1] : 0;
}

/* Sets the timers as if heartbeats had continued. With heartbeats, a leader steps down after one to
 * two election timeouts without a majority. Here half of the silence counts, which makes it one to
 * one and a half, and leaves time for replies. */
static void restart_timers(struct group *g, uint32_t leader_id)
{
    struct raft *r = &g->raft;
    uint64_t silent_ns = transport_silent_ns(g->transport, leader_id);
    g->reads.received_ns = transport_clock_ns(g->transport) - silent_ns;
    if (!g->raft_started) {
        return;
    }
    r->election_timer_start = g->reads.received_ns / 1000000;
    if (r->state != RAFT_LEADER) {
        return;
    }
    r->election_timer_start -= majority_silent_ns(g) / 2 / 1000000;
    for (unsigned i = 0; i < r->configuration.n; i++) {
        r->leader_state.progress[i].recent_recv = false;
    }
}

void sleep_wake(struct group *g)
{
    uint32_t leader_id = g->sleep.leader_id;
    g->sleep.calm_since_ms = 0;
    if (leader_id == 0) {
        return;
    }
    g->sleep.leader_id = 0;
    metric_add(sleeping, -1);
    transport_set_sleeping(g->transport, g->options.id, false);
    restart_timers(g, leader_id);
    send_wakes(g);
}

bool group_sleeps(const struct group *g)
{
    return g->sleep.leader_id != 0;
}

static bool has_same_role(const struct group *g)
{
    return g->sleep.leader_id == g->self_id ? group_is_leader(g) : follows(g, g->sleep.leader_id);
}

static bool needs_ticks(struct group *g)
{
    if (!is_calm(g) || (group_is_leader(g) && is_writing(g) && has_older_member(g))) {
        return true;
    }
    return group_sleeps(g) && (!has_same_role(g) || reads_need_ticks(g));
}

static void watch_writes(struct group *g)
{
    if (!is_writing(g)) {
        g->sleep.write_ms = 0;
    } else if (g->sleep.write_ms == 0) {
        g->sleep.write_ms = group_now_ms(g);
        transport_tick_at_beat(g->transport, g->options.id);
    }
}

void sleep_turn(struct group *g)
{
    bool matters = group_sleeps(g) || g->sleep.calm_since_ms != 0;
    if (matters && needs_ticks(g)) {
        sleep_wake(g);
    } else if (group_sleeps(g)) {
        watch_writes(g);
    }
}

/* --- Receiving --- */

static void asked_to_sleep(struct group *g, struct group_peer *from, const struct peer_sleep *m)
{
    bool agrees = g->options.may_sleep && is_idle(g) && follows(g, from->id) &&
                  m->term == g->raft.current_term && m->last == storage_last(g);
    if (agrees && group_sleeps(g)) {
        g->sleep.agreed_ms = group_now_ms(g);
        return;
    }
    sleep_wake(g);
    from->shares_sleep = true;
    if (agrees) {
        fall_asleep(g, from->id);
    } else {
        send_wakes(g);
    }
}

static bool is_acknowledgement(const struct group *g, const struct message *m)
{
    const struct raft_append_entries_result *result = &m->raft.append_entries_result;
    return m->type == PEER_APPEND_RESULT && result->rejected == 0 &&
           result->term == g->raft.current_term;
}

static bool is_read_or_write(const struct group *g, const struct group_peer *from,
                             const struct message *m)
{
    bool is_from_leader = from->id == g->sleep.leader_id;
    if (m->type == PEER_APPEND) {
        return is_from_leader && m->raft.append_entries.term == g->raft.current_term;
    }
    bool is_question = m->type == PEER_READ_ASK && is_from_leader;
    bool is_reply = m->type == PEER_READ && group_is_leader(g);
    return (is_question || is_reply) && m->read.term == g->raft.current_term;
}

bool sleep_received(struct group *g, struct group_peer *from, const struct message *m)
{
    if (m->type == PEER_SLEEP) {
        asked_to_sleep(g, from, &m->sleep);
        return true;
    }
    if (is_acknowledgement(g, m)) {
        from->answered = true;
        return group_sleeps(g) && !is_writing(g); /* then it has no news */
    }
    if (m->type == PEER_COMPACTED) {
        return false; /* sleeping replicas keep reporting */
    }
    if (is_read_or_write(g, from, m)) {
        return false;
    }
    if (from->id == g->sleep.leader_id && m->type == PEER_WAKE) {
        from->shares_sleep = false; /* it is awake */
    }
    sleep_wake(g);
    return m->type == PEER_WAKE;
}

/* --- Time --- */

static bool a_peer_is_missing(const struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        uint32_t id = g->peers[i]->id;
        bool missing = !transport_connected(g->transport, id) || is_silent(g, id);
        if (g->peers[i]->shares_sleep && missing) {
            return true;
        }
    }
    return false;
}

static bool write_is_late(const struct group *g)
{
    return g->sleep.write_ms != 0 && group_now_ms(g) - g->sleep.write_ms >= g->options.heartbeat_ms;
}

static void tick_sleeping(struct group *g)
{
    bool leads = g->sleep.leader_id == g->self_id;
    raft_time agreed_ms = group_now_ms(g) - g->sleep.agreed_ms;
    /* Guard 14. All groups share the disk, so one that notices alerts the others. */
    vote_log_probe(g->options.vote_log);
    bool stalls = group_disk_stalls(g);
    if (stalls) {
        transport_tick_sleeping(g->transport);
    }
    if ((leads && stalls) || (!leads && agreed_ms >= EXPIRE_MS) || a_peer_is_missing(g) ||
        needs_ticks(g) || write_is_late(g)) {
        sleep_wake(g);
        return;
    }
    watch_peers(g);
    if (is_writing(g)) {
        transport_tick_at_beat(g->transport, g->options.id);
    } else if (leads && agreed_ms >= REPEAT_MS) {
        send_sleeps(g);
    }
    log_time_tick(g);
    retain_tick(g);
}

static void tick_leader(struct group *g)
{
    raft_time now_ms = group_now_ms(g);
    if (g->sleep.calm_since_ms == 0) {
        g->sleep.calm_since_ms = now_ms;
        for (unsigned i = 0; i < g->n_peers; i++) {
            g->peers[i]->answered = false;
        }
    }
    if (now_ms - g->sleep.calm_since_ms < g->options.election_ms || group_disk_stalls(g) ||
        !is_idle(g) || !members_can_sleep(g)) {
        return;
    }
    for (unsigned i = 0; i < g->n_peers; i++) {
        g->peers[i]->shares_sleep = is_connected_member(g, g->peers[i]);
    }
    fall_asleep(g, g->self_id);
    send_sleeps(g);
}

void sleep_tick(struct group *g)
{
    raft_time now_ms = group_now_ms(g);
    if (now_ms - g->sleep.rested_ms >= REST_MS && !group_disk_stalls(g)) {
        g->sleep.rested_ms = now_ms;
        partition_rest(g->partition);
    }
    if (group_sleeps(g)) {
        tick_sleeping(g);
        return;
    }
    send_wakes(g);
    if (g->options.may_sleep && group_is_leader(g) && !needs_ticks(g)) {
        tick_leader(g);
    } else {
        g->sleep.calm_since_ms = 0;
    }
}
