/* Internals of nodes/copies: copies.c (start, stop, status), members.c (counted members), round.c
 * (a walk over all objects), job.c (one object). */
#ifndef NODES_COPIES_PRIV_H
#define NODES_COPIES_PRIV_H

#include "base/bandwidth.h"
#include "base/metrics.h"
#include "base/scheduler.h"
#include "nodes/copies/copies.h"
#include "store/place.h"
#include "views/lifecycle/lifecycle.h"

#define COPIES_BYTES_MAX (32u << 20) /* in memory at a time, or one part */

struct copies;
struct round;

/* --- members.c --- */

struct member {
    struct copies *copies;
    uint32_t id; /* the node at this place of the configuration's list; 0: none yet */
    uint64_t received_ns;
    bool stores; /* by its last answer */
    struct http_call *call;
};

struct members {
    struct env_timer timer;
    struct member at[CONFIG_NODES_MAX]; /* as in the configuration */
    store_nodes able;                   /* the counted members */
    uint32_t hash;                      /* of `able` */
    uint64_t since_ns;                  /* last change of `able` */
    uint64_t seen_ns;                   /* last call of members_changed */
};
int members_start(struct copies *c, struct error *err);
void members_stop(struct copies *c);
/* Checks the members again. True: the counted ones have changed, and a scan is due. */
bool members_changed(struct copies *c);
/* The same, and starts the scan. */
void members_follow(struct copies *c);

/* --- job.c: repairs one object --- */

struct piece {
    uint64_t position;
    uint32_t size, crc32c;
    bool has_crc;
    bool wanted;  /* should be here */
    bool missing; /* according to the last check */
    store_nodes named, holders;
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
    bool filled, failed, damaged;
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

/* --- round.c --- */

enum round_kind { ROUND_SCAN, ROUND_SCRUB };

struct round {
    struct copies *copies;
    enum round_kind kind;
    struct work work;
    struct lifecycle_place place;
    struct list queue; /* waiting jobs of this page */
    struct list jobs;  /* running jobs */
    unsigned n_running, n_running_max;
    bool running, more, no_space;
    uint64_t started_ns, page_ns;
    struct bandwidth read_pace;
    unsigned rest_doublings; /* one for each scan in a row that found nothing to do */
    /* Of the running round. */
    uint32_t members_hash;
    int64_t offset;
    uint64_t n_objects, n_missing, n_made, n_bad;
    uint64_t page_made; /* n_made at the start of this page */
};
int round_open(struct copies *c, struct round *r, enum round_kind kind, struct error *err);
/* Starts a resting round at once. */
void round_hurry(struct round *r);
/* Drops waiting jobs; n_running counts those still in flight. */
void round_close(struct round *r);
void round_job_done(struct job *j);

/* --- copies.c --- */

struct copies {
    struct node *node;
    const struct config *config;
    uint32_t self; /* place of this node in the configuration's list */
    struct members members;
    struct round scan, scrub;
    uint64_t bytes_held;
    struct bandwidth repair_pace;
    bool stopping;
    void (*stop_cb)(void *data);
    void *stop_data;
    struct env_defer stop_defer;
    /* Result of the last complete scan. */
    bool scanned;
    uint32_t scanned_hash;
    int64_t scanned_offset;
    uint64_t n_missing;
    struct metric *whole, *missing, *made, *made_bytes, *bad, *scrubbed_bytes, *removed, *scans,
        *scrubs;
};
/* Sum of the offsets of the `lifecycle` view. */
int64_t copies_offset(const struct copies *c);
/* The rounds' last step when the node stops. */
void copies_stop_when_done(struct copies *c);

#endif
