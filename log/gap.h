/* The list of gaps, and the search for them; internal to log/. See log/damage.h. */
#ifndef LOG_GAP_H
#define LOG_GAP_H

#include "log/damage.h"

/* With more gaps in a partition, neighbours are merged, including the entries between them. */
#define GAPS_MAX 256

struct gap {
    uint64_t first, last;             /* indexes */
    uint64_t next;                    /* first entry not yet in the new file (partition_repair.c) */
    int64_t first_offset, end_offset; /* offsets of its records, end exclusive */
    uint64_t at, end;                 /* byte range in the file; end 0: unknown */
    uint64_t segment;                 /* first index of its segment, which names the file */
    bool terms_known;                 /* the segment's index has right terms for its entries */
    bool rewrite;                     /* the repair needs a new file */
    char what[96];
};

struct gaps {
    struct gap *all; /* in order */
    uint32_t n, cap;
};

struct segment;
struct segment_close;

/* The gap that contains `index`, or NULL. */
struct gap *gap_at(const struct gaps *gaps, uint64_t index);
/* The segment's last gap that ends before `index`, or NULL. */
const struct gap *gap_before(const struct gaps *gaps, uint64_t segment, uint64_t index);
bool gap_in_segment(const struct gaps *gaps, uint64_t segment);
void gap_remove(struct gaps *gaps, struct gap *gap);
/* Removes everything at and above `from`. */
void gaps_cut(struct gaps *gaps, uint64_t from);
/* Removes the gaps of segments that start before `first`. */
void gaps_drop(struct gaps *gaps, uint64_t first);
void gaps_close(struct gaps *gaps);
/* "file: at byte 1: entries 2 to 3 are damaged: why", for errors. */
int gap_error(struct partition *p, const struct gap *gap, struct error *err);
/* WEIR_ECORRUPT: a gap overlaps the offsets [from, upto). */
int gaps_check_offsets(struct partition *p, int64_t from, int64_t upto, struct error *err);

/* Reads a segment's frames from seg->s.end on into its descriptor; bad frames become gaps.
 *
 * `bound` is where the segment must end, known from its successor or close record; bound->end 0:
 * unknown. NULL for the log's last segment, which is read up to the log's end. Then *known is
 * raised to the last entry proven durable. *ret_lost: entries up to *known are missing at the
 * end. */
int segment_examine(struct partition *p, struct segment *seg, const struct segment_close *bound,
                    uint64_t *known, bool *ret_lost, struct error *err);
/* Records a whole segment without a readable file, up to `end`, as one gap. */
int segment_lost(struct partition *p, struct segment *seg, const struct segment_close *end,
                 const char *what, struct error *err);
/* Records a gap after a durable entry `index` could not be read from disk; `why` is the error. */
void gap_discover(struct partition *p, uint64_t index, const struct error *why);

#endif
