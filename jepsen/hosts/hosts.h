/* Hosts: each is a network namespace with its own address, disk, clock and firewall. A bridge joins
 * them. Its end in the machine's own namespace, 10.97.R.254, is the clients' address. R
 * distinguishes concurrent runs.
 *
 *   of host i   is
 *   namespace   wjR-n<i>
 *   address     10.97.R.<i>
 *   disk        an ext4 image on a loop device, mounted at <work>/n<i>/disk
 *   clock       the file <work>/n<i>/clock, read by libfaketime; the monotonic clock stays true
 *
 * A divided cluster has seven nodes. Only the first three have the log. The first is never a home,
 * and the others are in three zones, so each zone has two possible homes.
 *
 * Relay i has the host number 100 + i, the folder <work>/r<i> and no disk.
 *
 * A node's program, configuration and output are outside of its disk. hosts_close removes
 * everything, also after a failure; hosts_sweep removes the remains of killed runs.
 *
 * Where a machine allows no namespaces (a container), hosts are loopback addresses, 127.97.R.<i>,
 * without firewalls; where it allows no loop devices, disks are folders. Faults that need more
 * can't be injected there (hosts_probe).
 *
 * Needs root. All calls block. One thread at a time. */
#ifndef JEPSEN_HOSTS_HOSTS_H
#define JEPSEN_HOSTS_HOSTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

#define HOSTS_MAX          8
#define HOSTS_DIVIDED      7 /* nodes of a divided cluster */
#define HOSTS_DIVIDED_LOG  3 /* of those, with the log */
#define RELAYS_MAX         5
#define HOST_PORT_PEER     7401
#define HOST_PORT_LOG      7402
#define HOST_PORT_INTERNAL (HOST_PORT_LOG + 100) /* the default; only with TLS */
#define HOST_PORT_KAFKA    9092
#define HOST_PORT_HTTP     7480
#define HOST_PORT_RTMP     1935

/* The files of tests/power/slow_sync.c, in a host's dir. */
#define HOST_SYNC_DELAY   "sync-delay"
#define HOST_SYNC_DELAYED "sync-delayed"

struct host {
    unsigned number; /* from 1: n1, n2, ...; the node's id */
    char name[8];
    char address[16];
    char netns[16];
    char dir[192];  /* <work>/n1: node.conf, output, clock */
    char disk[200]; /* mount point; the node's data are in it */
    char image[200];
    char program[200];     /* the weir that it runs; an upgrade changes it */
    char environment[200]; /* NAME=VALUE for the node, or empty: fault builds */
    pid_t pid;             /* of the running node; 0: none */
    bool paused, mounted, member, relay;
    unsigned starts, crashes; /* unexpected exits; the last with crash_status (waitpid's) */
    int crash_status;
    pid_t delay_pid; /* of the program that delays its incoming packets; 0: none */
    /* Called after host_start with 0, and after a signal has ended the node. May be NULL. */
    void (*observe)(const struct host *host, int signal);
    void *observer;
};

struct hosts {
    unsigned run; /* R */
    int lock_fd;
    bool closing; /* commands go to <work>/cleanup, so that <work>/commands ends with the run */
    bool fake_clock, tls;
    bool network, disks; /* each host's own, rather than shared */
    bool lose_names;     /* nodes log the file names they change: names.h */
    bool slow_syncs;     /* nodes obey HOST_SYNC_DELAY */
    char work[160];
    char secret[40];
    char tools[200];
    char config[2048]; /* common to all nodes; without names and addresses */
    const char *roles; /* of the nodes of a cluster that is not divided; NULL: all */
    bool divided, upgrades, loses_homes;
    bool kafka; /* nodes with the log serve Kafka's protocol */
    struct host at[HOSTS_MAX];
    unsigned n;
    unsigned founders; /* the first ones; the others join when the nemesis adds them */
    unsigned n_log;    /* the first founders, which have the log */
    struct host relays[RELAYS_MAX];
    unsigned n_relays;
};

struct hosts_options {
    const char *work;        /* a folder for this run; created */
    const char *program;     /* weir */
    const char *tools;       /* folder of weir-jepsen-delay */
    const char *environment; /* NAME=VALUE, or NULL */
    bool environment_of_one; /* of the first host only */
    unsigned n, founders, relays;
    uint32_t disk_mib;
    bool fake_clock, tls;
    bool network, disks; /* hosts_means */
    bool lose_names, slow_syncs;
    bool loses_homes;   /* a silent home is replaced within seconds */
    bool upgrades;      /* `program` is an older build, which may not know homes */
    const char *config; /* lines of configuration for all nodes */
    const char *roles;  /* struct hosts */
    bool kafka;         /* struct hosts */
};
/* Capabilities of this machine, with the reason for each missing one. Found by trying. */
struct hosts_means {
    bool network, disks;
    char network_why[160], disks_why[160]; /* empty: available */
};
void hosts_probe(struct hosts_means *ret_means);

/* Creates namespaces, disks and configurations; starts no nodes. */
int hosts_open(struct hosts *h, const struct hosts_options *options, struct error *err);
/* Kills all nodes, unmounts, removes the network. The work folder stays, without images. */
void hosts_close(struct hosts *h);
/* Removes the namespaces, bridges and mounts of killed runs. */
void hosts_sweep(void);

/* The hosts that viewers use: the relays, or without relays the founders. `index` wraps around. */
unsigned hosts_n_edges(const struct hosts *h);
const struct host *hosts_edge(const struct hosts *h, unsigned index);
/* The nodes, then the relays; NULL after the last. */
struct host *hosts_at(struct hosts *h, unsigned index);

/* Starts the node or relay. Returns when the process runs, not when it serves. */
int host_start(struct hosts *h, struct host *host, struct error *err);
/* Waits for the process to end, unless the signal is SIGSTOP or SIGCONT. */
void host_signal(struct host *host, int signal);
/* True when the node has loaded the library that changes its clock: the loader silently ignores a
 * missing one. Waits for a node that has just started. */
bool host_clock_is_fake(const struct host *host);
/* Detects (and counts) unexpected exits. */
bool host_runs(struct host *host);
/* Its words in `cluster.node` and `weir cluster add`. */
void host_describe(const struct hosts *h, const struct host *host, char *out, size_t size);
bool host_has_log(const struct hosts *h, const struct host *host);
/* Rewrites its configuration for its present number and name. */
int host_configure(struct hosts *h, struct host *host, struct error *err);
int host_mount(struct hosts *h, struct host *host, struct error *err);
void host_unmount(struct hosts *h, struct host *host);

/* Runs a program; its output goes to <work>/commands. 0, its exit status, or 128 + signal. `argv`
 * ends with NULL. */
int hosts_run(const struct hosts *h, const char *const argv[]);
/* In the host's namespace. */
int host_run(const struct hosts *h, const struct host *host, const char *const argv[]);
/* Both, with a command line that is split at blanks: host_runf(h, host, "iptables -F"). */
int hosts_runf(const struct hosts *h, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
int host_runf(const struct hosts *h, const struct host *host, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

void hosts_pause_ms(unsigned ms);

/* Delays packets that its firewall sends to queue 0 by `ms`, plus or minus half of `spread_ms`
 * (delay.c; at least 1, at most twice `ms`). */
int host_delay_start(struct hosts *h, struct host *host, unsigned ms, unsigned spread_ms,
                     struct error *err);
void host_delay_stop(struct host *host);
/* False: it was started, and has ended unexpectedly. */
bool host_delay_runs(struct host *host);

#endif
