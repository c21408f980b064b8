/* One run: creates hosts, starts a cluster on them, runs clients and the nemesis, heals everything,
 * performs the final reads, and judges the history. All results are in one folder:
 *
 *   history.edn  verdict.edn  latency.svg  run.edn (options, outcome)  commands
 *   n<i>/node.conf  n<i>/output  r<i>/relay.conf  r<i>/output */
#ifndef JEPSEN_CONTROL_RUN_H
#define JEPSEN_CONTROL_RUN_H

#include "jepsen/nemesis/nemesis.h"
#include "jepsen/workloads/workload.h"

enum run_outcome { RUN_VALID = 0, RUN_INVALID = 1, RUN_UNCHECKED = 3 };

struct run_options {
    const struct workload *workload;
    const char *nemesis; /* nemesis_options.names */
    uint64_t seed;
    uint32_t seconds;
    uint32_t quiet_ms, fault_ms; /* means, between faults and of one; 0: 4000 */
    uint32_t patience_s;         /* for healthy nodes and the last reads afterwards; 0: no limit */
    unsigned nodes;              /* of the cluster: 3, 5 or HOSTS_DIVIDED */
    unsigned relays;             /* between the clients and the cluster; may be 0 */
    unsigned processes;          /* 0: the workload's */
    uint32_t pause_ms;           /* of a process between two operations, mean; 0: the workload's */
    const char *dir;             /* results; created */
    const char *program;         /* weir */
    const char *other;           /* another build of it, for upgrades; may be NULL */
    const char *other_name;      /* as the user gave it; may be NULL */
    const char *tools;           /* folder of weir-jepsen-delay */
    const char *checker;         /* weir-check */
    const char *environment;     /* of the nodes: a fault build's switch; may be NULL */
    bool environment_of_one;     /* of the first node only, and not of the comparing tools */
    bool plain;                  /* no TLS between nodes */
    bool network, disks;         /* hosts_options */
};

struct run_result {
    enum run_outcome outcome;
    char reason[512]; /* why it is unchecked or invalid */
    /* Findings outside of the history, separated by blanks: unavailable (the cluster does not
     * recover after healing), crashed, replicas-differ, views-differ, unreadable (a reader received
     * damaged data), two-leaders (in one term), backup-failed, copies-missing, gateway-silent,
     * and those in jepsen/README.md. */
    char findings[192];
    double seconds;
    uint64_t operations;
    unsigned faults;
    unsigned moves;     /* of homes, that the nemesis has caused and seen completed */
    uint64_t forwarded; /* requests that nodes passed to homes while the clients worked */
};

/* Blocks. */
void run_once(const struct run_options *options, struct run_result *ret_result);
/* From a signal handler: ends the present run early, heals it and removes its hosts. */
void run_interrupt(void);
bool run_interrupted(void);

#endif
