/* The cut: the moment that decides which transactions a backup has as committed. A pass with
 * transactions runs these steps; docs/internals/transactions.md has the reasons.
 *
 *   cut_begin        pauses compaction, notes where the logs start, and has their records held
 *   cut_take         pauses commits, takes the ends of `groups`, and resumes them
 *   (ends.c)         takes the other ends
 *   cut_find_late    lists the commits since the cut
 *   (copy.c)         copies; cut_check_compaction follows the compacted topics, and
 *                    cut_check_policies the others; cut_renew extends the holds and pauses
 *   (writer.c)       in a repeated pass, copies the deletions of topics that have vanished
 *   cut_check_inputs looks for input of transactions that was deleted before its copy
 *   cut_end          replaces the backup's cut, unless this one is void
 *
 * Without transactions, they ask the cluster nothing. */
#ifndef CLIENTS_BACKUP_TRANSACTIONS_CUT_H
#define CLIENTS_BACKUP_TRANSACTIONS_CUT_H

#include "clients/backup/manifest.h"

struct writer;

/* Of the running pass. */
struct cut {
    bool is_wanted; /* the backup knew of transactions at its begin */
    bool is_void;
    bool is_worth_repeating;      /* at once */
    struct error why;             /* it is void */
    int64_t begun_ms, renewed_ms; /* the holds; 0: there are none */
    struct serials late;
};

/* Marks a stream, and with it those of `groups`. */
void cut_note_transactions(struct manifest *m, struct stream *s);
int cut_begin(struct writer *w, struct error *err);
/* For partitions that were created after cut_begin. */
void cut_adopt_created(struct writer *w);
/* Before each read. It asks the cluster only when that is due. */
int cut_renew(struct writer *w, struct error *err);
int cut_take(struct writer *w, struct error *err);
/* The ends have shown transactions in a partition that cut_begin has left out. */
bool cut_has_missed_stream(const struct manifest *m);
int cut_find_late(struct writer *w, struct error *err);
int cut_check_compaction(struct writer *w, struct error *err);
/* The same for the other topics: their policy may have become "compact" during the pass. */
int cut_check_policies(struct writer *w, struct error *err);
int cut_check_inputs(struct writer *w, struct error *err);
void cut_end(struct writer *w, int64_t time_ms);

/* The stream's end moves only together with the cut. */
bool cut_binds(const struct writer *w, const struct stream *s);
/* The same in any backup with transactions. */
bool cut_may_bind(const struct stream *s);
/* After cut_end: the earlier cut stays, and its programs may need what this log has deleted. */
bool cut_keeps_start(const struct writer *w, const struct stream *s);
/* The last pass, or a fresh copy, is newer than the backup's cut. */
bool cut_is_outdated(const struct manifest *m);
/* The point counts only from the next cut on. */
bool cut_is_awaited(const struct manifest *m, const struct stream *s, const struct point *point);
/* Drops the copies of such points before that time. False: there was none. */
bool cut_drop_waiting_copies(const struct manifest *m, struct stream *s, int64_t before_ms);

#endif
