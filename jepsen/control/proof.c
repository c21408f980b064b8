#include "jepsen/control/proof.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/text/strbuf.h"
#include "jepsen/control/diagnosis.h"
#include "jepsen/history/memory.h"

#define PATH_SIZE   512
#define PATIENCE_S  30
#define SILENCE_S   12       /* where the proof is a message that does not arrive */
#define RELAY_FAULT "relay_" /* faults with this prefix run through relays */
#define RELAYS      2

struct line {
    const char *fault;
    const struct workload *workload;
    const char *nemesis;
    uint32_t seconds, quiet_ms, fault_ms; /* of a run */
    unsigned nodes, processes;
    const char *seen; /* anomalies and findings; any of them counts as detection */
    bool of_one;      /* only the first node has the fault */
};

static const struct line lines[] = {
    {"no_fsync", &workload_log, "power-all", 12, 0, 0, 5, 0,
     "lost-write inconsistent-offsets unseen phantom group-unseen unavailable", false},
    {"no_dir_sync", &workload_log, "power-all", 12, 0, 0, 5, 0,
     "lost-write inconsistent-offsets unseen phantom group-unseen unavailable replicas-differ",
     false},
    {"ack_early", &workload_log, "partition-one", 15, 700, 2000, 5, 0,
     "lost-write inconsistent-offsets unseen phantom", false},
    {"no_dedup", &workload_log, "kill-one", 12, 500, 500, 5, 60, "duplicate", false},
    {"vote_not_persisted", &workload_log, "kill-voters", 40, 1500, 3000, 3, 24,
     "two-leaders inconsistent-offsets lost-write replicas-differ crashed", false},
    {"stale_read", &workload_register, "pause-cut", 30, 2000, 100, 3, 12, "nonlinearizable", false},
    {"guard_8", &workload_log, "partition-one,partition-one-way,kill-one", 30, 700, 1500, 3, 40,
     "lost-write inconsistent-offsets duplicate unseen phantom replicas-differ", false},
    {"guard_13", &workload_register, "pause-cut", 30, 2000, 100, 3, 12, "nonlinearizable", false},
    {"guards", &workload_register, "pause-cut", 30, 2000, 100, 3, 12,
     "nonlinearizable replicas-differ crashed", false},
    {"no_checksum", &workload_log, "disk-flip", 30, 300, 500, 3, 0,
     "phantom inconsistent-offsets unseen replicas-differ unreadable", false},
#ifdef JEPSEN_HAS_RDKAFKA
    {"txn_aborted_visible", &workload_log_txn, "none", 5, 0, 0, 3, 0, "G1a", false},
    {"txn_reads_open", &workload_log_txn, "none", 5, 0, 0, 3, 0, "G1a G1c precommitted-read",
     false},
    {"txn_markers_once", &workload_log_txn, "kill-all", 20, 2500, 300, 3, 16,
     "torn-transaction lost-write unseen", false},
#endif
    {"ban_at_gateway", &workload_chat, "delay", 15, 500, 6000, 3, 0, "banned-message", false},
    {"slow_at_gateway", &workload_chat, "none", 15, 0, 0, 3, 0, "too-fast", false},
    {"mode_ignored", &workload_chat, "none", 15, 0, 0, 3, 0, "mode-ignored", false},
    {"undo_lost", &workload_chat, "none", 15, 0, 0, 3, 0, "undo-lost", false},
    {"epoch_ignored", &workload_lifecycle, "delay", 30, 1000, 6000, 3, 0,
     "old-epoch inconsistent-part playlist-gap wrong-segment views-differ", true},
    {"playlist_local", &workload_lifecycle, "kill-one", 25, 4000, 500, 3, 0,
     "nonmonotonic-playlist inconsistent-playlist inconsistent-part", false},
    {"journal_closes_early", &workload_broadcast, "kill-transcoder", 15, 5000, 500, 3, 0,
     "lost-part vod-gap forked-playlist inconsistent-part", false},
    {"end_discards_backlog", &workload_broadcast, "sync-video-frozen", 25, 7000, 7000, 3, 0,
     "discarded", false},
    {"stop_discards_backlog", &workload_broadcast, "backlog-stop-all", 8, 4000, 300, 3, 0,
     "discarded", false},
    {"put_needs_all_copies", &workload_broadcast, "disk-full-but-one", 12, 3000, 8000, 3, 0,
     "discarded", false},
    {"gap_not_at_end", &workload_broadcast, "kill-all", 30, 7000, 300, 3, 0, "unmarked-loss",
     false},
    {"gap_length_halved", &workload_broadcast, "disk-full-all", 12, 3000, 6000, 3, 0,
     "wrong-gap-length", false},
    {"removal_ignored", &workload_lifecycle, "none", 20, 0, 0, 3, 0, "cut-served deleted-listed",
     false},
    {"erasure_skipped", &workload_broadcast, "none", 12, 0, 0, 3, 0, "not-erased", false},
    {"relay_ignores_cuts", &workload_broadcast, "none", 8, 0, 0, 3, 0, "cut-served-late", false},
    {"former_home_answers", &workload_chat, "homes-leave", 1, 500, 500, HOSTS_DIVIDED, 0,
     "gateway-silent", false},
    {"snapshot_wrong", &workload_session, "none", 10, 0, 0, 3, 0, "views-differ", false},
    {"trim_early", &workload_session, "none", 10, 0, 0, 3, 0, "views-differ", false},
    {"ledger_repeats", &workload_ledger, "none", 5, 0, 0, 3, 0, "double-booking wrong-balance",
     false},
    {"report_repeats", &workload_ledger, "none", 5, 0, 0, 3, 0, "double-booking wrong-balance",
     false},
};
#define N_LINES (sizeof(lines) / sizeof(lines[0]))

struct proof {
    const struct matrix_options *o;
    FILE *out;           /* faults.txt */
    FILE *repeats;       /* the commands that repeat the failed runs; printed last */
    char dir[PATH_SIZE]; /* of the last run */
    unsigned n, missed, unchecked;
};

static void emit(struct proof *p, const char *text)
{
    (void)fputs(text, stdout);
    (void)fflush(stdout);
    (void)fputs(text, p->out);
    (void)fflush(p->out);
}

/* --- Results of a run --- */

static bool ends_word(char c)
{
    return c == '\0' || c == ' ' || c == ',';
}

static bool has_word(const char *words, const char *word)
{
    size_t n = strlen(word);
    for (const char *at = strstr(words, word); at != NULL; at = strstr(at + 1, word)) {
        if ((at == words || ends_word(at[-1])) && ends_word(at[n])) {
            return true;
        }
    }
    return false;
}

/* Names of the anomalies in a run's verdict, separated by blanks. */
static void read_anomalies(const char *dir, char *out, size_t size)
{
    char path[PATH_SIZE + 16], line[1024], name[64];
    bool inside = false;
    struct strbuf b = strbuf_over(out, size);
    (void)snprintf(path, sizeof(path), "%s/verdict.edn", dir);
    FILE *f = fopen(path, "re");
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        if (strncmp(line, " :", 2) == 0) {
            inside = strncmp(line, " :anomalies", 11) == 0;
        } else if (inside && sscanf(line, "  :%63s {:count", name) == 1) {
            strbuf_printf(&b, "%s%s", b.len > 0 ? " " : "", name);
        }
    }
    if (f != NULL) {
        (void)fclose(f);
    }
}

static bool is_proof(const struct line *l, const struct run_result *r, const char *anomalies)
{
    char copy[512], *rest = copy;
    if (r->outcome != RUN_INVALID) {
        return false;
    }
    (void)snprintf(copy, sizeof(copy), "%s", anomalies);
    for (char *name = strsep(&rest, " "); name != NULL; name = strsep(&rest, " ")) {
        if (name[0] != '\0' && has_word(l->seen, name)) {
            return true;
        }
    }
    return false;
}

/* --- Runs --- */

static double now_s(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void run_seed(struct proof *p, const struct line *l, uint64_t seed, struct run_result *r,
                     char *anomalies, size_t size)
{
    struct run_options o = p->o->run;
    char *dir = p->dir;
    char environment[128];
    (void)snprintf(dir, sizeof(p->dir), "%s/%s-%s-%s-%llu", p->o->store, l->fault,
                   l->workload->name, l->nemesis, (unsigned long long)seed);
    for (char *c = dir + strlen(p->o->store); *c != '\0'; c++) {
        *c = *c == ',' ? '+' : *c;
    }
    (void)snprintf(environment, sizeof(environment), "WEIR_FAULTS=%s", l->fault);
    o.workload = l->workload;
    o.nemesis = l->nemesis;
    o.seconds = l->seconds;
    o.quiet_ms = o.quiet_ms != 0 ? o.quiet_ms : l->quiet_ms;
    o.fault_ms = o.fault_ms != 0 ? o.fault_ms : l->fault_ms;
    o.patience_s = has_word(l->seen, "gateway-silent") ? SILENCE_S : PATIENCE_S;
    o.processes = o.processes != 0 ? o.processes : l->processes;
    o.nodes = l->nodes;
    o.relays = strncmp(l->fault, RELAY_FAULT, strlen(RELAY_FAULT)) == 0 ? RELAYS : 0;
    o.seed = seed;
    o.dir = dir;
    o.environment = environment;
    o.environment_of_one = l->of_one;
    run_once(&o, r);
    read_anomalies(dir, anomalies, size);
    size_t n = strlen(anomalies);
    (void)snprintf(anomalies + n, size - n, "%s%s", n > 0 ? " " : "", r->findings);
}

static void prove(struct proof *p, const struct line *l)
{
    char anomalies[512], text[2048];
    bool found = false;
    double began = now_s();
    p->n++;
    for (unsigned i = 0; i < p->o->runs && !found && !run_interrupted(); i++) {
        struct run_result r;
        uint64_t seed = p->o->run.seed + i;
        run_seed(p, l, seed, &r, anomalies, sizeof(anomalies));
        found = is_proof(l, &r, anomalies);
        (void)snprintf(text, sizeof(text), "%-18s %-10s %-20s %6llu %8.1f  %-5s %s%s%s\n", l->fault,
                       l->workload->name, l->nemesis, (unsigned long long)seed, now_s() - began,
                       found ? "FOUND" : "-", anomalies, !found && r.reason[0] != '\0' ? " " : "",
                       found ? "" : r.reason);
        emit(p, text);
        if (!found && (r.outcome != RUN_VALID || i + 1 == p->o->runs)) {
            diagnosis_print(p->dir, stdout);
            diagnosis_print_repeat_proof(&p->o->run, l->fault, seed, p->repeats);
        }
        if (r.outcome == RUN_UNCHECKED) { /* another seed would hide it */
            p->unchecked++;
            return;
        }
        if (has_word(r.findings, "not-started") || has_word(r.findings, "stuck")) {
            break;
        }
    }
    p->missed += !found;
}

int proof(const struct matrix_options *o, const char *fault)
{
    struct proof p = {.o = o};
    char path[PATH_SIZE], text[256];
    if (mkdir(o->store, 0755) != 0 && errno != EEXIST) {
        (void)fprintf(stderr, "jepsen: %s: %s\n", o->store, strerror(errno));
        return 1;
    }
    (void)snprintf(path, sizeof(path), "%s/faults.txt", o->store);
    p.out = fopen(path, "ae");
    if (p.out == NULL) {
        (void)fprintf(stderr, "jepsen: %s: %s\n", path, strerror(errno));
        return 1;
    }
    (void)snprintf(text, sizeof(text), "%-18s %-10s %-20s %6s %8s  %-5s %s\n", "fault", "workload",
                   "nemesis", "seed", "after s", "", "anomalies");
    emit(&p, text);
    char *repeats = NULL;
    size_t repeats_len = 0;
    p.repeats = memory_need(open_memstream(&repeats, &repeats_len));
    for (size_t i = 0; i < N_LINES; i++) {
        if (fault == NULL || has_word(fault, lines[i].fault)) {
            prove(&p, &lines[i]);
        }
    }
    (void)snprintf(text, sizeof(text),
                   "jepsen: %u faults, %u not detected, %u unchecked; runs in %s\n", p.n, p.missed,
                   p.unchecked, o->store);
    emit(&p, text);
    (void)fclose(p.repeats);
    emit(&p, repeats);
    free(repeats);
    (void)fclose(p.out);
    if (p.n == 0) {
        return 2;
    }
    if (p.missed > 0) {
        return RUN_INVALID;
    }
    return p.unchecked > 0 ? RUN_UNCHECKED : RUN_VALID;
}
