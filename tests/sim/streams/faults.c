/* The faults of a run with streams, and the video that each may cost.
 *
 *   steady -> fault -> healed -> steady again, within RECOVERY_LIMIT_S
 *
 * While a majority of the homes works, all losses of viewers count, up to the kind's limit.
 * Otherwise they count from the end of the fault, up to its length again and AFTERMATH_S. */
#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "faults.h"
#include "frames.h"
#include "streams.h"

#define FAILOVER_S       6
#define UNNOTICED_S      1
#define AFTERMATH_S      3
#define STEADY_S         4
#define RECOVERY_LIMIT_S 30
#define CHECK_NS         (250 * SIM_MS)
/* An fsync takes 0.2 to 2 s on average. */
#define SLOWNESS_MIN 400
#define SLOWNESS_MAX 4000
/* An fsync of video takes 1.5 to 10 s on average. */
#define VIDEO_SLOWNESS_MIN 3000
#define VIDEO_SLOWNESS_MAX 20000
/* Below media.free_mib_min, and above log.free_mib_min. */
#define FULL_DISK_FREE_BYTES (750ULL << 20)
#define SPACE_NOTICED_MS     6000 /* a disk that has refused a put is avoided for a while */
#define CRASH_SEGMENTS_MAX   2
#define ANY_SEGMENTS         UINT_MAX

/* --- The kinds --- */

static void pause_disks(const struct fault *f)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        sim.machines[id].disk.stuck_until_ns = sim.now_ns + f->length_ns;
    }
}

static void slow_disk(const struct fault *f)
{
    f->node->disk.slow = (unsigned)sim_between(SLOWNESS_MIN, SLOWNESS_MAX);
    sim_say("fault: syncs are %u times slower", f->node->disk.slow);
}

static void slow_disks(const struct fault *f)
{
    slow_disk(f);
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        sim.machines[id].disk.slow = f->node->disk.slow;
    }
}

static void pause_video_disks(const struct fault *f)
{
    (void)f;
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        sim.machines[id].disk.is_video_stuck = true;
    }
}

static void slow_video_disks(const struct fault *f)
{
    (void)f;
    const unsigned slowness = (unsigned)sim_between(VIDEO_SLOWNESS_MIN, VIDEO_SLOWNESS_MAX);
    sim_say("fault: syncs of video are %u times slower", slowness);
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        sim.machines[id].disk.video_slow = slowness;
    }
}

static void fill_disk(const struct fault *f)
{
    f->node->disk.capacity = disk_used(&f->node->disk) + FULL_DISK_FREE_BYTES;
}

static void fill_disks(const struct fault *f)
{
    (void)f;
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        fill_disk(&(struct fault){.node = &sim.machines[id]});
    }
}

static void freeze_disk(const struct fault *f)
{
    f->node->disk.stuck_until_ns = sim.now_ns + f->length_ns;
}

static void cut_one_way(const struct fault *f)
{
    sim.cut[f->node->id][f->peer->id] = true;
}

static void cut_link(const struct fault *f)
{
    sim.cut[f->node->id][f->peer->id] = sim.cut[f->peer->id][f->node->id] = true;
}

static void cut_port(const struct fault *f)
{
    static const uint16_t ports[] = {PORT_PEER, PORT_BROKER, PORT_HTTP};
    sim.cut_port = ports[sim_below(sizeof(ports) / sizeof(ports[0]))];
    sim_say("fault: only port %u", sim.cut_port);
    cut_link(f);
}

static void lose_large_packets(const struct fault *f)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        sim.small_mtu[f->node->id][id] = sim.small_mtu[id][f->node->id] = id != f->node->id;
    }
}

static void cut_all_links(const struct fault *f)
{
    (void)f;
    for (unsigned from = 1; from <= sim.n_nodes; from++) {
        for (unsigned to = 1; to <= sim.n_nodes; to++) {
            sim.cut[from][to] = from != to;
        }
    }
}

/* The log has no quorum, but the homes reach each other. */
static void cut_raft(const struct fault *f)
{
    sim.cut_port = PORT_PEER;
    cut_all_links(f);
}

static void kill_node(const struct fault *f)
{
    machine_crash(f->node, CRASH_KILL, f->length_ns);
}

/* How long an encoder waits for a silent machine is not up to the cluster. */
static void cut_power(const struct fault *f)
{
    machine_crash(f->node, CRASH_POWER, f->length_ns);
    encoders_leave(f->node->id);
}

static void kill_others(const struct fault *f)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        if (id != f->node->id) {
            machine_crash(&sim.machines[id], CRASH_KILL, f->length_ns);
        }
    }
}

static void kill_all(const struct fault *f)
{
    kill_others(f);
    kill_node(f);
}

static void cut_all_power(const struct fault *f)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        cut_power(&(struct fault){.node = &sim.machines[id], .length_ns = f->length_ns});
    }
}

/* Some outlast media.grace_ms, and the timeout of the log's client. */
static const struct fault_kind kinds[] = {
    {"pause", pause_disks, REACH_NONE, 5, 60, .loss_max_s = UNNOTICED_S, .fits_one_node = true},
    {"slow", slow_disk, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S},
    {"slow-all", slow_disks, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S, .fits_one_node = true},
    {"video-pause", pause_video_disks, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S,
     .fits_one_node = true, .spares_log = true},
    {"video-slow", slow_video_disks, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S,
     .fits_one_node = true, .spares_log = true},
    {"frozen", freeze_disk, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S},
    {"full", fill_disk, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S},
    {"full-all", fill_disks, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S,
     .unrecorded_max = ANY_SEGMENTS, .fits_one_node = true},
    {"quorum", cut_raft, REACH_NONE, 10, 60, .loss_max_s = UNNOTICED_S},
    {"link", cut_link, REACH_NONE, 10, 40, .loss_max_s = FAILOVER_S},
    {"one-way", cut_one_way, REACH_NONE, 10, 40, .loss_max_s = FAILOVER_S},
    {"port", cut_port, REACH_NONE, 10, 40, .loss_max_s = FAILOVER_S},
    {"packets", lose_large_packets, REACH_NONE, 10, 40, .loss_max_s = FAILOVER_S},
    {"split", cut_all_links, REACH_MAJORITY, 5, 40, .may_move_encoders = true},
    {"kill", kill_node, REACH_NODE, 1, 20, .loss_max_s = FAILOVER_S, .may_move_encoders = true},
    {"power", cut_power, REACH_NODE, 5, 40, .loss_max_s = FAILOVER_S, .may_move_encoders = true},
    {"kill-others", kill_others, REACH_MAJORITY, 10, 40, .unrecorded_max = CRASH_SEGMENTS_MAX,
     .may_move_encoders = true},
    {"kill-all", kill_all, REACH_MAJORITY, 10, 15, .unrecorded_max = CRASH_SEGMENTS_MAX,
     .may_move_encoders = true, .fits_one_node = true},
    {"power-all", cut_all_power, REACH_MAJORITY, 10, 15, .unrecorded_max = CRASH_SEGMENTS_MAX,
     .may_move_encoders = true, .fits_one_node = true},
};
#define N_KINDS (sizeof(kinds) / sizeof(kinds[0]))

const struct fault_kind *fault_kind_named(const char *name)
{
    for (size_t i = 0; i < N_KINDS; i++) {
        if (strcmp(kinds[i].name, name) == 0) {
            return &kinds[i];
        }
    }
    return NULL;
}

const struct fault_kind *fault_kind_random(void)
{
    for (;;) {
        const struct fault_kind *kind = &kinds[sim_below(N_KINDS)];
        if (sim.n_nodes > 1 || kind->fits_one_node) {
            return kind;
        }
    }
}

/* --- The bounds --- */

static double seconds(uint64_t ns)
{
    return (double)ns / 1e9;
}

bool run_until_steady(unsigned limit_s)
{
    uint64_t limit_ns = sim.now_ns + limit_s * SIM_S, since_ns = sim.now_ns;
    while (sim.violation == 0 && since_ns < limit_ns) {
        uint64_t lost_ns = viewers_total_loss_ns();
        sim_run_until(sim.now_ns + CHECK_NS);
        if (viewers_total_loss_ns() > lost_ns) {
            since_ns = sim.now_ns;
        } else if (sim.now_ns >= since_ns + STEADY_S * SIM_S) {
            return true;
        }
    }
    return false;
}

static void report(const struct fault *f, struct viewer_loss loss, const char *verdict)
{
    sim_violate(SIM_STALLED, "%s for %.1f s: " CHANNEL_FORMAT " lost %.1f s at n%u; %s",
                f->kind->name, seconds(f->length_ns), loss.stream, seconds(loss.ns), loss.node,
                verdict);
}

static struct viewer_loss worst_loss(const struct fault *f)
{
    return viewers_worst_loss(f->kind->reach == REACH_NODE ? f->node->id : 0);
}

static void check_loss(const struct fault *f)
{
    struct viewer_loss loss = worst_loss(f);
    bool had_majority = f->kind->reach != REACH_MAJORITY;
    if (had_majority && loss.ns > f->kind->loss_max_s * SIM_S) {
        report(f, loss, "a majority was working");
    } else if (!had_majority && loss.ns > f->length_ns + AFTERMATH_S * SIM_S) {
        report(f, loss, "the fault was over");
    }
}

static void on_check(struct event *event)
{
    check_loss(event->data);
    event_at(event, NULL, sim.now_ns + CHECK_NS, on_check, event->data);
}

/* --- The course of a fault --- */

struct fault fault_inject(const struct fault_kind *kind)
{
    uint64_t node = sim_below(sim.n_nodes);
    uint64_t peer = (node + sim_between(1, MAX(sim.n_nodes - 1, 1))) % sim.n_nodes;
    const struct fault f = {kind, &sim.machines[1 + node], &sim.machines[1 + peer],
                            sim_between(kind->shortest_s * SIM_S, kind->longest_s * SIM_S),
                            sim.machines[1 + node].disk.slow};
    audit_note_recorded();
    sim_say("fault: %s for %.1f s, node n%u, peer n%u", kind->name, seconds(f.length_ns),
            f.node->id, f.peer->id);
    viewers_reset_losses();
    kind->inject(&f);
    return f;
}

void fault_heal(const struct fault *f)
{
    sim_say("fault: healed");
    memset(sim.cut, 0, sizeof(sim.cut));
    memset(sim.small_mtu, 0, sizeof(sim.small_mtu));
    sim.cut_port = 0;
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        struct disk *d = &sim.machines[id].disk;
        d->slow = f->usual_slowness;
        d->video_slow = 0;
        d->is_video_stuck = false;
        d->capacity = STREAMS_DISK_BYTES;
    }
    if (f->kind->unrecorded_max > 0) {
        frames_allow_loss(f->kind->unrecorded_max == ANY_SEGMENTS ? SPACE_NOTICED_MS : 0);
    }
}

void fault_run(const struct fault_kind *kind)
{
    const unsigned disconnects = encoders_disconnects();
    struct fault f = fault_inject(kind);
    struct event check = {0};
    event_at(&check, NULL, sim.now_ns, on_check, &f);
    sim_run_until(sim.now_ns + f.length_ns);
    fault_heal(&f);
    if (kind->reach == REACH_MAJORITY) {
        viewers_reset_losses();
    }
    if (!run_until_steady(RECOVERY_LIMIT_S)) {
        report(&f, viewers_worst_loss(0), "the streams don't recover");
    }
    audit_recordings(kind->unrecorded_max);
    event_cancel(&check);
    sim_say("fault: %s has cost %.1f s", kind->name, seconds(worst_loss(&f).ns));
    if (!kind->may_move_encoders && encoders_disconnects() > disconnects) {
        sim_violate(SIM_ENDED, "%s: an encoder was disconnected", kind->name);
    }
}
