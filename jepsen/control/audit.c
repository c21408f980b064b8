#include "jepsen/control/audit.h"

#include <stdio.h>

#include "jepsen/control/division.h"
#include "jepsen/control/result.h"
#include "jepsen/hosts/failure.h"

#define ANSWERS_LATE     4 /* the exit status of `weir` when a node did not answer */
#define COMPARE_TRIES    6
#define COMPARE_PAUSE_MS 5000

static void report(const struct audit *a, const char *finding, const char *why)
{
    failure_save(a->options->dir);
    result_find(a->result, finding, why);
}

/* An unexpected exit of a node is a finding, whatever the history says. */
static void find_crashes(const struct audit *a)
{
    for (unsigned i = 0; hosts_at(a->hosts, i) != NULL; i++) {
        struct host *host = hosts_at(a->hosts, i);
        (void)host_runs(host);
        if (host->crashes > 0) {
            char why[96];
            (void)snprintf(why, sizeof(why),
                           "%s exited unexpectedly with status %d (see its output)", host->name,
                           host->crash_status);
            result_find(a->result, "crashed", why);
        }
    }
}

/* Runs a comparing command of `weir`. It is retried only when a node does not answer. It gets the
 * nodes' faults too, because a fault that only the nodes have would appear as a difference. */
static int compare(const struct audit *a, const char *command)
{
    const struct run_options *o = a->options;
    bool faulty = o->environment != NULL && !o->environment_of_one;
    int status = ANSWERS_LATE;
    for (unsigned i = 0; i < COMPARE_TRIES && status == ANSWERS_LATE; i++) {
        hosts_pause_ms(i == 0 ? 0 : COMPARE_PAUSE_MS);
        status = hosts_runf(a->hosts, "env %s %s %s --config %s/client.conf",
                            faulty ? o->environment : "", o->program, command, a->hosts->work);
    }
    return status;
}

static int compare_views(const struct audit *a)
{
    for (unsigned i = 0; i < COMPARE_TRIES; i++) {
        hosts_pause_ms(i == 0 ? 0 : COMPARE_PAUSE_MS);
        int status = compare(a, "replay --verify");
        if (status != 0 || !a->hosts->divided || division_has_compared_homes(a->hosts)) {
            return status;
        }
    }
    return ANSWERS_LATE;
}

/* All replicas must be equal, and all views equal to the fold of their log. */
static void compare_replicas(const struct audit *a)
{
    if (a->result->outcome != RUN_VALID) {
        return;
    }
    int status = compare(a, "log verify");
    if (status != 0) {
        report(a, status == ANSWERS_LATE ? "unavailable" : "replicas-differ",
               "weir log verify finds differences (see commands)");
    }
    status = a->options->workload->views ? compare_views(a) : 0;
    if (status != 0) {
        report(a, status == ANSWERS_LATE ? "unavailable" : "views-differ",
               "weir replay --verify finds differences (see commands)");
    }
}

/* The backup has run through all faults. Now it is killed, continued and verified. */
static void check_backup(const struct audit *a)
{
    const char *work = a->hosts->work;
    char again[512], verify[512];
    bool has_run = hosts_backup_kill(a->backup);
    if (a->result->outcome != RUN_VALID) {
        return;
    }
    (void)snprintf(again, sizeof(again), "backup run %s/backup --once", work);
    (void)snprintf(verify, sizeof(verify), "backup verify %s/backup --key %s/backup.key", work,
                   work);
    if (!has_run) {
        report(a, "backup-failed", "weir backup run has exited (see backup.output)");
    } else if (compare(a, again) != 0 || compare(a, verify) != 0) {
        report(a, "backup-failed", "the backup can't be continued or restored (see commands)");
    } else {
        (void)hosts_runf(a->hosts, "rm -rf %s/backup", work);
    }
}

/* By the nodes' output: at most one of them was elected in each term of a group. */
static void find_two_leaders(const struct audit *a)
{
    char line[1024];
    (void)snprintf(line, sizeof(line),
                   "awk '/ raft_leader_elected / { match($0, /group=[0-9]+ term=[0-9]+/);"
                   " k = substr($0, RSTART, RLENGTH);"
                   " if (k in by && by[k] != FILENAME) { print \"two leaders:\", k; bad = 1 }"
                   " by[k] = FILENAME } END { exit bad }' %s/n*/output",
                   a->hosts->work);
    if (hosts_run(a->hosts, (const char *const[]){"sh", "-c", line, NULL}) == 1) {
        report(a, "two-leaders", "two nodes were elected in one term (see commands)");
    }
}

void audit_cluster(const struct audit *a)
{
    find_crashes(a);
    compare_replicas(a);
    check_backup(a);
    find_two_leaders(a);
    failure_forget();
}
