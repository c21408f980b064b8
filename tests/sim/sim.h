/* A whole cluster in one process, in virtual time: real brokers and real log clients, each on a
 * simulated machine with its own clock, disk and network card (docs/internals/testing.md).
 *
 * There is one thread and one queue of events, ordered by (due, sequence). All random numbers come
 * from one generator, seeded on the command line. Nothing of the host (time, addresses, order of a
 * hash) has any influence. So the same seed gives the same run, which the trace hash proves. Each
 * run has its own operating-system process, so the memory of a dead simulated process is never
 * freed. */
#ifndef TESTS_SIM_SIM_H
#define TESTS_SIM_SIM_H

#include <setjmp.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/env_ops.h"
#include "config/config.h"
#include "log/batch.h"
#include "nodes/broker/broker.h"

#define SIM_NODES_MAX    5
#define SIM_CLIENTS_MAX  4
#define SIM_SHARDS_MAX   3
#define SIM_MACHINES_MAX (SIM_NODES_MAX + SIM_CLIENTS_MAX)
#define SIM_GROUPS_MAX   16
#define SIM_CROWDS_MAX   2      /* consumer groups */
#define SIM_PRODUCER     "solo" /* producer name that some clients share */
#define SIM_US           1000ull
#define SIM_MS           1000000ull
#define SIM_S            1000000000ull

struct cluster;
struct process;
struct replica;

/* --- Events (world.c) --- */

struct event {
    uint64_t due_ns, sequence;
    size_t at;             /* in the queue, from 1 on; 0: not in it */
    struct process *owner; /* skipped once it is dead; NULL: the world's */
    void (*fn)(struct event *event);
    void *data;
};

/* --- Machines and the processes on them --- */

/* A file's content, as the process sees it and as it is on the platter. */
struct content {
    uint8_t *data;
    size_t size, room;
};
struct inode {
    struct list link;    /* disk.inodes */
    struct list changes; /* of struct change: written, not synced */
    struct content now, durable;
    bool locked;
    uint64_t bad_end; /* of a block that can't be read; 0: none */
};
struct disk {
    struct list inodes;
    struct name **names; /* sorted by path; includes deleted ones */
    size_t n_names, names_room;
    struct list journal; /* of struct name_change: not synced */
    uint64_t capacity;
    /* Faults */
    unsigned eio_one_in;     /* writes and syncs; 0: never */
    unsigned slow;           /* factor; 1: as usual */
    uint64_t stuck_until_ns; /* nothing completes before this time */
    unsigned crash_in;       /* the process dies at the nth change from now on; 0: never */
    /* Only in streams/, for the syncs below store/: */
    unsigned video_slow; /* factor; 0: they are like all others */
    bool is_video_stuck;
};

enum machine_power { MACHINE_ON, MACHINE_OFF };

struct machine {
    unsigned id;        /* 1..; nodes first: id is that of the node */
    char host[16];      /* "10.0.0.ID" */
    bool client;        /* else a node */
    int64_t drift_ppm;  /* of its clock */
    int64_t wall_ms;    /* error of its wall clock; jumps */
    uint64_t offset_ns; /* of the monotonic clock */
    enum machine_power power;
    struct disk disk;
    struct process *process; /* NULL: none is running */
    unsigned lives;
    unsigned damage_due; /* damages to do once it has stopped */
    bool wipe_due;
    void (*fault_due)(struct machine *m); /* disks.c: runs once it has stopped */
};

/* One run of one program. The env comes first, because the code under test holds a pointer to
 * it. */
struct process {
    struct env env;
    struct machine *machine;
    unsigned life;
    bool dead;
    uint64_t random;
    uint64_t busy_until_ns; /* paused, or in a synchronous call */
    struct list deferred;
    struct event turn; /* the end of a turn of the loop */
    struct list files, ends, listeners;
    struct list dir_ios; /* queue of requests about directories */
    struct event dir_event;
    /* Only in streams/, where each loop of a program is a `struct process`. */
    struct process *next_loop;
    struct io_threads *io_threads;
    unsigned *thread_syncs; /* not NULL: an I/O thread runs, and counts its syncs here */
    bool has_synced_video;  /* that thread has synced something below store/ */
    /* The running program. */
    struct broker *broker; /* its first shard, once all are open; NULL: none */
    struct broker *shards[SIM_SHARDS_MAX];
    unsigned n_shards; /* open */
    unsigned n_closing;
    struct bus *bus;
    struct node_watch *watch; /* check.c: state seen in this run */
    struct sim_client *client;
    bool closing;
    bool has_failed_write;
};

/* Swarm testing: each run has some of the faults. */
enum sim_fault {
    SIM_KILL = 1u << 0,      /* processes die; the page cache survives */
    SIM_POWER = 1u << 1,     /* machines lose power: unsynced writes are lost or torn */
    SIM_CRASH_IO = 1u << 2,  /* and in the middle of a disk change */
    SIM_STOP = 1u << 3,      /* clean stops and restarts */
    SIM_CUT = 1u << 4,       /* partitions, one-way ones too */
    SIM_RESET = 1u << 5,     /* connections that break */
    SIM_SLOW_NET = 1u << 6,  /* delays */
    SIM_PAUSE = 1u << 7,     /* processes that pause */
    SIM_CLOCK = 1u << 8,     /* wall clocks that jump, clocks that drift */
    SIM_SLOW_DISK = 1u << 9, /* and stuck ones */
    SIM_EIO = 1u << 10,
    SIM_FULL = 1u << 11,
    SIM_CLIENT = 1u << 12,   /* clients that die */
    SIM_ALL_DOWN = 1u << 13, /* power loss of all nodes at once */
    SIM_DAMAGE = 1u << 14,   /* one node's files: flipped bits, truncated, removed */
    SIM_WIPE = 1u << 15,     /* or all of them deleted */
    SIM_MEMBERS = 1u << 16,  /* no fault: nodes are added, drained and removed */
    SIM_TRANSFER = 1u << 17, /* nor this: leadership transfers */
    SIM_FAULTS_ALL = (1u << 18) - 1,
};

enum sim_violation {
    SIM_DIVERGED,     /* two nodes committed different entries */
    SIM_LOST,         /* an acknowledged record is gone or was never committed */
    SIM_LEADERS,      /* two leaders in one term */
    SIM_BACK,         /* a commit index or term went back */
    SIM_OFFSETS,      /* offsets with a gap, or changed ones */
    SIM_DOUBLED,      /* a record was stored twice */
    SIM_ORDER,        /* records of a producer out of order */
    SIM_CONSUMED,     /* a consumer's records differ from the log */
    SIM_STALE,        /* a linearizable read missed an earlier acknowledged record */
    SIM_STUCK,        /* no progress after healing */
    SIM_UNEQUAL,      /* logs that differ after healing */
    SIM_FAILED,       /* a replica rejected files that nothing had damaged */
    SIM_ABORTED_READ, /* a consumer got an aborted record, or a marker */
    SIM_OPEN_READ,    /* a record at or behind an open transaction is readable */
    SIM_TORN,         /* the parts of a transaction have different outcomes */
    SIM_HANGING,      /* nobody will end a transaction */
    SIM_REVIVED,      /* a replica has deleted records again, or a deleted topic */
    SIM_STALLED,      /* a viewer lost more video than the fault explains */
    SIM_ENDED,        /* a broadcast ended while its encoder was sending */
    SIM_DISCARDED,    /* a recording lacks video that a running node held */
    SIM_UNMARKED,     /* or lacks video without a gap */
    SIM_WRONG_GAP,    /* a gap's length is wrong, or unknown without a need */
    SIM_UNCUT,        /* a recording still has video that was cut */
    SIM_WAITED,       /* a successor or an end waited for the disks */
    SIM_PENDING,      /* video stays pending although the disks work */
    SIM_VIOLATIONS
};

struct sim_options {
    uint64_t seed;
    unsigned nodes;  /* 0: by seed */
    unsigned shards; /* of a node; 0: by seed */
    uint32_t faults_off;
    unsigned seconds; /* with faults; 0: by seed */
    bool named;       /* all clients share one producer name; else, in half of the seeds, some do */
    bool clone;
    bool trim;
    bool transactions;
    bool disks;      /* disks.c and topics.c; also in every eighth seed */
    bool idle;       /* partitions are often left alone; also in every eighth seed */
    unsigned fronts; /* not 0: the run of homes.c, with so many front nodes */
    bool busy;       /* in that run, they get unequal loads */
    bool verbose;
};

struct sim_counts {
    uint64_t events, acked, unknown, refused, committed, consumed, crashes, elections, rolls,
        resets, sleeps, commits, aborts, parts, failed_reads, old_copies, deleted_topics;
};

struct sim {
    uint64_t seed, random, now_ns, sequence, trace;
    struct event **queue; /* a binary heap */
    size_t n_queue, queue_room;
    struct sim_options options;
    uint32_t faults;
    unsigned n_nodes, n_clients;
    unsigned n_shards;   /* of a node */
    unsigned n_founders; /* later nodes join during the run */
    unsigned n_groups;   /* all, in the order of the configuration: the broker's own come last */
    unsigned n_written;  /* groups that clients write to */
    unsigned n_topics;   /* topics that clients write to */
    unsigned n_crowds;   /* consumer groups */
    bool named;          /* some clients share a producer name */
    unsigned victim;     /* the only node whose disk is damaged; 0: none yet */
    struct machine machines[SIM_MACHINES_MAX + 1]; /* by id */
    struct config config[SIM_NODES_MAX + 1];
    struct broker_sizes sizes;
    unsigned retain_ms; /* of the second topic; 0: unlimited */
    unsigned keys;      /* of the compacted topic; 0: there is none */
    /* The network: by (from, to) */
    bool cut[SIM_MACHINES_MAX + 1][SIM_MACHINES_MAX + 1];
    uint16_t cut_port; /* cuts affect only connections to this port; 0: all */
    bool small_mtu[SIM_MACHINES_MAX + 1][SIM_MACHINES_MAX + 1]; /* full packets are lost */
    uint64_t delay_ns[SIM_MACHINES_MAX + 1][SIM_MACHINES_MAX + 1];
    struct process *running;
    bool inspecting; /* a checker reads: no faults, no time, no trace */
    jmp_buf crash_now;
    bool healing;
    unsigned violation; /* enum sim_violation + 1; 0: none so far */
    struct sim_counts count;
};
extern struct sim sim;

/* world.c */
void sim_init(const struct sim_options *options);
uint64_t sim_random(void);
uint64_t sim_below(uint64_t n);                    /* 0..n-1 */
uint64_t sim_between(uint64_t low, uint64_t high); /* both included */
bool sim_one_in(uint64_t n);
void sim_trace(unsigned what, uint64_t a, uint64_t b);
void *sim_alloc(size_t n); /* zeroed; aborts without memory */
/* (Re)schedules; `event` is zeroed before its first use. */
void event_at(struct event *event, struct process *owner, uint64_t due_ns,
              void (*fn)(struct event *event), void *data);
void event_cancel(struct event *event);
/* Runs the next event; false: there is none. */
bool sim_step(void);
/* Runs events until that time, or until a violation. */
void sim_run_until(uint64_t end_ns);
/* The first violation ends the run. */
void sim_violate(enum sim_violation v, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints a line with --verbose. */
void sim_say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* env.c */
struct process *process_new(struct machine *m);
static inline struct process *process_of(const struct env *env)
{
    return (struct process *)(uintptr_t)env; /* comes first */
}
/* Makes a synchronous call take its time. */
void process_busy(struct process *p, uint64_t ns);

/* disk.c */
void disk_init(struct disk *d, uint64_t capacity);
struct inode *disk_inode_new(struct disk *d);
void inode_write(struct inode *inode, const void *data, size_t n, uint64_t at);
void inode_resize(struct inode *inode, uint64_t size);
void inode_sync(struct inode *inode);
void inode_forget(struct inode *inode); /* a failed sync: the kernel drops the unwritten changes */
uint64_t disk_used(const struct disk *d);
struct inode *disk_find(struct disk *d, const char *path);
void disk_set_name(struct disk *d, const char *path, struct inode *inode); /* NULL: none */
void disk_names_sync(struct disk *d, const char *dir);
typedef int (*disk_name_cb)(void *data, const char *name);
/* Files and subfolders. A folder exists as long as it has a file. */
int disk_walk(struct disk *d, const char *dir, disk_name_cb cb, void *data);
bool disk_has_folder(struct disk *d, const char *dir);
/* Atomic, and durable at once. */
void disk_rename_folder(struct disk *d, const char *from, const char *to);
/* A random file with content; NULL: none. */
const char *disk_any_file(struct disk *d, bool but_no_segment);
/* Damages a random file while nothing runs: flips a bit, truncates or removes it. */
void disk_damage(struct disk *d, bool but_no_segment);
/* Makes a block of the file unreadable, until all of it is written or cut off. */
void inode_spoil(struct inode *inode);
bool inode_is_readable(const struct inode *inode, uint64_t at, size_t n);
/* False: it covers only a part of the unreadable block. */
bool inode_is_writable(const struct inode *inode, uint64_t at, size_t n);
/* Replaces the files whose paths begin with `prefix` by those of `from`, durably. */
void disk_replace(struct disk *d, const struct disk *from, const char *prefix);
void disk_wipe(struct disk *d);
/* Adds all files as a process sees them now. */
void disk_copy(struct disk *to, const struct disk *from);
/* Power loss: unsynced changes survive in part. */
void disk_power_loss(struct disk *d);

/* disk_ops.c */
extern const struct env_ops sim_disk_ops; /* the file part */
/* How long the next sync takes, unless the disk is stuck. */
uint64_t disk_sync_ns(const struct disk *d);
/* Carries out a request at once. impl[0] is its kind, and impl[1] its path. */
int disk_request_perform(struct env *env, struct env_io *io);
/* After the process died: pending writes may have reached the disk. */
void files_abandon(struct process *p);

/* net.c */
extern const struct env_ops sim_net_ops; /* the socket part */
/* After the process died; `told`: its machine's kernel closes the connections. */
void net_abandon(struct process *p, bool told);
/* Breaks connections between the two machines, in both directions. */
void net_reset(unsigned a, unsigned b);
/* After the last event. */
void net_free_all(void);
/* The machine's monotonic clock. */
uint64_t machine_now_ns(const struct machine *m);

/* machines.c */
/* Machines and their network, for sim.n_nodes and sim.n_clients. */
void machines_init(void);

/* cluster.c */
void cluster_init(void);
/* The process's shard that has the group; NULL: none is open. */
struct broker *process_shard(const struct process *p, unsigned group);
void node_boot(struct machine *m);
void node_stop(struct machine *m); /* clean stop; it restarts by itself */
enum crash { CRASH_KILL, CRASH_POWER };
/* Ends the machine's process. Called from inside that process, it does not return. */
void machine_crash(struct machine *m, enum crash how, uint64_t back_in_ns);
void machine_boot_in(struct machine *m, uint64_t ns);
const char *group_text(unsigned group);  /* "topic-partition" */
unsigned group_index(const char *topic); /* of its first partition */

/* workload.c */
void workload_init(void);
void client_boot(struct machine *m);
void workload_end(void); /* stops producing, except for a last record for each group */
bool workload_done(void);
const char *workload_missing(void);

/* operator.c */
/* Weir__ClusterChange__Action, node. The cluster may refuse the change. */
void operator_target(unsigned action, unsigned subject);
/* The action of a TopicChange. */
void operator_change_topic(unsigned action, const char *name);

/* nemesis.c */
void nemesis_init(void);
void nemesis_heal(void);
/* The only node whose disk is damaged. */
struct machine *nemesis_victim(void);

/* disks.c */
void disks_init(void);
/* A single node waits for the operator, and gets no further damage. */
bool disks_await_operator(void);

/* trim.c */
struct weir_client;
void trim_tick(struct weir_client *client);
void trim_check_start(unsigned group, int64_t start);
/* NULL: nothing. */
const char *trim_missing(void);

/* topics.c */
void topics_tick(struct weir_client *client);
void topics_check_process(const struct process *p);
/* NULL: nothing. */
const char *topics_missing(void);

/* sleep.c */
struct group;
bool group_is_left_alone(unsigned group); /* clients send it no requests now */
void check_sleep(unsigned group, const struct group *g);

/* clone.c. A clone takes a node's place when that node's links break, and then forgets promises. So
 * its runs have three nodes, and only the faults that leave links alone. */
#define SIM_CLONE_NODES   3
#define SIM_CLONE_FAULTS  (SIM_SLOW_NET | SIM_CLOCK | SIM_CLIENT | SIM_TRANSFER)
#define SIM_CLONE_SECONDS 22
void clone_init(void);
void clone_check_end(void);

/* homes.c: a whole run, instead of the workload and the nemesis. */
void homes_run(void);

/* compaction.c */
struct partition;
struct partition_entry;
struct batch_record;
void compaction_init(void);
bool group_compacted(unsigned group);
/* An entry was committed. */
void compaction_learn(unsigned group, const struct partition_entry *e);
/* The entry equals the committed one without records that may be deleted. */
bool compaction_explains(unsigned group, const struct partition_entry *e);
/* All records in [from, end) may be deleted. */
bool compaction_takes(unsigned group, int64_t from, int64_t end);
/* The replica has finished every committed compaction decision. */
bool compaction_done(unsigned group, const struct group *g);
/* Checks that exactly the remaining records are there. */
void compaction_check_end(unsigned node, unsigned group, struct partition *p);

/* check.c */
void check_init(void);
void check_process(struct process *p); /* after each event */
/* NULL: the process has no shard for the group. */
const struct replica *replica_of(const struct process *p, unsigned group);
void check_acked(unsigned group, int64_t offset, uint64_t id);
/* A client got an error that means the record is not stored. */
void check_refused(unsigned group, uint64_t id);
/* This run of a client uses the shared producer name. */
void check_named(unsigned client, unsigned life);
/* A consumer got a record; *next is the expected offset. */
void check_consumed(unsigned group, int64_t offset, uint64_t id, int64_t *next);
/* A consumer may get no record of [from, end). */
bool check_may_skip(unsigned group, int64_t from, int64_t end);
int64_t check_end_offset(unsigned group);
/* Records below this offset may be deleted, and some node has done so. */
int64_t check_start_offset(unsigned group);
/* The error of a failed replica on the node; NULL: none. */
const char *check_failed_replica(unsigned node);
/* The cluster view of the node that has read the most of `meta`; NULL: none is open. */
const struct cluster *check_newest_cluster(void);
bool check_converged(const char **ret_why);
void check_end(void);
void check_say(void); /* all groups, for --verbose */

/* check_groups.c */
void check_groups_init(void);
/* A crowd's member starts at this offset; it has processed everything below `upto`. */
void check_crowd_assigned(unsigned crowd, unsigned group, int64_t offset);
void check_crowd_processed(unsigned crowd, unsigned group, int64_t upto);
const char *check_crowds_missing(void); /* NULL: everything is processed and committed */
/* A committed record of the broker's own topics. */
void check_groups_learn(unsigned group, const struct batch_record *r);
bool check_groups_have_transactions(void); /* unfinished ones, or pending offsets */
bool check_fold_is_current(const struct process *p, unsigned group);
void check_fold(unsigned node, const struct process *p, unsigned group);

/* A record's value: id u64, then filler. A record without a value is identified by its key only. */
#define SIM_VALUE_MIN 8
#define SIM_VALUE_MAX 3000
#define SIM_KEY_MAX   16
uint64_t record_id(unsigned group, const struct batch_record *r);
bool is_tombstone_id(uint64_t id);

#endif
