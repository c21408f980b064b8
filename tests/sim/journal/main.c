/* The course of a run: faults, then calm, and then the stream ends. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "campaign.h"
#include "model.h"

#define TROUBLE_S  60
#define RECOVERY_S 60
#define STEADY_S   3
#define OUTAGE_S   6

struct model model;

/* Usually at a home. */
static void start_worker(void)
{
    const struct model_node *n = &model.nodes[sim_between(1, N_NODES)];
    if (n->process != NULL && !lasts(n->isolated_ns) && (n->role == ROLE_HOME || sim_one_in(8))) {
        writer_start(n->id);
    }
}

static void on_tick(struct event *event)
{
    const struct worker *w = model.log->worker;
    faults_tick();
    if ((w->is_replaced || w->is_closed) && !model.log->is_open && !lasts(model.no_quorum_ns)) {
        start_worker();
    }
    event_at(event, NULL, sim.now_ns + TICK_NS, on_tick, NULL);
}

/* Every home shows new video. */
static bool plays(void)
{
    const struct worker *w = model.log->worker;
    uint64_t next = w->next[0];
    sim_run_until(sim.now_ns + (STEADY_S * SIM_S));
    for (unsigned id = 1; id <= N_NODES; id++) {
        if (model.nodes[id].role == ROLE_HOME && model.nodes[id].shown[0] <= next) {
            return false;
        }
    }
    return w == model.log->worker && !w->is_replaced && model.n_failures == 0;
}

static void await_playing(void)
{
    uint64_t limit_ns = sim.now_ns + (RECOVERY_S * SIM_S);
    while (sim.violation == 0 && !plays()) {
        if (!lasts(limit_ns)) {
            sim_violate(SIM_STUCK, "the homes show no new video");
        }
    }
}

static void check_recovery(void)
{
    await_playing();
    /* Among other faults, the network is rarely calm for as long as check_resuming waits. */
    if (sim_one_in(8)) {
        faults_kill_homes(sim.now_ns + (OUTAGE_S * SIM_S));
        await_playing();
    }
    /* Now that can't come from the log. */
    sim_run_until(sim.now_ns + (STEADY_S * SIM_S));
    model.disks_stuck_ns = UINT64_MAX;
    if (!model.is_hasty && !plays() && !plays()) {
        sim_violate(SIM_STALLED, "the homes wait for the disks");
    }
    model.disks_stuck_ns = 0;
    struct worker *w = model.log->worker;
    journal_sender_finish(&w->sender);
    sim_run_until(sim.now_ns + (STEADY_S * SIM_S));
    if (!w->is_closed) {
        sim_violate(SIM_STUCK, "the last journal stays open");
    }
}

static void run(void)
{
    static struct event tick;
    unsigned n_homes = sim_one_in(2) ? 3 : (unsigned)sim_between(1, SIM_NODES_MAX);
    sim.n_nodes = sim.options.nodes != 0 ? sim.options.nodes : n_homes;
    sim.faults = (uint32_t)(sim_random() >> 32);
    model.is_hasty = sim_one_in(8);
    sim_say("%u homes", sim.n_nodes);
    log_init();
    for (unsigned id = 1; id <= N_NODES; id++) {
        model.nodes[id] = (struct model_node){
            .id = id, .role = id <= sim.n_nodes ? ROLE_HOME : ROLE_NONE, .view = model.log};
        home_boot(&model.nodes[id]);
    }
    writer_start(1);
    event_at(&tick, NULL, sim.now_ns, on_tick, NULL);
    sim_run_until(sim.now_ns + (TROUBLE_S * SIM_S));
    sim.healing = true;
    model.disks_stuck_ns = 0;
    sim_run_until(MAX(sim.now_ns, model.no_quorum_ns));
    check_recovery();
}

static void say_options(const struct sim_options *options)
{
    (void)options;
    printf(" --journal");
}

static void say_mean(const struct sim_options *options, const struct sim_counts *sum,
                     unsigned n_runs)
{
    (void)options;
    printf("%" PRIu64 " entries shown, %.1f complete and %.1f incomplete journals\n",
           sum->parts / n_runs, (double)sum->commits / n_runs, (double)sum->aborts / n_runs);
}

int main(int argc, char **argv)
{
    static const struct sim_mode mode = {"with --journal, --nodes counts the homes, and may be 1\n",
                                         run, say_options, say_mean};
    static const struct option names[] = {
        CAMPAIGN_OPTIONS,
        {"journal", no_argument, NULL, 'm'}, /* by it, ./dev sim has chosen this program */
        {NULL, 0, NULL, 0},
    };
    struct campaign campaign = campaign_default(&mode);
    for (int letter; (letter = getopt_long(argc, argv, "", names, NULL)) != -1;) {
        if (letter != 'm') {
            campaign_take_option(&campaign, letter);
        }
    }
    if (optind != argc) {
        campaign_usage(&campaign);
    }
    return campaign_run(&campaign);
}
