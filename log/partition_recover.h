/* Opening a partition's folder: used by partition.c only. */
#ifndef LOG_PARTITION_RECOVER_H
#define LOG_PARTITION_RECOVER_H

#include "log/partition_priv.h"

/* Results of loading. */
struct recovery {
    uint64_t known;     /* entries up to it are proven durable */
    bool clean;         /* closed cleanly, exactly here */
    bool has_close;     /* the last segment has a close record although no segment follows */
    bool begin_damaged; /* must be rewritten */
    bool mark_bad;      /* no valid mark: how far the log was durable is unknown */
    bool mark_unreadable, meta_unreadable;
    bool lost_meta;     /* the newest durable term and vote are lost */
    bool lost_end;      /* durable entries behind the last one are lost */
    uint64_t drop_from; /* segment files from this one on are unusable; 0: none */
};

/* Loads segments, meta and mark from p->dir. On failure the caller frees them. */
int partition_recover(struct partition *p, struct error *err);
/* Creates the first segment's file of an empty log, for the only descriptor or a new one. */
int partition_create_first(struct partition *p, struct error *err);

/* --- partition_salvage.c --- */

/* Copies damaged files into the folder `damaged`. Before anything else changes, it marks the
 * replica as amnesiac in meta, durably. p->segments is what remains. */
int partition_salvage(struct partition *p, const struct recovery *rec, struct error *err);
/* Removes the copies that are older than a day. */
void salvage_remove_old_copies(struct partition *p);
/* Moves all segment files to DAMAGED_DIR. A failure is only logged. */
void salvage_keep_segments(struct partition *p);

#endif
