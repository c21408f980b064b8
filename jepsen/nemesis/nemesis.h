/* The nemesis injects faults into the cluster while clients work. A fault is a row of one table:
 * how it begins, how it ends, and what it excludes. The nemesis has its own thread (its commands
 * block) and writes its actions into the history.
 *
 * A fault counts only if it took effect. If none has, or a kind was tried and never took effect,
 * up to ten more rounds follow after the time. If they don't change that, the run is unchecked.
 *
 * The schedule depends on the seed alone: quiet, a fault (of a mix sometimes two), quiet, ...; at
 * the end everything is healed. The same seed gives the same schedule (not the same run).
 *
 * In a divided cluster, each round begins with a fault that moves homes, and the other fault is
 * injected during that move. The first round always takes place. */
#ifndef JEPSEN_NEMESIS_NEMESIS_H
#define JEPSEN_NEMESIS_NEMESIS_H

#include "jepsen/history/history.h"
#include "jepsen/hosts/hosts.h"

#define NEMESIS_WHAT_MAX 256

struct nemesis;

/* State for faults; used by the nemesis's thread only. */
struct nemesis_world {
    struct hosts *hosts;
    struct history *history;
    struct nemesis *beginning;  /* NULL except during a fault's begin */
    const char *program;        /* weir */
    const char *other_program;  /* another build of it, for upgrades; NULL: none */
    bool media;                 /* nodes transcode */
    unsigned faults;            /* that took effect so far */
    const char *channel_prefix; /* struct workload; not NULL */
    unsigned n_channels;
    char moved[16];             /* the channel whose home the present fault moves */
    unsigned moves;             /* completed ones, so far */
    const struct host *drained; /* by homes-leave; may be NULL */
    char missed[160];           /* nemesis_missed; "": the present fault takes effect */
    bool alone;                 /* no other fault is active, except a drain */
    uint64_t random;            /* state of nemesis_random */
    unsigned relay_turn;        /* of faults that hit one relay */
    bool hit[HOSTS_MAX];        /* targets of the present fault, which others may share */
};

/* Faults with a common kind exclude each other. */
enum {
    FAULT_NETWORK = 1, /* firewalls */
    FAULT_PROCESS = 2, /* nodes stop and start */
    FAULT_DISK = 4, /* full, read-only, stalled, failing; damage to be repaired from other nodes */
    FAULT_CLOCK = 8,
    FAULT_MEMBERS = 16,
    FAULT_RELAY = 32, /* relays stop and start */
    FAULT_HOMES = 64  /* homes move; needs a divided cluster */
};

struct fault {
    const char *name;  /* partition-halves, kill-one, power-all, ... */
    const char *about; /* one line */
    uint32_t kinds;
    bool needs_other, needs_spare, needs_clock, needs_media, delays_syncs;
    unsigned relays_min;
    bool loses_names;     /* unsynced ones: hosts/names.h */
    bool needs_disk;      /* the host's own; FAULT_NETWORK needs the host's own network */
    unsigned members_min; /* nodes with the log */
    bool by_name_only;    /* not in a mix: it needs healthy nodes, and lasts long */
    bool rolls;           /* its begin waits for all replicas, which a partition prevents */
    bool settles;         /* replicas must be in step again before the next fault */
    /* `what` is EDN: the targets. Errors: see nemesis_stop. */
    int (*begin)(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err);
    int (*end)(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err);
};
extern const struct fault nemesis_faults[];
extern const unsigned nemesis_n_faults;

/* --- For faults --- */
uint64_t nemesis_random(struct nemesis_world *w, uint64_t below);
/* Chooses n of the members (in world.hit), and writes their names as an EDN vector. */
void nemesis_choose(struct nemesis_world *w, unsigned n, char what[NEMESIS_WHAT_MAX]);
/* The same among the members with the log. */
void nemesis_choose_with_log(struct nemesis_world *w, unsigned n, char what[NEMESIS_WHAT_MAX]);
unsigned nemesis_members(const struct nemesis_world *w);
/* The largest number of nodes that may fail while a majority is left. */
unsigned nemesis_minority(const struct nemesis_world *w);
/* From a begin or an end: reports why the fault had no effect. The run continues without counting
 * it. */
void nemesis_missed(struct nemesis_world *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* For a begin that timed out waiting for the cluster: ends the other faults, which may be the
 * cause. True: there were some, and the wait can start again. */
bool nemesis_end_others(struct nemesis_world *w);
/* Starts every member that is down. */
int nemesis_start_all(struct nemesis_world *w, struct error *err);
/* Waits until every partition has all its replicas, in step (`weir cluster status`). WEIR_ETIMEOUT
 * after a minute. */
int nemesis_settle(struct nemesis_world *w, struct error *err);

/* --- For the run --- */
struct nemesis_options {
    const char *names; /* "none", "mix", or names separated by commas */
    uint64_t seed;
    uint32_t seconds;            /* until the final heal */
    uint32_t quiet_ms, fault_ms; /* mean durations */
};
/* Starts the thread, which owns *world until nemesis_stop. Unknown names: WEIR_EINVAL with a list
 * of the valid ones. */
int nemesis_start(struct nemesis_world *world, const struct nemesis_options *options,
                  struct nemesis **ret_nemesis, struct error *err);
/* Everything is healed and every node runs. Any thread. */
bool nemesis_done(const struct nemesis *n);
/* Stops the schedule, heals, waits, frees. Errors:
 *   WEIR_ETIMEOUT      the cluster has not completed a change: the run is invalid
 *   WEIR_EUNAVAILABLE  a fault had no effect; the cluster is healed
 *   others             the machine could not inject or undo a fault */
int nemesis_stop(struct nemesis *n, struct error *err);
/* Why a cluster that began with so many `nodes` can't have a fault; NULL: it can. */
const char *nemesis_lacks(const struct fault *f, unsigned nodes, bool other, bool network,
                          bool disks);
/* True when one of these faults needs a host that is not a member yet, or clocks that can be
 * changed. */
bool nemesis_needs_spare(const char *names);
bool nemesis_needs_clock(const char *names);
/* True when nodes must preload the library that delays syncs. */
bool nemesis_delays_syncs(const char *names);
/* True when nodes must log the names they change. Not in a mix: the kept copies of removed files
 * would take disk space from the disk-full fault. */
bool nemesis_loses_names(const char *names);
/* True unless the only moves among these faults are drains. On a busy machine, a short
 * homes.lost_ms also moves homes that no fault has hit. */
bool nemesis_loses_homes(const char *names);
/* True when the nodes must start with the other build. */
bool nemesis_upgrades(const char *names);

#endif
