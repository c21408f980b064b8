/* Idle partitions (consensus/sleep.c): periods in which clients leave a partition alone, and the
 * checks that sleep delays neither elections nor writes. */
#include <inttypes.h>

#include "base/murmur2.h"
#include "consensus/group_impl.h"
#include "consensus/transport_impl.h"
#include "nodes/broker/broker_priv.h"
#include "sim.h"

#define SLACK_MS 400 /* for ticks and the network's delay */

/* One replica's sleep. */
struct sleeper {
    bool sleeps;
    uint64_t leader_tick_ns; /* of the leader's transport, when last seen */
    uint64_t justified_ns;   /* by the own transport's clock: when its peers were last in order */
    uint64_t written_ns;     /* the same: when it was last awake, or had no unfinished write */
};

static struct sleeper sleepers[SIM_NODES_MAX + 1][SIM_GROUPS_MAX];

/* Three periods of four. Long ones let the partition close its files. */
bool group_is_left_alone(unsigned group)
{
    uint64_t period_ns = (1500 + sim.seed % 16 * 500) * SIM_MS;
    uint64_t key[] = {sim.seed, group, (sim.now_ns + group * SIM_S) / period_ns};
    return sim.options.idle && !sim.healing && murmur2(key, sizeof(key)) % 4 != 0;
}

/* The leader runs, reaches this node, and sleeps in the same term. */
static bool leader_is_in_order(struct sleeper *s, unsigned group, const struct group *g)
{
    uint32_t id = g->sleep.leader_id;
    const struct process *p = sim.machines[id].process;
    const struct replica *r = p != NULL && p->broker != NULL ? replica_of(p, group) : NULL;
    if (r == NULL || r->group == NULL || sim.cut[id][g->self_id]) {
        return false;
    }
    const struct group *leader = r->group;
    bool runs = leader->transport->clock_ns != s->leader_tick_ns;
    s->leader_tick_ns = leader->transport->clock_ns;
    return runs && group_sleeps(leader) && group_is_leader(leader) && leader->term == g->term;
}

static bool hears_its_followers(const struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (g->peers[i]->shares_sleep && sim.cut[g->peers[i]->id][g->self_id]) {
            return false;
        }
    }
    return true;
}

/* Only heartbeats replace lost entries and commits. */
static void check_writes(struct sleeper *s, unsigned group, const struct group *g)
{
    raft_index reached = g->raft.commit_index;
    for (unsigned i = 0; g->sleep.leader_id == g->self_id && i < g->n_peers; i++) {
        if (g->peers[i]->shares_sleep && g->peers[i]->match < reached) {
            reached = g->peers[i]->match;
        }
    }
    uint64_t now_ns = transport_clock_ns(g->transport);
    if (!s->sleeps || reached == storage_last(g)) {
        s->written_ns = now_ns;
    }
    if (now_ns > s->written_ns + (g->options.heartbeat_ms + SLACK_MS) * SIM_MS) {
        sim_violate(SIM_STUCK, "%s on node %u sleeps although a write is late", group_text(group),
                    g->self_id);
    }
}

void check_sleep(unsigned group, const struct group *g)
{
    struct sleeper *s = &sleepers[g->self_id][group];
    uint64_t now_ns = g->transport->clock_ns;
    bool slept = s->sleeps;
    s->sleeps = group_sleeps(g);
    sim.count.sleeps += s->sleeps && !slept;
    check_writes(s, group, g);
    bool leads = g->sleep.leader_id == g->self_id;
    if (!s->sleeps || !slept ||
        (leads ? hears_its_followers(g) : leader_is_in_order(s, group, g))) {
        s->justified_ns = now_ns;
        return;
    }
    uint64_t waited_ms = (now_ns - s->justified_ns) / SIM_MS;
    if (waited_ms > g->options.election_ms + SLACK_MS) {
        sim_violate(SIM_STUCK,
                    "%s on node %u has slept for %" PRIu64 " ms out of contact; leader: %u",
                    group_text(group), g->self_id, waited_ms, g->sleep.leader_id);
    }
}
