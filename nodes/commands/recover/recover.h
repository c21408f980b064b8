/* The parts of `weir cluster recover`. */
#ifndef NODES_COMMANDS_RECOVER_RECOVER_H
#define NODES_COMMANDS_RECOVER_RECOVER_H

#include "clients/cli/cli.h"
#include "nodes/bootstrap/survivors.h"
#include "nodes/bootstrap/transactions/remains.h"
#include "views/snapshot/catalog.h"

#define RECOVER_PARTITIONS_MAX 64

struct recovery {
    struct survivors *survivors;
    /* Those of --partition. With any, the cluster stays, and most partitions are untouched. */
    const char *const *names;
    unsigned n_names;
    struct remains *transactions;
    struct deletions *deletions;   /* a list; the partitions' filters point into it */
    struct views *views;           /* of this node; NULL: it has none that can be used */
    struct snapshot_catalog taken; /* of those views, while the log is written */
};

/* probe.c: CLI_OK when no node accepts connections; else the reason is on stderr. */
enum cli_exit recover_require_stopped(const struct survivors *s);
/* CLI_OK when a running node belongs to a newer cluster than the folder of `s`. */
enum cli_exit recover_require_successor(const char *config_path, const struct survivors *s);

/* choice.c. NULL: the cluster has no such partition. */
struct survivor_partition *recover_find(const struct survivors *s, const char *topic,
                                        uint32_t partition);
/* VIEW_TOPICS: it has no view. */
enum view_topic recover_view_of(const struct survivor_partition *p);
/* Marks the partitions that are not named as untouched. WEIR_EINVAL: a name is unknown.
 * WEIR_ECONFIG: the cluster can only be recovered as a whole. */
int recover_choose_named(const struct recovery *r, struct error *err);
/* Adds the partitions that must change with them. */
void recover_choose_dependents(const struct recovery *r);

/* backup.c: completes the chosen partitions. `b` outlives `r`. WEIR_ECONFIG: it is of another
 * cluster. */
struct backup;
int recover_use_backup(struct recovery *r, struct backup *b, struct error *err);

/* deletions.c, for compacted partitions. 1: the log may have removed tombstones that are newer than
 * the backup. */
int recover_may_lack_tombstones(const struct survivors *s, const struct survivor_partition *p,
                                int64_t backup_end, int64_t backup_ms, struct error *err);
/* After survivors_add_backup, with offsets [from, to): leaves out the values of deleted keys. */
int recover_drop_deleted(struct recovery *r, struct survivor_partition *p, int64_t from, int64_t to,
                         struct error *err);
void recover_free_deletions(struct recovery *r);

/* views.c: sets r->views. Without usable ones it only warns. */
void recover_open_views(struct recovery *r);
void recover_close_views(struct recovery *r);
/* The offset of this node's view; 0: it has none. */
int64_t recover_view_offset(const struct recovery *r, const struct survivor_partition *p);

/* snapshots.c: moves the start of a view's partition to a snapshot, if its log alone no longer
 * gives the state. That is a new one of this node's view, if the view has more. Without any, a
 * trimmed partition is lost. */
int recover_plan_snapshots(const struct recovery *r, struct error *err);
/* Whether this record of the catalog stays in a new cluster. */
bool recover_keeps_note(const struct survivors *s, const struct batch_record *record);
/* The partition of `weir.snapshots` for the chunks of a new snapshot. NULL: it gets none. */
struct survivor_partition *recover_chunks_of(const struct survivors *s,
                                             const struct survivor_partition *p);
/* Appends the new snapshots to a partition of `weir.snapshots`. The catalog comes last. */
int recover_put_snapshots(struct recovery *r, const struct survivor_partition *to,
                          struct log_writer *writer, struct error *err);

/* private.c: `private` has no snapshots. Sets view_offset where the view has more than the log. */
void recover_plan_private(const struct recovery *r);
/* Appends the records by which that view differs from the log. */
int recover_put_private(const struct recovery *r, const struct survivor_partition *p,
                        struct log_writer *writer, struct error *err);

/* report.c: prints what remains and what may be lost. */
void recover_report(const struct recovery *r);

/* copy.c: writes the chosen partitions, each followed by unused offsets, and by what ends its
 * transactions. */
int recover_copy(struct recovery *r, struct founding *f, struct error *err);

#endif
