/* Internals of nodes/maintenance/copies. */
#ifndef NODES_MAINTENANCE_COPIES_PRIV_H
#define NODES_MAINTENANCE_COPIES_PRIV_H

#include "base/bandwidth.h"
#include "base/env_call.h"
#include "base/fiber/routine.h"
#include "base/fiber/signal.h"
#include "base/metrics.h"
#include "nodes/homes/homes.h"
#include "nodes/maintenance/copies/copies.h"
#include "store/place.h"
#include "views/lifecycle/lifecycle.h"

#define COPIES_BYTES_MAX (32u << 20) /* in memory at a time, or one part */

struct copies;
struct round;

enum round_kind { ROUND_SCAN, ROUND_SCRUB, ROUND_HANDOVER, ROUND_KINDS };

/* --- shares.c --- */

enum share_duty {
    SHARE_NONE,
    SHARE_OWN,  /* this node serves or joins it */
    SHARE_KEPT, /* this node is no home, but may have its media */
};

/* The channels that a partition of the homes has in one partition of `lifecycle`. One count divides
 * the other, so there are as many shares as the larger one. */
struct share {
    uint32_t partition, view;
    enum share_duty duty;
    uint64_t epoch;
    struct share_home {
        uint32_t id;
        uint64_t live_ns;    /* when it was last up */
    } homes[HOMES_LIST_MAX]; /* as homes_targets */
    store_nodes able;        /* the counted ones */
    uint32_t hash;           /* of the duty, the epoch and these */
    uint64_t since_ns;       /* last change of `hash` */
    uint64_t due_ns[ROUND_KINDS];
    bool is_in_repair; /* a job has found a gap since the last scan */
    bool is_handed_over;
    bool is_marked; /* on disk (marks.c) */
    /* It was marked at the start, or has been complete since. A new disk or home lacks files
     * without being damaged. */
    bool had_its_files;
    /* Result of the last scan. */
    uint32_t scanned_hash;
    int64_t scanned_offset;
    uint64_t n_missing, n_lacking;
    uint64_t bytes;          /* that belong on this node */
    unsigned rest_doublings; /* one for each scan in a row that found nothing to do */
};
/* Applies changes of the homes, and reports how many partitions are kept. */
void shares_follow(struct copies *c);
/* Makes all scans due. */
void shares_hurry(struct copies *c);
/* The share whose round of that kind is due first; NULL: none. */
struct share *shares_next(struct copies *c, enum round_kind kind);
/* The last scan found nothing to do, and the homes are still the same. */
bool share_is_settled(const struct share *s);
/* Notes the result of a share's round, and plans its next one. */
void share_round_ended(struct round *r);

/* --- marks.c --- */

struct marks {
    struct share *changing; /* NULL: nothing is in flight */
    struct env_call call;
    struct env_io removal;
    bool has_complained;
    char store[CONFIG_PATH_MAX + 8], folder[CONFIG_PATH_MAX + 24], path[CONFIG_PATH_MAX + 40];
};
/* Waits for the disk: only at the start. */
int marks_load(struct copies *c, struct error *err);
/* Makes and removes marks as the shares say. */
void marks_follow(struct copies *c);

/* --- job.c: repairs one object --- */

struct piece {
    uint64_t position;
    uint32_t size, crc32c;
    bool has_crc;
    bool wanted;                /* should be here */
    bool missing;               /* according to the last check */
    bool lost;                  /* no node that is up has it */
    store_nodes named, holders; /* in the job's group */
};

struct job {
    struct round *round;
    struct list link; /* of the queue, or of the running jobs */
    struct env_timer timer;
    struct store_scan scan;
    struct http_body *body;
    uint32_t bytes_held; /* in memory, or being fetched */
    unsigned at;         /* the piece being read, or fetched */
    bool waits;          /* for its timer only */
    bool grows;          /* an open segment */
    bool surplus;        /* this node should store none of it */
    bool is_lacking;     /* it was recorded with too few copies, and no home is up for the others */
    bool has_vanished;   /* it lacks bytes that were durable on this disk */
    bool filled, failed, damaged;
    struct store_group group; /* the round's, and other nodes that the log names */
    char channel[NAME_LEN_MAX + 1];
    unsigned n_pieces;
    struct piece *pieces;
    char object[STORE_OBJECT_NAME_MAX + 1];
};
/* For an init segment or thumbnail, or for the parts of a segment that are in this object. NULL:
 * out of memory. */
struct job *job_of_object(struct round *r, const struct lifecycle_object *o);
struct job *job_of_segment(struct round *r, const struct lifecycle_segment *s, const char *object);
void job_free(struct job *j);
/* Calls round_job_done later. */
void job_start(struct job *j);
/* Ends a waiting job now. False: something is in flight, and its callback ends the job when the
 * node stops. */
bool job_cancel(struct job *j);

/* Waits until `pace` allows a transfer of `bytes`. */
void job_pace(struct job *j, struct bandwidth *pace, uint32_t bytes, env_timer_cb cb);
void job_end_later(struct job *j, bool failed);
/* Parts are usually small, but may have 64 MiB. False: waits until other jobs release memory. */
bool job_reserve(struct job *j, uint32_t bytes, env_timer_cb again);
void job_release(struct job *j);
/* `only`: NULL, or the name of the one node to ask. */
int job_fetch(struct job *j, const struct piece *p, store_nodes nodes, const char *only,
              store_get_cb cb);
uint64_t piece_end(const struct piece *p);
bool piece_good(const struct piece *p, const struct http_body *body);

/* --- offer.c --- */

/* Continues a scanned job of a handover. It fails unless the object can be removed. */
void offer_next(struct job *j);

/* --- late.c --- */

struct late {
    struct late_broadcast {
        uint64_t id;
        char channel[NAME_LEN_MAX + 1];
    } *broadcasts;
    size_t n, cap;
};
/* Before the walk of a handover: notes the share's live broadcasts. WEIR_ENOMEM. */
int late_note_live(struct round *r);
/* After the walk, on the round's fiber. True: their folders may have video that is needed. */
bool late_files_are_needed(struct round *r);

/* --- sweep.c --- */

/* Erases all folders of the round's share, on the round's fiber. */
int sweep_share(struct round *r);

/* --- bucket_scrub.c --- */

/* WEIR_ENOMEM. */
int bucket_scrub_open(struct copies *c);
/* Also if it was not opened. It does not wait for a request in flight. */
void bucket_scrub_close(struct copies *c);

/* --- round.c --- */

struct round {
    struct copies *copies;
    enum round_kind kind;
    struct share *share;
    struct routine routine; /* a run is one round of one share */
    struct fiber_signal job_ended;
    /* Of this page. */
    struct store_group group;
    store_nodes able, self, up;
    char channel[NAME_LEN_MAX + 1];
    struct lifecycle_place page_start, place;
    struct list queue; /* waiting jobs of this page */
    struct list jobs;  /* running jobs */
    unsigned n_running, n_running_max;
    bool more, no_space;
    uint64_t started_ns, page_ns;
    struct bandwidth read_pace;
    /* Of the running round. */
    uint32_t share_hash;
    int64_t offset;
    uint64_t n_objects, n_lacking, n_missing, n_made, n_bad;
    uint64_t n_pending; /* of the missing ones, those that may still be fetched */
    uint64_t bytes;     /* that belong on this node */
    uint64_t page_made; /* n_made at the start of this page */
};
/* It rests until round_hurry. WEIR_ENOMEM. */
int round_open(struct copies *c, struct round *r, enum round_kind kind);
/* Starts a resting round at once. */
void round_hurry(struct round *r);
/* Cancels the run, and drops waiting jobs; n_running counts those still in flight. Safe on a zeroed
 * round. */
void round_close(struct round *r);
void round_job_done(struct job *j);
/* True when the homes have changed since it began. */
bool round_is_stale(const struct round *r);

/* --- copies.c --- */

struct copies {
    struct node *node;
    const struct config *config;
    struct env_timer timer;
    struct round scan, scrub, handover;
    struct bucket_scrub *bucket_scrub;
    struct late late;
    struct marks marks;
    struct homes_listener homes_listener;
    struct share shares[CONFIG_PARTITIONS_MAX];
    unsigned n_shares, n_own;
    uint64_t bytes_held;
    struct bandwidth repair_pace;
    bool stopping;
    void (*stop_cb)(void *data);
    void *stop_data;
    struct env_defer stop_defer;
    /* Sums over the last scans of the own shares. */
    bool scanned;
    int64_t scanned_offset;
    uint64_t n_missing, n_lacking;
    struct metric *whole, *missing, *lacking, *made, *made_bytes, *bad, *scrubbed_bytes, *removed,
        *scans, *scrubs, *kept, *offered;
};
/* The rounds' last step when the node stops. */
void copies_stop_when_done(struct copies *c);

#endif
