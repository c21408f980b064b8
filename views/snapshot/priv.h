/* Internals of views/snapshot/snapshots.h: follow.c (the catalog), attempts.c (marks), write.c,
 * check.c, recover.c (loading), trim.c, compare.c. */
#ifndef VIEWS_SNAPSHOT_PRIV_H
#define VIEWS_SNAPSHOT_PRIV_H

#include "views/priv.h"
#include "views/snapshot/pack.h"
#include "views/snapshot/snapshots.h"

#define SNAPSHOT_NS_PER_MS    1000000ull
#define SNAPSHOT_FIRST_MS_MAX 3600000 /* from the node's start to a partition's first mark */

/* The newest mark of a partition, and what became of it. */
struct attempt {
    int64_t offset; /* behind the mark; 0: none was folded by this process */
    int64_t mark_ms;
    uint64_t marked_ns;
    struct snapshot_packer *state; /* pinned at the mark; NULL: released */
    unsigned unconfirmed;          /* marks in a row */
    uint64_t alive_ns;             /* of the last mark or note */
    struct snapshot written;       /* by the newest note WRITTEN; it may come before the mark */
    uint64_t check_ns;             /* when this node may check `written` */
    uint32_t writer;
    uint64_t due_ns; /* since when a new mark is due; 0: it is not */
};

struct recovery;
struct snapshot_partition {
    struct snapshots *s;
    struct view_partition *view;
    struct attempt attempt;
    struct recovery *recovery; /* a running load */
    bool compared;             /* its offset with the catalog, once after the store was opened */
    int64_t failed_offset;     /* of the last snapshot that could not be loaded */
    uint64_t retry_ns;
    unsigned failures; /* of loads, in a row */
};

struct snapshot_write;
struct snapshot_check;
struct comparison;
struct comparison_hashing;
struct snapshots {
    struct views *views;
    struct env *env;
    struct snapshots_options options;
    uint64_t started_ns;
    uint64_t rank_ns;    /* delay for each node before this one */
    uint64_t abandon_ns; /* silence that ends an attempt */
    struct env_timer timer;
    bool stopped;
    /* The topic and its catalog */
    struct weir_topic_req topic_req;
    bool topic_asked;
    uint32_t n_partitions; /* of `weir.snapshots`; 0: it does not exist yet */
    struct weir_consumer *consumer;
    bool consumer_failed;
    bool current; /* the catalog has been read to its end */
    struct snapshot_catalog catalog;
    struct snapshot_partition *partitions[VIEW_TOPICS]; /* NULL: not known yet */
    struct snapshot_write *write;                       /* NULL: none runs */
    struct snapshot_check *check;
    struct comparison *comparisons[VIEW_TOPICS]; /* by partition; NULL: not known yet */
    struct comparison_hashing *hashing;          /* NULL: none runs */
    unsigned n_recoveries;
    uint64_t trimmed_ns;
    struct {
        struct metric *written, *confirmed, *different, *loaded, *age, *disputed;
    } metrics;
};

/* NULL: unknown, or without snapshots. */
struct snapshot_partition *snapshots_partition(struct snapshots *s, enum view_topic topic,
                                               uint32_t partition);
/* Walks the partitions that this node holds: the first for NULL; NULL behind the last. */
struct snapshot_partition *snapshots_next(struct snapshots *s, const struct snapshot_partition *sp);
const struct snapshots_kept *snapshots_kept_of(const struct snapshot_partition *sp);

/* follow.c */
void follow_tick(struct snapshots *s);
void follow_stop(struct snapshots *s);
/* Both ignore the outcome: a lost record ends an attempt, and another one follows. */
void snapshots_put_note(struct snapshots *s, enum snapshot_step step, const struct snapshot *of);
void snapshots_put_mark(struct snapshots *s, const struct view_partition *p);

/* attempts.c */
void attempts_tick(struct snapshots *s);
void attempt_on_note(struct snapshot_partition *sp, const struct snapshot_note *note);
void attempt_release(struct snapshot_partition *sp);
/* For a long job: writes the note WORKING when it is time to. */
void attempt_keep_alive(struct snapshots *s, const struct snapshot *of, uint64_t *noted_ns);

/* write.c: one at a time. It begins with the mark. */
void write_begin(struct snapshot_partition *sp);
/* The mark was folded. A write of this partition continues if it is its own, and else ends. */
void write_on_mark(struct snapshot_partition *sp);
void write_tick(struct snapshots *s);
void write_stop(struct snapshots *s);

/* check.c: one at a time. It takes the attempt's pinned state. */
void check_begin(struct snapshot_partition *sp);
void check_tick(struct snapshots *s);
void check_stop(struct snapshots *s);

/* recover.c */
void recover_tick(struct snapshot_partition *sp);
void recover_stop(struct snapshot_partition *sp);

/* compare.c */
void compare_on_mark(struct snapshots *s, struct view_partition *p);
void compare_on_note(struct snapshots *s, const struct snapshot_note *note);
void compare_tick(struct snapshots *s);
/* The partition's state is about to be replaced, so its hash no longer counts. */
void compare_release(struct snapshots *s, const struct view_partition *p);
void compare_release_all(struct snapshots *s);

/* trim.c */
void trim_tick(struct snapshots *s);

#endif
