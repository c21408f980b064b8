/* Damage: entries of a partition's log that can't be read, and their repair.
 *
 * A gap is a range of once durable entries whose frames are lost: by a flipped bit, a truncated or
 * missing segment file, an unreadable sector. The entries behind a gap are good, so the partition's
 * last index and term are known and its votes and acknowledgements stand. Gaps are found when the
 * partition opens, and later on reads. A read of a gap fails with WEIR_ECORRUPT, naming file and
 * position; everything else goes on. partition_repair restores the entries from another replica.
 *
 * Damage without a known end is salvaged at open: the log's end is lost below the synced mark, or
 * the metadata is lost. The files are copied to the folder `damaged` and the valid prefix stays.
 * partition_meta.recovering then marks the replica as amnesiac. If no entry is lost, that mark is
 * not stored: each opening finds the loss again, until the metadata is set. The copies are removed
 * when the log next deletes or compacts a segment, or at an opening a day later. Loop thread
 * only. */
#ifndef LOG_DAMAGE_H
#define LOG_DAMAGE_H

#include "log/partition.h"

#define DAMAGED_DIR "damaged" /* the only subfolder of a partition */

#define PARTITION_GAP_TEXT 160

struct partition_gap {
    struct log_index first, last; /* entries still missing */
    /* An entry at or behind `last` whose term is known; index 0: none. By Raft's log matching, a
     * log with the same entry also has the gap's entries. */
    struct log_index anchor;
    struct log_term anchor_term;
    char text[PARTITION_GAP_TEXT]; /* file, position, cause */
};

/* Fills in the first `max` gaps, in order. Returns the number of all gaps. */
unsigned partition_damage(struct partition *p, struct partition_gap *ret_gaps, unsigned max);
bool partition_damaged(const struct partition *p);
/* False: it was amnesiac before, or its opening has found that the log's end is lost. */
bool partition_opened_with_all_entries(const struct partition *p);
/* The entry is in a gap. */
bool partition_in_gap(const struct partition *p, struct log_index index);

/* The records of a gap. */
struct partition_loss {
    struct log_offset first, end;
    char file[32]; /* its name in the folder */
};
/* The first loss from that offset on. False: there is none. */
bool partition_next_loss(const struct partition *p, struct log_offset from,
                         struct partition_loss *ret_loss);

/* For the only replica: removes leading segments that are damaged, but have only deleted records.
 * No other log can tell the term of their last entry, and none can contradict it. */
void partition_drop_deleted_damage(struct partition *p);

/* Reports that another replica's log starts with entry `index`, so the entries before it were
 * deleted on purpose. Deletes whole segments before `index` here too, even with a gap at the start
 * (from a lost file `begin`). */
void partition_others_begin(struct partition *p, struct log_index index);

/* Moves the start of this log to that of another replica's log. For a log that is damaged before
 * that entry and has committed entries behind it. Gaps before the new start disappear, and a gap
 * across it shrinks. Durable on return; synchronous.
 *
 * WEIR_ENOTFOUND: no damage before the entry, or it is inside a readable segment, or
 * partition_set_keep forbids it. WEIR_EPROTO: the offsets differ. WEIR_EBUSY: retry later.
 * WEIR_EIO, WEIR_ENOSPC, WEIR_ENOMEM: nothing is changed. */
int partition_adopt_begin(struct partition *p, const struct partition_begin *begin,
                          struct error *err);

/* The file of an entry, and a byte position at or before it, for reading ahead of a check.
 * WEIR_ENOTFOUND, WEIR_ECORRUPT. */
int partition_place(struct partition *p, struct log_index index, char *ret_path, size_t size,
                    uint64_t *ret_at);

/* Checks every frame and batch CRC on disk (not in the tail) from entry `first` on, about
 * bytes_max. *ret_next: the entry to continue with. On WEIR_ECORRUPT it is behind the damage:
 * behind the gap, or behind the segment if no gap could be recorded. So checking a damaged segment
 * costs only a few reads. */
int partition_check(struct partition *p, struct log_index first, uint64_t bytes_max,
                    struct log_index *ret_next, struct error *err);

/* Repairs a gap with entries first .. first + n - 1. `first` must be the index that
 * partition_damage reports, and the entries must not reach beyond the gap. The caller vouches for
 * their contents. WEIR_EPROTO: they contradict the known terms, offsets or neighbours. Durable on
 * return.
 *
 * Frames that fit are written in place. Otherwise a new file is built, and renamed when it is
 * complete; a crash before that only costs the work. After any crash the gap is the same or
 * smaller. WEIR_EBUSY: retry later. WEIR_ENOTFOUND: no gap starts there. WEIR_ENOSPC, WEIR_EIO,
 * WEIR_ENOMEM: nothing is changed. */
int partition_repair(struct partition *p, struct log_index first, const struct log_entry *entries,
                     unsigned n, struct error *err);

/* Why a whole log must be replaced, although it can be read. */
enum log_rejection {
    LOG_NOT_REJECTED,
    LOG_OLD_COPY,
    LOG_OUTVOTED, /* partition_reset moves its segments to DAMAGED_DIR: the majority can be wrong */
};
/* Follow it with a partition_set_meta that has `recovering`, which stores it. It ends with that
 * flag, or with partition_reset. LOG_OLD_COPY does not replace LOG_OUTVOTED. */
void partition_reject(struct partition *p, enum log_rejection reason);
enum log_rejection partition_rejection(const struct partition *p);

/* Counts partition_reset since the opening. When it changes, a fold of a compacted log must start
 * again: the new log may lack the tombstones of records that were folded. */
uint32_t partition_resets(const struct partition *p);

#endif
