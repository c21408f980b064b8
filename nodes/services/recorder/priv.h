/* Internals of the recorder: recorder.c (entries and time), puts.c, records.c, gaps.c and
 * backlog.c.
 *
 * A lane is a rendition (its starts and parts), the thumbnails, or the divisions. An entry passes
 * through the three lists of its lane:
 *
 *   queued   its segment is due, and the lane has a free put   -> storing
 *            it is given up                                    -> storing
 *   storing  it and its predecessors are stored or given up    -> sent
 *   sent     the log has accepted it and its predecessors      -> complete
 *            the log has failed, and all sent ones have ended  -> storing */
#ifndef NODES_SERVICES_RECORDER_PRIV_H
#define NODES_SERVICES_RECORDER_PRIV_H

#include "nodes/services/recorder/recorder.h"
#include "store/held.h"
#include "store/priority.h"

#define RECORDER_MS_NS   UINT64_C(1000000)
#define RECORDER_TICK_MS 100

enum { LANE_DIVISIONS, LANE_THUMBNAILS, LANE_SOURCE };
#define LANES (LANE_SOURCE + LIFECYCLE_RENDITIONS_MAX)

enum entry_kind {
    ENTRY_START,
    ENTRY_PART,
    ENTRY_THUMBNAIL,
    ENTRY_INIT, /* another try to store the bytes of a start; it has no record */
    ENTRY_DIVISION,
    ENTRY_PROBE,
};

struct entry {
    struct list link;
    struct lane *lane;
    enum entry_kind kind;
    uint64_t number;               /* in the recorder, from 1 */
    Weir__LifecycleRecord *record; /* owned */
    struct http_body *body;        /* NULL: stored or given up */
    struct store_hold *hold;
    char object[STORE_OBJECT_NAME_MAX + 1];
    uint64_t position;
    enum lifecycle_gap_reason gap;
    uint64_t added_ns, closed_ns; /* the latter: when the last entry of its run was added */
    uint64_t asked_ns;            /* when its put began, or its record was sent */
    uint64_t send_tick;           /* the earliest */
    bool is_prefix;               /* its segment continues behind its run */
    /* Of the first entry of a put: */
    struct store_replication *put;
    struct list put_link;
    unsigned n_merged;
    /* Of its record: */
    struct view_submit submit;
    bool is_final; /* its record does not change any more */
    bool awaits_answer;
    bool is_resent; /* the log may have it already */
    int status;
    enum verdict verdict;
};

/* The first queued entries of a lane that can share a put. */
struct run {
    struct entry *first, *last;
    struct store_pieces bytes;
    bool is_closed; /* it won't grow */
};

struct lane {
    struct recorder *recorder;
    struct list queued, storing, sent;
    struct list puts; /* oldest first */
    struct list kept; /* holds for the live window (gaps.c) */
    unsigned n_puts, n_unanswered, n_segments, n_starts;
    unsigned n_log_failures; /* since its last complete entry */
    uint64_t store_retry_ns, log_retry_ns;
    uint64_t step, newest_msn;
    uint64_t early_until_ns;
    bool is_fast; /* its newest segment has ended soon after the previous one */
    struct {      /* of the last start that has left the queue */
        struct http_body *body;
        struct store_hold *hold;
        char object[STORE_OBJECT_NAME_MAX + 1];
        bool is_owed; /* it was given up */
    } init;
    /* As of the last final entry: */
    enum lifecycle_gap_reason gap, init_gap;
    unsigned n_keyless;
};

enum outcome { OUTCOME_OPEN, OUTCOME_COMPLETE, OUTCOME_RESEND, OUTCOME_REFUSED };

/* Replaces the rules for records with steps (nodes/services/recorder/legacy.h). Viewers then wait
 * for the log, so each part is stored at once, and none is given up. */
struct stepless_rules {
    /* Of an answered start or part whose predecessors are complete. */
    enum outcome (*outcome)(const struct entry *e);
    bool (*may_follow)(const struct entry *unanswered, const struct entry *e);
};

struct recorder {
    struct node *node;
    struct list link; /* of all in this process */
    char channel[NAME_LEN_MAX + 1];
    int64_t worker_epoch;
    struct recorder_events events;
    const struct stepless_rules *stepless; /* NULL: it records a journal */
    struct lane lanes[LANES];
    size_t bytes;
    unsigned n_entries, n_lanes; /* the lanes behind those were never used */
    uint64_t n_added, n_flushed;
    struct env_timer tick;
    bool is_started, is_ticking, is_stalled, is_freed;
    bool is_backlog;
    uint64_t hurried_ns; /* since recorder_finish, while it has bytes; else 0 */
    uint64_t stalled_ns; /* since then, puts are running, and none has ended */
    unsigned n_hurries;  /* that count for this stall */
    uint64_t next_hurry_ns;
    uint64_t full_until_ns, next_report_ns;
    uint64_t put_took_ns, record_took_ns; /* the latest */
    /* For the next events: */
    int error;
    const char *error_text;
    bool has_progress;
    enum lifecycle_gap_reason new_gap;
};

static inline struct entry *entry_of(struct list *link)
{
    return list_entry(link, struct entry, link);
}

/* NULL: the list is empty. */
static inline struct entry *entry_first(const struct list *entries)
{
    return list_empty(entries) ? NULL : entry_of(entries->next);
}

static inline bool entry_has_init(const struct entry *e)
{
    return e->kind == ENTRY_START || e->kind == ENTRY_INIT;
}

static inline uint64_t recorder_now_ns(const struct recorder *r)
{
    return env_now_ns(r->node->env);
}

/* A timer may fire a little early. */
static inline uint64_t recorder_tick_at(uint64_t ns)
{
    return (ns / RECORDER_MS_NS + 5) / RECORDER_TICK_MS;
}

static inline bool recorder_error_is_permanent(int status)
{
    return status == WEIR_EINVAL || status == WEIR_ETOOBIG;
}

/* --- recorder.c --- */

/* In no list. NULL: out of memory. */
struct entry *recorder_entry_new(struct lane *lane, enum entry_kind kind);
/* The same, with a copy of the record and a reference to the body. */
struct entry *recorder_entry_clone(const struct entry *from, struct lane *lane);
void recorder_entry_free(struct entry *e);
/* Those that await an answer stay. */
void recorder_drop(struct list *entries);
/* Releases its body and hold, and references the new body. That may be NULL. */
void recorder_entry_set_body(struct entry *e, struct http_body *body);
bool recorder_entry_is_urgent(const struct entry *e);
/* Of all recorders of its channel on this node. A stream may have several backlogs. */
uint64_t recorder_channel_bytes(const struct recorder *r);
/* The next recorder_advance reports it. `text` is static; NULL: the error's name. */
void recorder_fail(struct recorder *r, int status, const char *text);
/* Does all that is due, and then runs the events, which may free the recorder. */
void recorder_advance(struct recorder *r);

/* --- puts.c --- */

/* False: the first queued entry has no bytes, or there is none. */
bool lane_next_run(const struct lane *lane, struct run *ret_run);
void lane_start_puts(struct lane *lane);
/* Moves the first queued entry on, and returns it. */
struct entry *lane_dequeue(struct lane *lane);
void lane_give_up_run(struct lane *lane, const struct run *run, enum lifecycle_gap_reason reason);
/* NULL: none is running. */
struct entry *lane_oldest_put(const struct lane *lane);
/* Its entries keep their bytes. */
void recorder_cancel_put(struct entry *first);
void recorder_give_up_put(struct entry *first, enum lifecycle_gap_reason reason);

/* --- records.c --- */

void lane_send_records(struct lane *lane);
void recorder_entry_set_nodes(struct entry *e, const char *const *nodes, unsigned n);

/* --- backlog.c --- */

/* If that is due. */
void recorder_pass_backlog(struct recorder *r);

/* --- gaps.c --- */

/* Takes a hold, and releases it when that segment has left the live window. It may be NULL. */
void lane_keep(struct lane *lane, struct store_hold *hold, uint64_t msn);
void lane_release_kept(struct lane *lane, bool releases_all);
void recorder_entry_give_up(struct entry *e, enum lifecycle_gap_reason reason);
/* Decides whether the entry belongs to a gap. Once for each, in the lane's order. */
void recorder_entry_finalize(struct entry *e);
/* Gives up what has waited too long, or does not fit into memory. */
void recorder_limit_backlog(struct recorder *r);

#endif
