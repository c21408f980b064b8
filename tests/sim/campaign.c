#include "campaign.h"
#include "base/timing/timing.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/logging.h"

#define JOBS_MAX    8
#define RUN_SECONDS 60 /* of CPU time: a run that takes longer hangs */
#define EXIT_BAD    1
#define EXIT_USAGE  2

struct report {
    uint64_t trace, simulated_ns;
    unsigned violation;
    struct sim_counts count;
};

/* --- Many runs --- */

struct job {
    pid_t pid;
    int fd;
    uint64_t seed;
};

struct totals {
    unsigned done, bad;
    uint64_t first_bad, trace, simulated_ns;
    struct report sum;
};

/* Limits CPU time, not real time, because other processes may use the machine too. */
static void limit_time(void)
{
    struct itimerval limit = {.it_value = {.tv_sec = RUN_SECONDS}};
    (void)setitimer(ITIMER_PROF, &limit, NULL);
}

/* Half of the values keep their default. The ends of a range are as likely as all between them. */
static uint32_t draw_ms(const struct timing_row *row)
{
    switch (sim_below(8)) {
    case 0:
        return row->min_ms;
    case 1:
        return row->max_ms;
    case 2:
    case 3:
        return (uint32_t)sim_between(row->min_ms, row->max_ms);
    default:
        return row->default_ms;
    }
}

/* It has its own sequence of random numbers, so that a new row of the table does not change the
 * faults of every seed. */
static void vary_timing(void)
{
    const uint64_t random = sim.random;
    sim.random = ~random;
    for (unsigned i = 0; i < TIMINGS; i++) {
        const struct timing_row *row = &timing_table[i];
        const uint32_t ms = draw_ms(row);
        timing_set((enum timing)i, ms);
        if (ms != row->default_ms) {
            sim_say("timing: %s=%u", row->name, ms);
        }
    }
    sim.random = random;
}

static void start(struct job *job, const struct campaign *o, uint64_t seed)
{
    int fds[2];
    (void)fflush(stdout);
    if (pipe(fds) != 0 || (job->pid = fork()) < 0) {
        perror("sim");
        exit(EXIT_USAGE);
    }
    if (job->pid == 0) {
        struct sim_options options = o->run;
        options.seed = seed;
        limit_time();
        sim_init(&options);
        /* A violation must show the deliberate fault, and not an unusual timeout. */
        if (!o->has_fault) {
            vary_timing();
        }
        o->mode->run();
        const struct report report = {sim.trace, sim.now_ns, sim.violation, sim.count};
        (void)fflush(stdout);
        ssize_t n = write(fds[1], &report, sizeof(report));
        _exit(n == (ssize_t)sizeof(report) && report.violation == 0 ? 0 : EXIT_BAD);
    }
    (void)close(fds[1]);
    job->fd = fds[0];
    job->seed = seed;
}

static void add(struct totals *t, const struct report *r)
{
    t->simulated_ns += r->simulated_ns;
    t->sum.count.events += r->count.events;
    t->sum.count.acked += r->count.acked;
    t->sum.count.unknown += r->count.unknown;
    t->sum.count.committed += r->count.committed;
    t->sum.count.consumed += r->count.consumed;
    t->sum.count.crashes += r->count.crashes;
    t->sum.count.elections += r->count.elections;
    t->sum.count.sleeps += r->count.sleeps;
    t->sum.count.commits += r->count.commits;
    t->sum.count.aborts += r->count.aborts;
    t->sum.count.parts += r->count.parts;
    t->sum.count.failed_reads += r->count.failed_reads;
    t->sum.count.old_copies += r->count.old_copies;
    t->sum.count.deleted_topics += r->count.deleted_topics;
}

static void say_options(const struct campaign *o)
{
    if (o->run.nodes != 0) {
        printf(" --nodes %u", o->run.nodes);
    }
    if (o->run.shards != 0) {
        printf(" --shards %u", o->run.shards);
    }
    o->mode->say_options(&o->run);
    printf("\n");
}

static void finish(struct job *job, struct totals *t, const struct campaign *o)
{
    struct report r = {0};
    int status = 0;
    bool whole = read(job->fd, &r, sizeof(r)) == (ssize_t)sizeof(r);
    (void)close(job->fd);
    (void)waitpid(job->pid, &status, 0);
    job->pid = 0;
    t->done++;
    t->trace = r.trace;
    add(t, &r);
    if (WIFSIGNALED(status)) {
        printf("seed %llu: signal %d%s\n", (unsigned long long)job->seed, WTERMSIG(status),
               WTERMSIG(status) == SIGPROF ? ": it exceeded its CPU time" : "");
    }
    if (!whole || !WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        t->bad++;
        t->first_bad = t->first_bad == 0 || job->seed < t->first_bad ? job->seed : t->first_bad;
        if (!o->expect) {
            printf("seed %llu: FAILED; reproduce with: ./dev sim --seed %llu",
                   (unsigned long long)job->seed, (unsigned long long)job->seed);
            say_options(o);
        }
    }
    (void)fflush(stdout);
}

static void run_all(const struct campaign *o, struct totals *t)
{
    struct job jobs[JOBS_MAX] = {0};
    time_t began = time(NULL);
    uint64_t seed = o->first;
    for (unsigned running = 0;;) {
        bool more = seed <= o->last &&
                    (o->seconds == 0 || time(NULL) - began < (time_t)o->seconds) &&
                    !(o->expect && t->bad > 0);
        if (more && running < o->jobs) {
            unsigned i = 0;
            while (jobs[i].pid != 0) {
                i++;
            }
            start(&jobs[i], o, seed++);
            running++;
            continue;
        }
        if (running == 0) {
            return;
        }
        siginfo_t info;
        if (waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) != 0) {
            return;
        }
        for (unsigned i = 0; i < o->jobs; i++) {
            if (jobs[i].pid == info.si_pid) {
                finish(&jobs[i], t, o);
                running--;
            }
        }
    }
}

/* Runs every seed twice, by itself, and compares the traces. */
static unsigned compare_traces(const struct campaign *o)
{
    unsigned different = 0;
    for (uint64_t seed = o->first; seed <= o->last; seed++) {
        struct campaign one = *o;
        struct totals a = {0}, b = {0};
        one.first = one.last = seed;
        run_all(&one, &a);
        run_all(&one, &b);
        printf("seed %llu: trace %016llx and %016llx\n", (unsigned long long)seed,
               (unsigned long long)a.trace, (unsigned long long)b.trace);
        different += a.trace != b.trace || a.bad > 0 || b.bad > 0;
    }
    return different;
}

int campaign_run(const struct campaign *o)
{
    struct totals t = {0};
    log_set_level(o->run.verbose ? LOG_INFO : LOG_ERROR);
    if (!o->run.verbose) {
        log_set_level((enum log_level) - 1);
    }
    if (o->twice) {
        return compare_traces(o) == 0 ? 0 : EXIT_BAD;
    }
    time_t began = time(NULL);
    run_all(o, &t);
    if (o->first == o->last) {
        printf("seed %llu: trace %016llx\n", (unsigned long long)o->first,
               (unsigned long long)t.trace);
    }
    unsigned per = t.done > 0 ? t.done : 1;
    printf("sim: %u seeds in %lld s, %llu simulated s; a run: %llu events, ", t.done,
           (long long)(time(NULL) - began), (unsigned long long)(t.simulated_ns / SIM_S),
           (unsigned long long)(t.sum.count.events / per));
    o->mode->say_mean(&o->run, &t.sum.count, per);
    if (o->expect) {
        printf("%s: first violation at seed %llu\n", t.bad > 0 ? "found" : "NOT FOUND",
               (unsigned long long)t.first_bad);
        return t.bad > 0 ? 0 : EXIT_BAD;
    }
    printf("%u passed, %u failed\n", t.done - t.bad, t.bad);
    return t.bad == 0 ? 0 : EXIT_BAD;
}

/* --- The command line --- */

struct campaign campaign_default(const struct sim_mode *mode)
{
    return (struct campaign){.mode = mode, .first = 1, .last = 20, .jobs = 2};
}

void campaign_usage(const struct campaign *o)
{
    fprintf(stderr,
            "usage: ./dev sim [--seed N | --seeds A..B | --for DURATION] [OPTION]...\n"
            "  --seed N         one run, with its trace hash\n"
            "  --seeds A..B     all seeds from A to B\n"
            "  --for 90s|10m|2h fresh seeds until the time is up\n"
            "  --jobs N         parallel runs (2)\n"
            "  --nodes N        number of nodes, 1 or 3 to 5; default: by seed\n"
            "  --shards N       shards of a node, 1 to 3; default: by seed\n"
            "  --twice          run every seed twice and compare the traces\n"
            "  --expect-violation  succeed when a violation is found\n"
            "  --verbose        print what happens\n"
            "  --fault NAME     in the programs *_faults: enable a fault of base/fault.h\n%s",
            o->mode->usage);
    exit(EXIT_USAGE);
}

static uint64_t number(const struct campaign *o, const char *text, char **ret_end)
{
    uint64_t v = strtoull(text, ret_end, 0);
    if (*ret_end == text) {
        campaign_usage(o);
    }
    return v;
}

uint64_t campaign_number(const struct campaign *o, const char *text)
{
    char *end;
    uint64_t v = number(o, text, &end);
    if (*end != '\0') {
        campaign_usage(o);
    }
    return v;
}

static unsigned duration(const struct campaign *o, const char *text)
{
    char *end;
    uint64_t v = number(o, text, &end);
    if (*end == 'h') {
        return (unsigned)v * 3600;
    }
    return (unsigned)v * (*end == 'm' ? 60 : 1);
}

static void take_seeds(struct campaign *o, const char *text)
{
    char *end;
    o->first = number(o, text, &end);
    if (strncmp(end, "..", 2) != 0) {
        campaign_usage(o);
    }
    o->last = campaign_number(o, end + 2);
    if (o->last < o->first) {
        campaign_usage(o);
    }
}

void campaign_take_option(struct campaign *o, int letter)
{
    switch (letter) {
    case 's':
        o->first = o->last = campaign_number(o, optarg);
        break;
    case 'S':
        take_seeds(o, optarg);
        break;
    case 'f':
        o->seconds = duration(o, optarg);
        o->first = (uint64_t)time(NULL) * 1000;
        o->last = UINT64_MAX - 1;
        break;
    case 'j':
        o->jobs = (unsigned)campaign_number(o, optarg);
        break;
    case 'n':
        o->run.nodes = (unsigned)campaign_number(o, optarg);
        break;
    case 'h':
        o->run.shards = (unsigned)campaign_number(o, optarg);
        break;
    case '2':
        o->twice = true;
        break;
    case 'e':
        o->expect = true;
        break;
    case 'v':
        o->run.verbose = true;
        break;
#ifdef WEIR_FAULTS
    case 'F':
        fault_set(optarg);
        o->has_fault = true;
        break;
#endif
    default:
        campaign_usage(o);
    }
    if (o->jobs == 0 || o->jobs > JOBS_MAX || o->run.shards > SIM_SHARDS_MAX ||
        o->run.nodes > SIM_NODES_MAX || o->run.nodes == 2) {
        campaign_usage(o);
    }
}
