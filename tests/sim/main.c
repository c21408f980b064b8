/* The simulator of the log: brokers and their clients. */
#include <inttypes.h>
#include <stdio.h>

#include "campaign.h"

#ifdef WEIR_FAULTS
#include "consensus/group_impl.h"
#endif

#define HEAL_S 90

/* --- One run --- */

/* After all faults have ended: everything must make progress and converge in time. */
static void run_heal(void)
{
    const char *why = "";
    nemesis_heal();
    uint64_t end = sim.now_ns + HEAL_S * SIM_S;
    sim_run_until(sim.now_ns + 2 * SIM_S);
    workload_end();
    while (sim.violation == 0 && sim.now_ns < end) {
        sim_run_until(sim.now_ns + SIM_S / 2);
        for (unsigned i = 1; i <= sim.n_nodes; i++) {
            if (check_failed_replica(i) != NULL) {
                machine_crash(&sim.machines[i], CRASH_KILL, 100 * SIM_MS);
            }
        }
        if (workload_done() && check_converged(&why)) {
            check_end();
            return;
        }
    }
    const char *missing = workload_missing();
    check_say();
    sim_violate(SIM_STUCK, "%u s after the last fault: %s", HEAL_S,
                missing != NULL ? missing : why);
}

static void run_faults(const struct sim_options *options)
{
    cluster_init();
    check_init();
    nemesis_init();
    workload_init();
    if (options->clone) {
        clone_init();
    }
    if (options->disks) {
        disks_init();
    }
    for (unsigned i = 1; i <= sim.n_nodes; i++) {
        machine_boot_in(&sim.machines[i], sim_below(300 * SIM_MS));
    }
    uint64_t seconds = options->seconds != 0 ? options->seconds : sim_between(8, 25);
    sim_run_until(sim.now_ns + seconds * SIM_S);
    if (sim.violation == 0 && options->clone) {
        clone_check_end();
    }
    if (sim.violation == 0) {
        run_heal();
    }
}

/* Some seeds have options of their own, unless the command line excludes damage. */
static void choose_options(struct sim_options *o)
{
    o->idle = o->idle || sim.seed % 8 == 5;
    if (sim.seed % 8 == 6 && (o->faults_off & SIM_DAMAGE) == 0 && o->fronts == 0) {
        o->disks = true;
        if (o->nodes == 0 && sim.seed % 32 == 14) {
            o->nodes = 1;
        }
    }
}

static void run(void)
{
    choose_options(&sim.options);
    if (sim.options.fronts > 0) {
        homes_run();
    } else {
        run_faults(&sim.options);
    }
}

/* Prints the other options that reproduce the run. */
static void say_options(const struct sim_options *o)
{
    if (o->named) {
        printf(" --named");
    }
    if (o->trim) {
        printf(" --trim");
    }
    if (o->transactions) {
        printf(" --transactions");
    }
    if (o->disks) {
        printf(" --disks");
    }
    if (o->idle) {
        printf(" --idle");
    }
    if (o->clone) {
        printf(" --clone");
    }
    if (o->busy) {
        printf(" --busy");
    }
    if (o->fronts != 0) {
        printf(" --fronts %u", o->fronts);
    }
    if (o->seconds != 0) {
        printf(" --trouble %u", o->seconds);
    }
    if (o->faults_off != 0) {
        printf(" --without %#x", o->faults_off);
    }
}

/* --- The command line --- */

static const char usage[] =
    "  --streams        whole nodes with live streams; it has options of its own\n"
    "  --named          all clients share one producer name\n"
    "  --trim           one topic is trimmed on request, like those of the views\n"
    "  --transactions   clients also write and read in transactions\n"
    "  --disks          bad sectors, older copies and deleted topics, as in every eighth seed\n"
    "  --idle           partitions are often idle, as in every eighth seed\n"
    "  --clone          a second process starts from a copy of a node's disk\n"
    "  --fronts N       N front nodes, 8 to 4096, lose one of four zones\n"
    "  --busy           with --fronts: they get unequal loads instead\n"
    "  --trouble S      simulated seconds with faults; default: by seed\n"
    "  --without BITS   disable faults (enum sim_fault in tests/sim/sim.h)\n"
    "  --without-guard N  in sim_faults: disable a guard of docs/internals/consensus.md\n";

static void take_fronts(struct campaign *o, const char *text)
{
    o->run.fronts = (unsigned)campaign_number(o, text);
    if (o->run.fronts < 8 || o->run.fronts > 4096) {
        campaign_usage(o);
    }
}

#ifdef WEIR_FAULTS
bool group_no_memory(void)
{
    return false;
}
#endif

static void take_option(struct campaign *o, int c)
{
    switch (c) {
    case 'N':
        o->run.named = true;
        break;
    case 'T':
        o->run.trim = true;
        break;
    case 'X':
        o->run.transactions = true;
        break;
    case 'D':
        o->run.disks = true;
        break;
    case 'I':
        o->run.idle = true;
        break;
    case 'c':
        o->run.clone = true;
        break;
    case 'U':
        o->run.busy = true;
        break;
    case 'H':
        take_fronts(o, optarg);
        break;
    case 't':
        o->run.seconds = (unsigned)campaign_number(o, optarg);
        break;
    case 'w':
        o->run.faults_off |= (uint32_t)campaign_number(o, optarg);
        break;
#ifdef WEIR_FAULTS
    case 'g':
        group_guards_off |= 1u << (campaign_number(o, optarg) & 31);
        break;
#endif
    default:
        campaign_take_option(o, c);
    }
}

static void parse(int argc, char **argv, struct campaign *o)
{
    static const struct option names[] = {
        CAMPAIGN_OPTIONS,
        {"named", no_argument, NULL, 'N'},
        {"trim", no_argument, NULL, 'T'},
        {"transactions", no_argument, NULL, 'X'},
        {"disks", no_argument, NULL, 'D'},
        {"idle", no_argument, NULL, 'I'},
        {"clone", no_argument, NULL, 'c'},
        {"fronts", required_argument, NULL, 'H'},
        {"busy", no_argument, NULL, 'U'},
        {"trouble", required_argument, NULL, 't'},
        {"without", required_argument, NULL, 'w'},
        {"without-guard", required_argument, NULL, 'g'},
        {NULL, 0, NULL, 0},
    };
    int c;
    while ((c = getopt_long(argc, argv, "", names, NULL)) != -1) {
        take_option(o, c);
    }
    if (o->run.clone) {
        o->run.nodes = SIM_CLONE_NODES;
        o->run.faults_off |= SIM_FAULTS_ALL & ~SIM_CLONE_FAULTS;
        o->run.seconds = SIM_CLONE_SECONDS;
    }
    if (optind != argc) {
        campaign_usage(o);
    }
}

static void say_mean(const struct sim_options *o, const struct sim_counts *sum, unsigned n_runs)
{
    printf("%" PRIu64 " entries committed, %" PRIu64 " records acknowledged, %" PRIu64 " unknown, ",
           sum->committed / n_runs, sum->acked / n_runs, sum->unknown / n_runs);
    printf("%" PRIu64 " consumed, %" PRIu64 " crashes, %" PRIu64 " elections, %" PRIu64 " sleeps\n",
           sum->consumed / n_runs, sum->crashes / n_runs, sum->elections / n_runs,
           sum->sleeps / n_runs);
    if (o->disks) {
        printf("in all: %" PRIu64 " failed reads, %" PRIu64 " older copies, %" PRIu64
               " deleted topics\n",
               sum->failed_reads, sum->old_copies, sum->deleted_topics);
    }
    if (o->transactions) {
        printf("a run: %" PRIu64 " transactions committed, %" PRIu64 " aborted\n",
               sum->commits / n_runs, sum->aborts / n_runs);
    }
}

int main(int argc, char **argv)
{
    static const struct sim_mode mode = {usage, run, say_options, say_mean};
    struct campaign campaign = campaign_default(&mode);
    parse(argc, argv, &campaign);
    return campaign_run(&campaign);
}
