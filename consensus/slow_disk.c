#include "consensus/slow_disk.h"

#include <sys/param.h>

#include "consensus/group_impl.h"

/* A disk is stuck when it has completed none of its pending requests for this many election
 * timeouts (a second with 500 ms). A slow disk still completes one now and then, however long its
 * queue is. */
#define STALL_ELECTIONS 2
#define STALL_ALONE     5 /* factor while the disk completes requests of other groups */

/* The candidate syncs its vote, and then the voters do. Each may wait for a running sync first. */
#define ELECTION_SYNCS   4
#define ALLOWANCE_MS_MAX 30000

/* --- Stalls --- */

static const struct group_append *first_pending_append(const struct group *g)
{
    LIST_FOREACH(it, &g->appends)
    {
        const struct group_append *a = list_entry(it, struct group_append, link);
        if (!a->durable) {
            return a;
        }
    }
    return NULL;
}

static uint64_t append_stalled_ns(const struct group *g, uint64_t patience_ns)
{
    const struct group_append *a = first_pending_append(g);
    if (a == NULL) {
        return 0;
    }
    /* With a thousand other groups a request may take long. While theirs complete, the disk is slow
     * and not stuck; but a single file may be stuck. */
    uint64_t now_ns = env_now_ns(g->env);
    uint64_t waits_ns = now_ns - MAX(a->started_ns, g->answered_ns);
    if (waits_ns > STALL_ALONE * patience_ns) {
        return waits_ns;
    }
    return MIN(waits_ns, now_ns - vote_log_answered_ns(g->options.vote_log));
}

/* Checks this group's appends, and the vote log, which serves all groups. 0: no stall. */
static uint64_t stalled_ns(const struct group *g)
{
    uint64_t patience_ns = (uint64_t)g->options.election_ms * STALL_ELECTIONS * 1000000;
    uint64_t votes_ns = vote_log_waits_ns(g->options.vote_log);
    uint64_t append_ns = append_stalled_ns(g, patience_ns);
    uint64_t longest_ns = MAX(votes_ns, append_ns);
    return longest_ns > patience_ns ? longest_ns : 0;
}

bool group_disk_stalls(const struct group *g)
{
    return stalled_ns(g) > 0;
}

/* --- The other voters --- */

/* Of the voters, counting this node. */
static unsigned majority(const struct group *g)
{
    unsigned n_voters = 1;
    for (unsigned i = 0; i < g->n_peers; i++) {
        n_voters += g->peers[i]->role == GROUP_VOTER;
    }
    return n_voters / 2 + 1;
}

static bool is_connected_voter(const struct group *g, const struct group_peer *peer)
{
    return peer->role == GROUP_VOTER && transport_connected(g->transport, peer->id);
}

static unsigned count_fitter_voters(const struct group *g)
{
    const struct disks *disks = vote_log_disks(g->options.vote_log);
    uint64_t own_ns = stalled_ns(g);
    unsigned n = 0;
    for (unsigned i = 0; own_ns > 0 && i < g->n_peers; i++) {
        n += is_connected_voter(g, g->peers[i]) &&
             disks_peer_is_fitter(disks, g->peers[i]->id, own_ns, env_now_ns(g->env));
    }
    return n;
}

bool slow_disk_has_fitter_voter(const struct group *g)
{
    return count_fitter_voters(g) > 0;
}

bool slow_disk_has_fitter_majority(const struct group *g)
{
    return count_fitter_voters(g) >= majority(g);
}

/* --- Elections --- */

static bool is_ordinary(const struct group *g, uint64_t delay_ms)
{
    return ELECTION_SYNCS * delay_ms < g->options.election_ms;
}

/* The longest delay among the other voters; 0 if enough of them have ordinary disks. */
static uint64_t voters_delay_ms(const struct group *g, const struct disks *disks)
{
    uint64_t longest_ms = 0;
    unsigned n_ordinary = 0;
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (!is_connected_voter(g, g->peers[i])) {
            continue;
        }
        const struct disk_report *report = disks_peer(disks, g->peers[i]->id);
        uint64_t delay_ms = report != NULL ? report->delay_ms : 0;
        n_ordinary += is_ordinary(g, delay_ms);
        longest_ms = MAX(longest_ms, delay_ms);
    }
    return n_ordinary + 1 >= majority(g) ? 0 : longest_ms;
}

uint64_t slow_disk_allowance_ms(const struct group *g)
{
    const struct disks *disks = vote_log_disks(g->options.vote_log);
    uint64_t voters_ms = voters_delay_ms(g, disks);
    uint64_t delay_ms = MAX(disks->own.delay_ms, voters_ms);
    if (is_ordinary(g, delay_ms)) {
        return 0;
    }
    return MIN(ELECTION_SYNCS * delay_ms, ALLOWANCE_MS_MAX);
}

uint64_t slow_disk_vote_ms(const struct group *g, uint32_t peer_id)
{
    const struct disk_report *report = disks_peer(vote_log_disks(g->options.vote_log), peer_id);
    if (report == NULL || is_ordinary(g, report->delay_ms)) {
        return 0;
    }
    /* A peer that is slower than the majority is not worth waiting for. */
    uint64_t allowance_ms = slow_disk_allowance_ms(g);
    return MIN(ELECTION_SYNCS * (uint64_t)report->delay_ms, allowance_ms) / 2;
}

bool slow_disk_awaits_votes(const struct group *g)
{
    const struct raft *r = &g->raft;
    if (!gate_is_open(g)) {
        return slow_disk_allowance_ms(g) > 0;
    }
    return r->state == RAFT_CANDIDATE && !r->candidate_state.in_pre_vote &&
           group_now_ms(g) - r->election_timer_start < slow_disk_allowance_ms(g);
}
