/* The fold of origins. Its functions return a verdict or 0, or a negative error of the store. Below
 * ORIGIN_RULES the tables are empty, so they change nothing. */
#ifndef VIEWS_ORIGIN_PRIV_H
#define VIEWS_ORIGIN_PRIV_H

#include "views/origin/origin.h"
#include "views/origin/tables.h"
#include "views/recording/priv.h"

/* --- origins.c --- */
int origins_read(struct fold_txn *txn, const char *channel, uint64_t copy,
                 Weir__CopyOrigins **ret_origins);
int origins_write(struct lifecycle_fold *f, uint64_t copy, const Weir__CopyOrigins *origins);
/* An origin that the copy already has stays as it is. */
int origins_add(struct lifecycle_fold *f, uint64_t copy, Weir__CopyOrigin origin);
int origins_remove(struct lifecycle_fold *f, uint64_t copy, uint64_t origin);
int origins_on_trash(struct lifecycle_fold *f, uint64_t origin, bool in_trash);
/* Before the segments of a broadcast leave the view. */
int origins_on_drop(struct lifecycle_fold *f, uint64_t copy);

/* --- trace.c --- */
int origins_fold_cue(struct lifecycle_fold *f, const Weir__RerunCue *m);
/* A session has begun or ended. `first` may be NULL. */
int origins_on_session(struct lifecycle_fold *f, const Weir__RerunCue *first);
/* A journal publishes parts before the log can trace them. So its rerun gets the origins of all
 * cues that are still to play, and their audiences apply at once. */
int origins_add_cued(struct lifecycle_fold *f);
/* After the part is stored. */
int origins_on_part(struct lifecycle_fold *f, const Weir__PartCommitted *m);
/* The part of `range` that shows the origin between two times. False: there is none. */
bool copy_range_select(const Weir__CopyRange *range, int64_t from_us, int64_t to_us,
                       Weir__CopyRange *ret_part);

/* --- cuts.c --- */
/* Adds the copy to the outcome. */
int copies_report(struct lifecycle_fold *f, uint64_t copy);
int copies_on_cut(struct lifecycle_fold *f, uint64_t origin, const struct recording_span *cut);
int copies_on_delete(struct lifecycle_fold *f, uint64_t origin);
int copies_fold_cut(struct lifecycle_fold *f, const Weir__CopiesCut *m);

#endif
