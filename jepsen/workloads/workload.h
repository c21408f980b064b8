/* A workload: clients of one public interface, their operations, and the checker for their history.
 * All clients of a run share the control program's event loop; the nemesis has its own thread.
 *
 * A process has one open operation at a time. The runner calls `next` for a free process; the
 * workload writes :invoke with process_invoke and completes it later with process_end. After
 * HISTORY_INFO the process gets a new number. When the time is over, `next` is no longer called;
 * the nemesis heals, and the runner waits for the cluster. Then it calls `final` once: the workload
 * performs the reads that its checker needs (also with process_invoke and process_end) and calls
 * run_final_done. */
#ifndef JEPSEN_WORKLOADS_WORKLOAD_H
#define JEPSEN_WORKLOADS_WORKLOAD_H

#include "base/env.h"
#include "jepsen/history/history.h"
#include "jepsen/hosts/hosts.h"

struct run;

struct process {
    struct run *run;
    unsigned slot;  /* 0 .. n-1: which client */
    int64_t number; /* in the history */
    bool busy;
    uint64_t next_ns; /* `next` is not called before */
    void *data;       /* the workload's */
    char f[24];       /* of the open operation */
};

/* Configuration lines with which snapshots are taken and logs are trimmed every few seconds. */
#define WORKLOAD_TRIMMING(partitions)                                                              \
    "log.topic = chat partitions=" partitions " retain_ms=5s\n"                                    \
    "log.topic = lifecycle partitions=" partitions " retain_ms=5s\n"                               \
    "log.topic = accounts partitions=1 retain_ms=5s\n"
/* For the workloads of the log itself: few small views, which work beside the log's clients. */
#define WORKLOAD_SMALL_VIEWS "log.topic = ledger partitions=1\n" WORKLOAD_TRIMMING("1")

struct workload {
    const char *name, *about;
    const char *checker; /* its name in weir-check */
    const char *config;  /* configuration lines for every node */
    const char *roles;   /* of the nodes, unless the cluster is divided; NULL: all */
    /* Its channels are named by this prefix and a number from 0. NULL: it has none. */
    const char *channel_prefix;
    unsigned n_channels; /* of those, the ones that are always in use */
    bool views;          /* nodes have the roles that fold the log */
    bool media;          /* the workload broadcasts: nodes transcode */
    bool relays;         /* its viewers can use relays: hosts_edge */
    bool kafka;          /* nodes serve Kafka's protocol, without a log-in */
    unsigned processes;  /* default, for up to five nodes; each further node adds one */
    uint32_t pause_us;   /* of a process between two operations, mean */
    /* Called when the cluster serves. Creates clients, accounts, channels. `started` may come
     * later. */
    int (*start)(struct run *run, void **ret_state, struct error *err);
    void (*next)(void *state, struct process *p);
    void (*final)(void *state);
    /* Releases everything, then calls run_stopped. */
    void (*stop)(void *state);
};
extern const struct workload workload_log, workload_log_kafka, workload_log_txn, workload_register,
    workload_ledger, workload_chat, workload_session, workload_lifecycle, workload_broadcast;

/* --- The run, for workloads --- */

struct env *run_env(struct run *run);
struct hosts *run_hosts(struct run *run); /* addresses only */
const char *run_secret(struct run *run);  /* cluster.secret */
const char *run_dir(struct run *run);     /* of this run's results */
uint64_t run_random(struct run *run, uint64_t below);
struct history *run_history(struct run *run);
unsigned run_n_processes(struct run *run);
struct process *run_process(struct run *run, unsigned slot);
bool run_ending(struct run *run); /* start no new operations */
void run_started(struct run *run);
/* A workload with `media` continues beyond its time until it has called this. */
void run_broadcast_read(struct run *run);
/* Ends the run as unchecked, with the reason. Only for failures of the machine or of the test. */
void run_failed(struct run *run, const char *why);
/* Makes the run invalid for a fault that no operation of the history shows. `finding`: one word. */
void run_found(struct run *run, const char *finding, const char *why);
void run_final_done(struct run *run);
void run_stopped(struct run *run);

/* Formats EDN like printf. */
void process_invoke(struct process *p, const char *f, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* `type` is HISTORY_OK, _FAIL or _INFO; `error`: a few words, or NULL. */
void process_end(struct process *p, enum history_type type, const char *error, const char *format,
                 ...) __attribute__((format(printf, 4, 5)));

#endif
