/* The course of a run with streams, and its options. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "campaign.h"
#include "faults.h"
#include "requests.h"
#include "story.h"
#include "streams.h"

#define FAULTS_PER_RUN 3
#define FOUNDING_S     5
#define START_LIMIT_S  40
/* An fsync then takes 50 ms on average. */
#define LOADED_DISK_SLOWNESS 100

static const char *only_fault; /* NULL: several, by seed */
static const char *story;      /* NULL: by seed, or none with `only_fault` */

static const char usage[] =
    "with --streams:\n"
    "  --nodes 1        a site with a single node\n"
    "  --only KIND      one fault of that kind (tests/sim/streams/faults.c)\n"
    "  --story STEP,... only a fault during which this happens (tests/sim/streams/story.c)\n"
    "  --story any      the same, with steps by seed\n";

static bool is_loaded(void)
{
    return sim.seed % 2 == 0;
}

unsigned streams_count(void)
{
    return sim.n_nodes * (is_loaded() ? STREAMS_PER_NODE_MAX : 1);
}

static void start_nodes(void)
{
    unsigned n_nodes = sim_one_in(3) ? (unsigned)sim_between(4, SIM_NODES_MAX) : 3;
    sim.n_nodes = sim.options.nodes != 0 ? sim.options.nodes : n_nodes;
    sim.n_shards = sim.options.shards != 0 ? sim.options.shards : 1 + (sim.seed % 4 == 3);
    sim.n_clients = 1;
    unsigned n_with_log = sim_one_in(2) ? sim.n_nodes : MIN(sim.n_nodes, 3);
    sim_say("%u nodes, %u with the log, %u shards, %u streams", sim.n_nodes, n_with_log,
            sim.n_shards, streams_count());
    machines_init();
    nodes_configure(n_with_log);
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        struct machine *m = &sim.machines[id];
        m->disk.capacity = STREAMS_DISK_BYTES;
        m->wall_ms = -(int64_t)(m->offset_ns / SIM_MS); /* the wall clocks agree */
        machine_boot_in(m, sim_below(300 * SIM_MS));
    }
}

/* Stream k begins at node k % n. Every pair of an encoder's and a viewer's node occurs. */
static void start_clients(struct event *event)
{
    struct env *env = &event->owner->env;
    unsigned n = sim.n_nodes, viewers_each = is_loaded() ? 1 : n;
    encoders_start(env, streams_count());
    requests_start(env);
    for (unsigned stream = 0; stream < streams_count(); stream++) {
        for (unsigned i = 0; i < viewers_each; i++) {
            viewer_start(env, stream, 1 + (stream / n + i) % n);
        }
    }
}

static bool start_streams(void)
{
    static struct event start;
    struct process *clients = process_new(&sim.machines[sim.n_nodes + 1]);
    event_at(&start, clients, sim.now_ns + FOUNDING_S * SIM_S, start_clients, NULL);
    sim_run_until(start.due_ns + SIM_S);
    if (!run_until_steady(START_LIMIT_S)) {
        return false;
    }
    if (!is_loaded()) {
        return true;
    }
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        sim.machines[id].disk.slow = LOADED_DISK_SLOWNESS;
    }
    return run_until_steady(START_LIMIT_S);
}

static void run_faults(void)
{
    const struct fault_kind *only = only_fault != NULL ? fault_kind_named(only_fault) : NULL;
    if (story != NULL) {
        story_run(only, story);
        return;
    }
    if (only != NULL) {
        fault_run(only);
        story_end_quietly();
        return;
    }
    for (unsigned i = 0; i < FAULTS_PER_RUN && sim.violation == 0; i++) {
        fault_run(fault_kind_random());
    }
    story_run(NULL, STORY_BY_SEED);
}

static void run(void)
{
    (void)clearenv(); /* WEIR_* variables would configure the nodes */
    host_enter_folder(".");
    start_nodes();
    if (!start_streams()) {
        sim_violate(SIM_STUCK, "the streams don't play, without any fault");
    }
    run_faults();
    audit_frames();
    host_leave_folder();
}

static void say_options(const struct sim_options *options)
{
    (void)options;
    printf(" --streams");
    if (only_fault != NULL) {
        printf(" --only %s", only_fault);
    }
    if (story != NULL) {
        printf(" --story %s", story);
    }
}

static void say_mean(const struct sim_options *options, const struct sim_counts *sum,
                     unsigned n_runs)
{
    (void)options;
    printf("%" PRIu64 " parts played\n", sum->parts / n_runs);
}

static bool is_possible(const struct fault_kind *kind, unsigned n_nodes)
{
    return kind != NULL && (n_nodes != 1 || kind->fits_one_node);
}

static void parse(int argc, char **argv, struct campaign *campaign)
{
    static const struct option names[] = {
        CAMPAIGN_OPTIONS,
        {"streams", no_argument, NULL, 'm'}, /* by it, ./dev sim has chosen this program */
        {"only", required_argument, NULL, 'o'},
        {"story", required_argument, NULL, 'y'},
        {NULL, 0, NULL, 0},
    };
    for (int letter; (letter = getopt_long(argc, argv, "", names, NULL)) != -1;) {
        if (letter == 'o') {
            only_fault = optarg;
        } else if (letter == 'y') {
            story = optarg;
        } else if (letter != 'm') {
            campaign_take_option(campaign, letter);
        }
    }
    if (optind != argc || (story != NULL && !story_is_valid(story)) ||
        (only_fault != NULL && !is_possible(fault_kind_named(only_fault), campaign->run.nodes))) {
        campaign_usage(campaign);
    }
}

int main(int argc, char **argv)
{
    static const struct sim_mode mode = {usage, run, say_options, say_mean};
    struct campaign campaign = campaign_default(&mode);
    const char *temporary = getenv("TMPDIR");
    parse(argc, argv, &campaign);
    /* A run that crashes leaves its own folder in this one. */
    host_enter_folder(temporary != NULL ? temporary : "/tmp");
    int status = campaign_run(&campaign);
    host_leave_folder();
    return status;
}
