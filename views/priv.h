/* Internals of the engine: views.c (folding), submit.c (read your own writes), catch_up.c (read the
 * writes of others), consume.c (consumers), hash.c, txn.c. */
#ifndef VIEWS_PRIV_H
#define VIEWS_PRIV_H

#include "base/limits/commit_pace.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/scheduler.h"
#include "proto/accounts.pb-c.h"
#include "views/arena.h"
#include "views/fold.h"
#include "views/overlay.h"
#include "views/stop/crash_marks.h"
#include "views/stop/priv.h"
#include "views/stop/withheld.h"
#include "views/store.h"

#define VIEW_PARTITIONS_MAX 1024
/* A batch is written when it has this many records or this much memory. */
#define VIEW_BATCH_RECORDS_MAX 4096
#define VIEW_BATCH_BYTES_MAX   (2u << 20)
/* Results of the newest records of a partition, for submits whose acknowledgement comes after the
 * fold. A power of two. */
#define VIEW_RESULTS       4096
#define VIEW_TICK_US       500000
#define VIEW_FLUSH_TICKS   120 /* flushed once a minute: a crash repeats the folds since */
#define VIEW_RANGE_RETRIES 30

struct fold_txn {
    struct views *views;
    struct overlay *overlay; /* NULL: read only */
    struct arena *arena;
    struct arena own; /* of a read */
    uint8_t prefix[VIEW_PREFIX_SIZE];
    uint32_t rules;  /* level in force */
    bool is_scratch; /* scratch.h */
    uint64_t n_writes;
    int64_t offset, append_ms;      /* of the record that is being folded */
    const struct record_type *type; /* of that record; NULL: it has none */
    struct ProtobufCAllocator allocator;
};

struct view_result {
    int64_t detail;
    enum verdict verdict;
};

struct view_partition {
    struct views *views;
    enum view_topic topic;
    uint32_t partition;
    enum view_hold hold;
    int64_t next;         /* offset to fold next */
    uint32_t rules;       /* level of fold rules at `next` */
    int64_t results_from; /* lowest offset whose result is in the ring */
    struct view_result results[VIEW_RESULTS];
    int64_t notified;     /* listeners have seen everything below; above `next` after a rebuild */
    int64_t hidden_below; /* after consume_build_again: no reads before this offset; else 0 */
    struct list waiting;  /* struct view_submit, acknowledged, not yet folded here */
    /* With a client */
    struct commit_pace pace;
    struct weir_consumer *consumer;
    int64_t high_watermark; /* newest seen; -1: none yet */
    int64_t target;         /* high watermark at the first contact: the view is ready there */
    int64_t mark;           /* high watermark when the view last caught up */
    uint32_t mark_ticks;    /* and the time of that */
    struct weir_offsets_req end_req; /* see view_needs_leader */
    bool end_asked, end_known;
    uint32_t range_retries;
    struct weir_offsets_req range_req; /* after the last retry: where the log ends */
    bool range_asked, beyond_log;
    bool loading;                          /* views/snapshot/load.h */
    uint64_t folded_records, folded_bytes; /* by this process */
    bool stalled;                          /* the next tick closes and reopens the consumer */
    struct {
        struct weir_offsets_req end; /* the leader's, after the last gap */
        int64_t n_skipped;           /* offsets without a record, when it was asked */
        bool is_asked, is_known;
    } gaps; /* see consume_has_exact_state */
    struct stop_state stop;
};

struct view {
    uint64_t resets;            /* views_resets */
    const struct view_ops *ops; /* NULL: not compiled in */
    void *state;
    struct view_partition *partitions;
    uint32_t n_partitions; /* 0: unknown */
    struct list listeners;
    struct weir_topic_req topic_req;
    bool topic_requested, topic_known;
    struct metric *records, *voids, *lag;
    bool logged; /* the missing topic is logged */
};

struct views {
    struct env *env;
    struct weir_client *client; /* NULL: detached */
    struct view_store *store;
    struct snapshots *snapshots;          /* NULL: not started (views/snapshot/snapshots.h) */
    const struct view_division *division; /* NULL: all are held */
    struct view_trace *trace;             /* NULL: none (views/store/trace.h) */
    char *dir;
    struct view view[VIEW_TOPICS];
    /* views/stop/ */
    unsigned n_stopped[VIEW_TOPICS];
    struct crash_marks crashes;
    struct crash_site site; /* of the batch */
    view_withheld_cb on_withheld;
    void *withheld_data;
    /* The batch being folded */
    struct fold_txn txn;
    struct overlay overlay;
    struct arena arena;
    struct view_event *events; /* VIEW_BATCH_RECORDS_MAX */
    unsigned n_events;
    bool folding, dirty;
    bool has_picture_refs;     /* views/accounts/pictures.h */
    bool private_was_complete; /* when it was loaded; views/accounts/private_complete.h */
    uint64_t migration_steps, scratch_serial;
    struct {
        int64_t retain_ms;     /* 0: the default */
        enum view_topic topic; /* of the last step */
        uint64_t step_bytes;   /* 0: the default */
        uint32_t step_end;     /* the partition behind the running step; 0: it is the last */
        int64_t pass_began_ms; /* of that step */
        uint32_t pause_ticks;  /* that are left after a failed step */
    } compaction;
    struct log_throttle complaints;
    bool damaged;       /* the store failed: the next tick reopens it */
    unsigned in_client; /* produce and topic requests in flight: they keep this memory alive */
    struct list hashes;
    struct list catching_up;            /* catch_up.c */
    struct env_timer timer, late_timer; /* late_timer: catch_up.c */
    struct work hashing;
    uint32_t ticks;
    bool closing, closed;
    void (*close_cb)(void *data);
    void *close_data;
};

extern const struct view_ops *const view_ops_all[VIEW_TOPICS];

void txn_init(struct fold_txn *txn, struct views *views, enum view_topic topic, uint32_t partition);
/* Moves the batch's changes into the store's next write. */
void txn_write(struct fold_txn *txn);
void view_prefix(uint8_t prefix[VIEW_PREFIX_SIZE], enum view_topic topic, uint32_t partition);
struct view_partition *view_partition_get(const struct views *views, enum view_topic topic,
                                          uint32_t partition);
/* Sets the partition count of a topic, permanently: stores it, reads offsets, loads the view. Fails
 * when the store has another count. */
int view_set_partitions(struct views *views, enum view_topic topic, uint32_t n, struct error *err);
/* True if the partition is caught up only at the leader's end, not at that of any replica. */
bool view_needs_leader(const struct view_partition *p);
/* Drops one partition's stored state (not its memory side: views_reopen follows). */
int view_wipe(struct view_partition *p, struct error *err);
/* Reads the partition's offset, level and memory side from the store. */
int view_partition_load(struct view_partition *p, struct error *err);
/* A view that begins again is ready when it has reached the log's present end. */
void view_forget_target(struct view_partition *p);
/* As views_read_begin, also for a partition that is not held. */
int view_read_begin(struct view_partition *p, struct fold_txn **ret_txn);
/* The offset behind the records that are folded or screened (views/stop/withheld.h). */
int64_t view_screened_end(const struct view_partition *p);
/* It is folded here. */
bool view_is_held(const struct view_partition *p);
/* It is being built again, and is still older than the state that it has replaced. */
bool view_is_hidden(const struct view_partition *p);
/* Asks the division about each partition of the topic. */
void division_apply(struct views *views, enum view_topic topic);
/* After a load: informs listeners and waiting requests. */
void view_partition_skipped(struct view_partition *p);
/* After a store error: closes and opens the store and loads everything again. If the store was
 * rebuilt, the offsets are 0 again, but listeners see no offset twice. Stops consumers. */
int views_reopen(struct views *views, struct error *err);

/* Decodes the record and folds it. */
int record_fold(const struct view_ops *ops, void *state, struct fold_txn *txn,
                struct fold_record *record, struct view_event *event, struct error *err);

/* Completes the submits below p->next. */
void submit_folded(struct view_partition *p);
/* The partition is stopped or no longer held, so its waiting submits need another node. */
void submit_ask_others(struct view_partition *p);
void submit_tick(struct views *views);
void submit_fail_all(struct views *views, int status);

/* After a fold; twice a second; when closing. */
void catch_up_folded(struct views *views);
void catch_up_fail_all(struct views *views, int status);

void consume_start(struct views *views);
/* Starts the consumers that are missing. */
void consume_topic(struct views *views, enum view_topic topic);
void consume_tick(struct views *views);
void consume_stop(struct views *views);
/* Around the load of a snapshot. */
void consume_stop_partition(struct view_partition *p);
void consume_start_partition(struct view_partition *p);
/* Deletes a wrong state. The partition then loads a snapshot, or folds its log. */
void consume_build_again(struct view_partition *p);
/* False: compaction may have removed a record below its offset in favour of one above. Nodes that
 * read that record in time have another state here. */
bool consume_has_exact_state(const struct view_partition *p);

/* The partition's stored state is that behind a mark. */
void snapshots_on_mark(struct snapshots *s, struct view_partition *p, int64_t mark_ms,
                       uint32_t writer);
/* Looks for work in the next turn of the loop. */
void snapshots_wake(struct snapshots *s);
/* Ends everything that reads or writes the store. */
void snapshots_release_store(struct snapshots *s);
/* The same for one partition. The running write and check end too. */
void snapshots_release_partition(struct snapshots *s, const struct view_partition *p);

void compact_tick(struct views *views);

void hash_fail_all(struct views *views, int status);
/* Call it after each request of the client: the last one frees closed views. */
void views_client_done(struct views *views);

#endif
