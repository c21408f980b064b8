/* With --disks: the victim's disk gets bad sectors, and parts of it go back to an older copy.
 *
 * The copy is taken while the node runs, like a snapshot of a virtual machine. It is put back after
 * a clean stop, and only where docs/internals/consensus.md promises that it is noticed.
 *
 * A single node loses no record by a fault of a file. If a replica's folder is older or missing,
 * that partition must wait until the operator returns the right folder. */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "consensus/group_impl.h"
#include "nodes/broker/broker_priv.h"
#include "sim.h"

static struct {
    bool exists;
    struct disk disk;
    uint64_t last[SIM_GROUPS_MAX]; /* index; 0: it had no such replica */
    uint32_t lineage[SIM_SHARDS_MAX], step[SIM_SHARDS_MAX];
} copy;

static char prefix[PATH_MAX]; /* of the paths that go back at the next stop */
static struct disk right;     /* a single node's files before a folder went back */
static struct event next, operator_comes;
static bool awaits_operator;

bool disks_await_operator(void)
{
    return awaits_operator;
}

static const struct partition *partition_on(const struct process *p, unsigned group)
{
    const struct replica *r = replica_of(p, group);
    return r != NULL && r->group != NULL ? r->group->partition : NULL;
}

static void take_copy(struct machine *m)
{
    const struct process *p = m->process;
    sim_say("machine %u: its disk is copied", m->id);
    disk_init(&copy.disk, m->disk.capacity);
    disk_copy(&copy.disk, &m->disk);
    copy.exists = true;
    for (unsigned i = 0; i < sim.n_groups; i++) {
        const struct partition *partition = partition_on(p, i);
        copy.last[i] = partition != NULL ? partition_last_index(partition).v : 0;
    }
    for (unsigned k = 0; k < sim.n_shards; k++) {
        const struct vote_slot *own = &p->shards[k]->history.own;
        copy.lineage[k] = (uint32_t)own->vote;
        copy.step[k] = (uint32_t)own->term;
    }
}

/* --- Which copies must be noticed --- */

static bool remembers_later(const struct broker *peer, unsigned victim, unsigned shard)
{
    for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
        const struct history_peer *known = &peer->history.peers[i];
        const struct vote_slot *slot = &known->slot;
        if (known->group != 0 && slot->term >> 32U == victim && vote_log_settled(slot)) {
            const bool is_same_lineage = slot->vote >> 32U == copy.lineage[shard];
            return is_same_lineage ? (uint32_t)slot->term > copy.step[shard]
                                   : (uint32_t)slot->vote == copy.lineage[shard];
        }
    }
    return false;
}

/* The node has announced a later step to every peer (nodes/broker/cluster/history.h). */
static bool peers_know_later(unsigned victim)
{
    for (unsigned i = 1; i <= sim.n_nodes; i++) {
        const struct process *p = sim.machines[i].process;
        for (unsigned k = 0; k < sim.n_shards && i != victim; k++) {
            if (p == NULL || p->broker == NULL || !remembers_later(p->shards[k], victim, k)) {
                return false;
            }
        }
    }
    return true;
}

static bool has_committed_more(const struct process *p, unsigned group)
{
    const struct partition *partition = partition_on(p, group);
    return partition != NULL && copy.last[group] > 0 &&
           vote_log_knows_later(&replica_of(p, group)->group->votes, copy.last[group]);
}

/* --- Faults of a stopped node --- */

static void spoil(struct machine *m)
{
    const char *path = disk_any_file(&m->disk, sim.n_nodes == 1);
    if (path != NULL) {
        struct inode *inode = disk_find(&m->disk, path);
        inode_spoil(inode);
        sim_say("%s: the block before byte %llu can't be read", path,
                (unsigned long long)inode->bad_end);
    }
}

static void put_back(struct machine *m)
{
    sim_say("%s goes back to the copy", prefix);
    disk_replace(&m->disk, &copy.disk, prefix);
    sim.count.old_copies++;
}

static void on_operator(struct event *event)
{
    struct machine *m = event->data;
    machine_crash(m, CRASH_KILL, sim_between(10, 500) * SIM_MS);
    sim_say("%s is the right one again", prefix);
    disk_replace(&m->disk, &right, prefix);
    awaits_operator = false;
}

static void displace_folder(struct machine *m)
{
    disk_init(&right, m->disk.capacity);
    disk_replace(&right, &m->disk, prefix);
    if (sim_one_in(3)) {
        sim_say("%s is missing", prefix);
        disk_replace(&m->disk, &(struct disk){0}, prefix);
    } else {
        put_back(m);
    }
    awaits_operator = true;
    event_at(&operator_comes, NULL, sim.now_ns + sim_between(500, 4000) * SIM_MS, on_operator, m);
}

/* --- Choosing --- */

static void stop_for(struct machine *m, void (*fault)(struct machine *m))
{
    m->fault_due = fault;
    node_stop(m);
}

static void choose_file(struct machine *m)
{
    const char *path = disk_any_file(&copy.disk, sim.n_nodes == 1);
    if (path != NULL && (strstr(path, "/votes") == NULL || peers_know_later(m->id))) {
        (void)snprintf(prefix, sizeof(prefix), "%s", path);
        stop_for(m, put_back);
    }
}

/* The files that know a log's start are few, so choose_file seldom hits them. */
static void choose_start(struct machine *m)
{
    const unsigned first = (unsigned)sim_below(sim.n_groups);
    for (unsigned i = 0; i < sim.n_groups; i++) {
        const unsigned group = (first + i) % sim.n_groups;
        if (check_start_offset(group) > 0) {
            (void)snprintf(prefix, sizeof(prefix), "/n%u/log/%s/%s", m->id, group_text(group),
                           sim_one_in(3) ? "meta" : "begin");
            stop_for(m, put_back);
            return;
        }
    }
}

static void choose_folder(struct machine *m)
{
    const bool takes_keyed = sim.keys > 0 && sim_one_in(3);
    const unsigned group = takes_keyed ? group_index("keyed") : (unsigned)sim_below(sim.n_groups);
    if (has_committed_more(m->process, group)) {
        (void)snprintf(prefix, sizeof(prefix), "/n%u/log/%s/", m->id, group_text(group));
        stop_for(m, sim.n_nodes == 1 ? displace_folder : put_back);
    }
}

static void choose_node(struct machine *m)
{
    if (sim.n_nodes > 1 && peers_know_later(m->id)) {
        (void)snprintf(prefix, sizeof(prefix), "/n%u/", m->id);
        stop_for(m, put_back);
    }
}

static void choose_sector(struct machine *m)
{
    stop_for(m, spoil);
}

static void on_next(struct event *event)
{
    static void (*const choices[])(struct machine *m) = {
        choose_sector, choose_sector, choose_file, choose_start,
        choose_folder, choose_folder, choose_node, choose_node,
    };
    struct machine *m = nemesis_victim();
    const struct process *p = m->process;
    if (sim.healing) {
        return;
    }
    if (p != NULL && p->broker != NULL && m->fault_due == NULL && !awaits_operator) {
        if (!copy.exists || sim_one_in(8)) {
            take_copy(m);
        } else {
            choices[sim_below(sizeof(choices) / sizeof(choices[0]))](m);
        }
    }
    event_at(event, NULL, sim.now_ns + sim_below(3 * SIM_S), on_next, NULL);
}

void disks_init(void)
{
    event_at(&next, NULL, sim_between(1000, 3000) * SIM_MS, on_next, NULL);
}
