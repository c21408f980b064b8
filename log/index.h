/* The index of one segment: sparse positions, found by Raft index, offset or time, and runs of
 * equal term and type. All of it can be rebuilt from the frames. A closed segment keeps it in a
 * file, little endian:
 *
 *   at size field
 *    0  8  magic "WEIRIDX1"
 *    8  4  crc32c of bytes 12..end
 *   12  4  version: 1; 2 if an entry has client times (log/records/entry.h); 3 with markers
 *   16  8  first index of the segment
 *   24  8  salt of the segment
 *   32  8  end of the segment's frames, bytes
 *   40  4  number of positions, p
 *   44  4  number of runs, r
 *   48  32 p   positions: index 8, base offset 8, newest append time up to here 8, byte position 8
 *   .   24 r   runs: first index 8, term 8, type 4, zero 4
 *
 * In version 2 a position has 8 more bytes: the newest timestamp of the records from it to the next
 * position. Unlike a running maximum, this lets a search pass a single time in the far future.
 *
 * Version 3 has the positions of version 2, and behind the runs:
 *
 *    0  8  every transaction that begins below this offset has its marker here or earlier
 *    8  4  1: an entry has client times; else 0
 *   12  4  number of aborted transactions with their marker here, a
 *   16  32 a   producer id 8, first offset 8, offset of the marker 8, its stable offset 8
 *
 * First index, salt and end identify the frames that it describes; a file that does not match is
 * rebuilt. Loop thread only. */
#ifndef LOG_INDEX_H
#define LOG_INDEX_H

#include "base/bytes.h"
#include "log/frame.h"
#include "log/transactions/aborted.h"

struct index_position {
    uint64_t index;
    int64_t offset;
    int64_t time_ms; /* newest append time up to and including this entry */
    uint64_t at;     /* byte position of the frame */
    /* No record from here to the next position has a later timestamp. It is not lowered when
     * entries are removed. */
    int64_t record_ms;
};

struct index_run {
    uint64_t first; /* index */
    uint64_t term;
    uint32_t type;
};

struct index {
    struct index_position *positions;
    struct index_run *runs;
    uint32_t n_positions, cap_positions;
    uint32_t n_runs, cap_runs;
    uint32_t every_bytes; /* one position per this many bytes of log */
    bool has_client_times;
    struct aborted_ranges aborted;
    int64_t stable; /* at most the highest stable offset of its markers */
};

/* Enough to pass a segment in a search for aborted transactions. */
struct index_markers {
    bool is_known;
    int64_t stable;
    int64_t aborted_from; /* the lowest first offset; INT64_MAX: none */
};
struct index_markers index_markers(const struct index *x);

void index_init(struct index *x, uint32_t every_bytes);
void index_close(struct index *x);
/* Reserves memory for n more frames, so that index_add can't fail. WEIR_ENOMEM. */
int index_reserve(struct index *x, unsigned n);
/* Adds the next frame; needs reserved memory. */
void index_add(struct index *x, const struct frame *f, uint64_t at, int64_t time_ms);
/* Adds a frame restored in a gap; needs memory reserved for two more frames. */
void index_repair(struct index *x, const struct frame *f, uint64_t at, int64_t time_ms);
/* The frame, which has passed frame_meaning, is the marker of an abort. */
bool index_is_abort(const struct frame *f, const uint8_t *payload);
/* Notes the timestamps and the marker of a frame that was added or restored. It has passed
 * frame_meaning. An abort needs reserved memory in x->aborted. */
void index_note_records(struct index *x, const struct frame *f, const uint8_t *payload);
/* The newest record_ms of all positions, at least 1. 0: no entry has client times. */
int64_t index_record_ms(const struct index *x);
/* Removes the entries at and above `from`, which begin at `offset`. */
void index_cut(struct index *x, uint64_t from, struct log_offset offset);
/* The last position at or before an index or offset, or before a time; the first one when there is
 * none, NULL when empty. */
const struct index_position *index_by_index(const struct index *x, uint64_t index);
const struct index_position *index_by_offset(const struct index *x, int64_t offset);
const struct index_position *index_by_time(const struct index *x, int64_t time_ms);
/* The run that contains `index`; NULL before the first. */
const struct index_run *index_run_at(const struct index *x, uint64_t index);
/* Highest index <= upto of a configuration entry; 0: none. `last` is the segment's last index. */
uint64_t index_last_config(const struct index *x, uint64_t upto, uint64_t last);

/* The file's bytes. */
void index_encode(const struct index *x, uint64_t first, uint64_t salt, uint64_t end,
                  struct bytes *out);
/* The salt of the segment that an index file describes. False: the file is damaged. */
bool index_salt(const void *data, size_t n, uint64_t first, uint64_t *ret_salt);
/* WEIR_ECORRUPT: not the index of that very segment. `x` is initialised and empty. */
int index_decode(struct index *x, const void *data, size_t n, uint64_t first, uint64_t salt,
                 uint64_t end);

#endif
