#include "jepsen/control/matrix.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "jepsen/control/diagnosis.h"
#include "jepsen/history/memory.h"

#define NAMES_IN_FOLDER 120 /* bytes of the list of faults; a folder's name has at most 255 */
#define PATH_SIZE       512

struct table {
    const struct matrix_options *o;
    FILE *out;     /* summary.txt */
    FILE *repeats; /* the commands that repeat the failed runs; printed last */
    unsigned n, invalid, unchecked;
    unsigned omitted; /* workloads of the slice that did not run */
    time_t began;
    uint64_t seed;
};

/* The largest value of `name` in a verdict, such as ":longest-down-ms 512.0". */
static double greatest(const char *verdict, const char *name)
{
    double most = 0;
    size_t n = strlen(name);
    for (const char *at = strstr(verdict, name); at != NULL; at = strstr(at + n, name)) {
        double value = strtod(at + n, NULL);
        most = value > most ? value : most;
    }
    return most;
}

static char *read_verdict(const char *dir)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/verdict.edn", dir);
    FILE *f = fopen(path, "re");
    char *text = calloc(1, 1u << 18);
    if (f != NULL && text != NULL) {
        text[fread(text, 1, (1u << 18) - 1, f)] = '\0';
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    return text;
}

static void emit(struct table *t, const char *line)
{
    (void)fputs(line, stdout);
    (void)fflush(stdout);
    (void)fputs(line, t->out);
    (void)fflush(t->out);
}

static void tell(struct table *t, const struct run_options *o, const struct run_result *r)
{
    static const char *const outcomes[] = {"valid", "INVALID", "", "UNCHECKED"};
    char line[2048], *verdict = read_verdict(o->dir);
    (void)snprintf(line, sizeof(line), "%-10s %-26s %10llu %8llu %6u %9.1f %9.1f  %-9s %s\n",
                   o->workload->name, o->nemesis, (unsigned long long)o->seed,
                   (unsigned long long)r->operations, r->faults,
                   verdict != NULL ? greatest(verdict, ":longest-down-ms ") : 0,
                   verdict != NULL ? greatest(verdict, ":recovery-ms ") : 0, outcomes[r->outcome],
                   r->reason);
    emit(t, line);
    if (o->nodes == HOSTS_DIVIDED) {
        (void)snprintf(line, sizeof(line), "%-10s %u moves of homes, %llu forwarded requests\n", "",
                       r->moves, (unsigned long long)r->forwarded);
        emit(t, line);
    }
    if (r->outcome != RUN_VALID) {
        diagnosis_print(o->dir, stdout);
        diagnosis_print_repeat(o, t->repeats);
    }
    free(verdict);
}

static bool is_over(const struct table *t)
{
    return run_interrupted() ||
           (t->o->seconds != 0 && time(NULL) - t->began > (time_t)t->o->seconds);
}

static void run_cell(struct table *t, const struct workload *w, const char *nemesis)
{
    struct run_options o = t->o->run;
    struct run_result r;
    char dir[PATH_SIZE];
    if (is_over(t)) {
        return;
    }
    o.workload = w;
    o.nemesis = nemesis;
    o.seed = t->seed++;
    (void)snprintf(dir, sizeof(dir), "%s/%s-%.*s-%llu", t->o->store, w->name, NAMES_IN_FOLDER,
                   nemesis, (unsigned long long)o.seed);
    for (char *c = dir + strlen(t->o->store); *c != '\0'; c++) {
        *c = *c == ',' ? '+' : *c;
    }
    o.dir = dir;
    run_once(&o, &r);
    t->n++;
    t->invalid += r.outcome == RUN_INVALID;
    t->unchecked += r.outcome == RUN_UNCHECKED;
    tell(t, &o, &r);
}

static bool can_be(const struct run_options *o, const struct fault *f, const struct workload *w)
{
    return nemesis_lacks(f, o->nodes, o->other != NULL, o->network, o->disks) == NULL &&
           (!f->needs_media || w->media) && f->relays_min <= o->relays;
}

/* The long tests' runs: every workload once, and every kind of fault. */
static const struct {
    const struct workload *workload;
    const char *nemesis;
    const char *otherwise; /* with --no-network or --no-disks */
} slices[] = {
    {&workload_log, "power-all", "kill-all"},
    {&workload_register, "partition-ring", "pause-one"},
    {&workload_ledger, "kill-minority", "kill-minority"},
    {&workload_chat, "partition-one", "restart-rolling"},
    {&workload_session, "partition-one", "pause-one"},
    {&workload_lifecycle, "pause-one", "pause-one"},
    {&workload_broadcast, "kill-one", "kill-one"},
};

static const char *slice_nemesis(const struct run_options *o, size_t i)
{
    for (unsigned f = 0; f < nemesis_n_faults; f++) {
        if (strcmp(nemesis_faults[f].name, slices[i].nemesis) == 0 &&
            !can_be(o, &nemesis_faults[f], slices[i].workload)) {
            return slices[i].otherwise;
        }
    }
    return slices[i].nemesis;
}

/* NULL when the workload has run to its end; else why not. */
static const char *run_in_slice(struct table *t, const struct workload *w)
{
    if (is_over(t)) {
        return "interrupted, or the time of --for is over";
    }
    for (size_t i = 0; i < sizeof(slices) / sizeof(slices[0]); i++) {
        if (slices[i].workload == w) {
            run_cell(t, w, slice_nemesis(&t->o->run, i));
            return run_interrupted() ? "interrupted" : NULL;
        }
    }
    return "it has no row in `slices` of jepsen/control/matrix.c";
}

static void run_slice(struct table *t)
{
    for (unsigned i = 0; i < t->o->n_workloads; i++) {
        const struct workload *w = t->o->workloads[i];
        const char *why_not = run_in_slice(t, w);
        if (why_not != NULL) {
            char line[128];
            (void)snprintf(line, sizeof(line), "%-10s NOT RUN: %s\n", w->name, why_not);
            emit(t, line);
            t->omitted++;
        }
    }
}

/* Each workload starts with another fault, so a campaign cut short by --for covers all kinds of
 * faults. */
static const struct fault *diagonal(const struct matrix_options *o, unsigned f, unsigned w)
{
    return &nemesis_faults[(f + w * nemesis_n_faults / o->n_workloads) % nemesis_n_faults];
}

static void run_all(struct table *t)
{
    const struct matrix_options *o = t->o;
    for (unsigned i = 0; i < o->runs; i++) {
        for (unsigned f = 0; o->all && f < nemesis_n_faults; f++) {
            for (unsigned w = 0; w < o->n_workloads; w++) {
                const struct fault *fault = diagonal(o, f, w);
                if (can_be(&o->run, fault, o->workloads[w])) {
                    run_cell(t, o->workloads[w], fault->name);
                }
            }
        }
        for (unsigned w = 0; w < o->n_workloads; w++) {
            run_cell(t, o->workloads[w], o->all ? "mix" : o->nemesis);
        }
    }
}

int matrix(const struct matrix_options *o)
{
    struct table t = {.o = o, .began = time(NULL), .seed = o->run.seed};
    char path[PATH_SIZE], line[256];
    if (mkdir(o->store, 0755) != 0 && errno != EEXIST) {
        (void)fprintf(stderr, "jepsen: %s: %s\n", o->store, strerror(errno));
        return 3;
    }
    (void)snprintf(path, sizeof(path), "%s/summary.txt", o->store);
    t.out = fopen(path, "ae");
    if (t.out == NULL) {
        (void)fprintf(stderr, "jepsen: %s: %s\n", path, strerror(errno));
        return 3;
    }
    (void)snprintf(line, sizeof(line), "%-10s %-26s %10s %8s %6s %9s %9s  %s\n", "workload",
                   "nemesis", "seed", "ops", "faults", "down ms", "again ms", "verdict");
    emit(&t, line);
    char *repeats = NULL;
    size_t repeats_len = 0;
    t.repeats = memory_need(open_memstream(&repeats, &repeats_len));
    if (o->slice) {
        run_slice(&t);
    } else {
        run_all(&t);
    }
    (void)snprintf(line, sizeof(line), "jepsen: %u runs, %u invalid, %u unchecked; results in %s\n",
                   t.n, t.invalid, t.unchecked, o->store);
    emit(&t, line);
    (void)fclose(t.repeats);
    emit(&t, repeats);
    free(repeats);
    (void)fclose(t.out);
    if (t.invalid > 0) {
        return RUN_INVALID;
    }
    if (t.unchecked > 0 || t.omitted > 0 || t.n == 0) {
        return RUN_UNCHECKED;
    }
    return RUN_VALID;
}
