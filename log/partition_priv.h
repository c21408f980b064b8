/* Private to the files that implement a partition, such as partition.c (life, accessors),
 * partition_recover.c (opening), partition_append.c (group commit, rolling), partition_truncate.c,
 * partition_read.c, partition_files.c (segments and small files), partition_state.c (folded state).
 *
 * The log in memory: `segments` describes all of it, the newest entries are also in `tail`.
 * Indexes:
 *
 *   first ... | closed segments | last file ... durable | submitted | last
 *
 * Planned segments start between `submitted` and `last`.
 *
 * An entry gets its segment and byte position when it is appended; a segment without a file is
 * `planned`. Only one group of frames is written at a time, and it never spans two segments. */
#ifndef LOG_PARTITION_PRIV_H
#define LOG_PARTITION_PRIV_H

#include "base/metrics.h"
#include "log/begin.h"
#include "log/control.h"
#include "log/gap.h"
#include "log/index.h"
#include "log/keymap.h"
#include "log/meta.h"
#include "log/partition.h"
#include "log/records/entry.h"
#include "log/records/pack.h"
#include "log/segment.h"
#include "log/state.h"
#include "log/tail.h"

#define PARTITION_PATH_MAX 1024
/* Most bytes per write: enough to be limited by the disk's bandwidth, not its latency. */
#define GROUP_BYTES_MAX     (4U << 20)
#define GROUP_IOV_MAX       64
#define OPEN_CLOSED_MAX     8 /* closed segments whose file and index are kept open */
#define SEGMENT_RESERVE_MIN (2ULL * SEGMENT_HEADER_SIZE)
#define MARK_DELAY_US       50000
/* Between two marks. Else each append of a slow producer would cost a second sync. The mark must
 * lag by less than a second (docs/internals/storage.md). */
#define MARK_INTERVAL_US 750000
#define NEXT_NAME        "next.tmp"
#define REPAIR_NAME      "mend.tmp"
#define COMPACT_NAME     "compact.tmp"
/* An empty file. It is durable before the first entry of a transaction is written. */
#define TRANSACTIONAL_NAME "transactional"

struct segment {
    struct log_index first_index;
    struct log_offset first_offset;
    uint64_t salt;
    uint64_t size;          /* bytes reserved or to be reserved */
    uint64_t reserved;      /* unless `allocated`: the part of them that is known to be */
    struct segment_close s; /* contents so far; last_index = first_index - 1 when empty */
    int64_t first_time_ms;  /* of the first batch that this process saw in it; 0: none */
    bool planned;           /* has no name on disk yet */
    bool closed;            /* takes no more frames */
    bool allocated;         /* `size` is reserved */
    bool lost;              /* no readable file: all of it is a gap */
    bool header_bad;        /* its header must be rewritten */
    bool header_unreadable; /* at the opening */
    bool has_close;         /* while opening: `close` was read */
    struct segment_close close;
    struct segment_clean clean;
    unsigned pins; /* walks that read from its file */
    bool loaded;   /* index and file are open; the last segment's file may rest (segment_use) */
    uint64_t used; /* last use, by p->use_clock */
    struct env_file *file;
    struct index index;
    struct index_markers markers; /* set when the index leaves the memory */
};

/* A request that may outlive the partition: close() awaits the disk, but not the callback. */
struct background {
    struct env_io io;
    struct partition *p; /* NULL: the partition is closed, the callback frees this */
    bool busy;
    uint8_t buf[MARK_SIZE];
    struct iovec iov;
};

/* A segment being rewritten for a repair. */
struct repairing {
    bool on;
    uint64_t segment;     /* first index */
    struct segment fresh; /* contents of the new file so far */
};

/* Running compaction (compact.c). Its limits are in p->begin. */
struct compaction {
    enum { COMPACT_IDLE, COMPACT_MAPPING, COMPACT_CHECKING, COMPACT_COPYING, COMPACT_SWITCH } phase;
    struct env_timer timer;
    /* The newest CONTROL_COMPACT that was not committed when appended; index 0: none. */
    uint64_t pending_index;
    struct control pending;
    /* This round's map holds [dirty_from, clean.upto). */
    struct segment_clean clean;
    int64_t dirty_from;
    struct keymap map;
    size_t map_bytes_max;
    bool may_pack;
    struct packing *packing; /* NULL: this round packs nothing */
    /* Its producers are those up to this entry, which must be committed before a file changes. */
    uint64_t packing_index;
    bool packing_is_stale;   /* that entry was removed */
    uint64_t next, last;     /* entries: the next to read, the last of the map or the new file */
    uint64_t segment, salt;  /* the segment being read */
    uint32_t n_merged;       /* segments behind it that go into the same new file */
    struct segment fresh;    /* contents of its new file so far */
    struct compact_job *job; /* a step off the loop, which has the map and op's buffer */
    struct compact_op *op;   /* NULL: no new file */
    bool unsynced;           /* a new file was renamed, the folder is not synced yet */
    int64_t synced_clean;    /* meanwhile: compact_clean_upto before that */
    struct segment_clean stored; /* the limits in the file `begin` */
};

/* An earlier state, in memory. */
struct state_copy {
    struct bytes encoded; /* empty: none */
    uint64_t index;
    int64_t unread_from, unread_end; /* of its open_table; the encoding lacks them */
};

/* The folded state, and copies to restart from when the log's end is removed. */
#define STATE_FILES_KEPT 2
#define STATE_FILES_MAX  8
struct partition_state {
    struct log_state now;
    int64_t stable;    /* the last stable offset at the last commit */
    uint64_t guessed;  /* the state skipped a gap here, so it is not saved; 0: no gap */
    uint64_t floor;    /* index of a state imported from another replica; 0: none */
    uint64_t imported; /* index of the last reset's state file, found at opening; 0: none */
    struct state_copy safe, young; /* `safe` is committed, `young` maybe not */
    uint64_t since_bytes;          /* folded since the newest copy */
    /* A copy made at a segment's end, written once that is durable. */
    struct bytes waiting, writing;
    uint64_t waiting_index, writing_index;
    struct env_file *file;
    struct background *op;
    uint64_t files[STATE_FILES_MAX]; /* indexes of the existing files, ascending */
    unsigned n_files;
    bool is_transactional; /* the folder has TRANSACTIONAL_NAME */
};

enum next_state { NEXT_NONE, NEXT_ALLOCATING, NEXT_READY };

struct partition {
    struct env *env;
    struct partition_options options;
    char dir[PARTITION_PATH_MAX];
    char path[PARTITION_PATH_MAX + SEGMENT_NAME_SIZE + 16];
    bool failed;
    int failure; /* error code for appends */
    uint32_t n_resets;
    bool recovered; /* opening is complete */
    bool in_use;    /* a segment's file was needed since the last partition_rest */
    bool rests;     /* that call has closed the files */

    struct segment **segments; /* oldest first; at least one once open */
    uint32_t n_segments, cap_segments;
    uint64_t use_clock;
    struct tail tail;
    struct gaps gaps;
    struct repairing repairing;
    struct compaction compact;
    uint64_t durable, submitted; /* indexes */
    uint64_t commit;
    int64_t high_watermark;

    /* Appending */
    struct list appends; /* partition_append, in order */
    unsigned n_outstanding;
    int rejecting; /* error of failed appends; later ones get it too until their callbacks ran */
    struct env_defer kick;
    bool writing, rolling, reject_logged;
    bool is_probed; /* the disk has responded since the last group */
    struct env_io io;
    struct iovec iov[GROUP_IOV_MAX];
    uint64_t write_at; /* byte position of entry submitted + 1, when its segment has a file */
    uint64_t write_began_ns;
    uint8_t header[SEGMENT_HEADER_SIZE];
    struct metric_histogram *sync_seconds;

    /* The next segment's file, reserved ahead */
    enum next_state next_state;
    struct env_file *next_file;
    uint64_t next_size;
    struct {
        uint64_t segment, end; /* it is not reserved ahead before that segment ends here */
    } next_after;
    struct background *next_op;

    struct begin begin;             /* start of the log */
    struct log_offset start_stored; /* start offset in the file */
    struct {
        int64_t offset, time_ms; /* of the batch at the start offset; time 0: unknown */
    } oldest;
    struct partition_hold {
        int64_t from;
        uint64_t until_ns;
    } holds[2];                   /* the lowest one of each period of PARTITION_HOLD_MS, in turns */
    uint64_t keep;                /* entries above it must stay */
    struct begin_op *begin_op;    /* retention.c */
    struct env_timer begin_timer; /* repeats a failed write of `begin` */
    struct env_timer remove_timer;
    bool has_salvaged_copies; /* in DAMAGED_DIR */
    bool has_all_entries;     /* partition_opened_with_all_entries */
    uint64_t *leftovers;      /* first indexes of segment files to delete, the last one first */
    uint32_t n_leftovers;

    struct env_file *meta_file, *mark_file;
    struct meta meta;
    struct meta_op *meta_op; /* a write of meta without a callback; NULL: none */
    struct mark mark;        /* last one written */
    struct background *mark_op;
    struct env_timer mark_timer;
    uint64_t mark_next_us; /* no background write before this time */
    bool mark_timer_on;

    struct partition_state state;
};

/* --- partition.c --- */

struct segment *partition_active(const struct partition *p); /* the last one, maybe planned */
static inline uint64_t last_index_of(const struct partition *p)
{
    return partition_active(p)->s.last_index.v;
}
/* The one that holds or will hold `index`; first <= index. */
uint32_t partition_segment_at(const struct partition *p, uint64_t index);
uint32_t partition_segment_of_offset(const struct partition *p, int64_t offset);
/* Fails the partition: it takes no more appends, and waiting ones complete with an error. */
void partition_fail(struct partition *p, int status, const char *what);

/* --- partition_files.c --- */

/* dir/name in p->path, valid until the next call. */
const char *partition_path(struct partition *p, const char *name);
const char *partition_segment_path(struct partition *p, uint64_t first_index);
const char *partition_index_path(struct partition *p, uint64_t first_index);
/* Adds a planned segment behind `before` (NULL: an empty log) to p->segments. WEIR_ENOMEM. */
int segment_plan(struct partition *p, const struct segment *before, struct segment **ret_segment);
/* Adds an empty descriptor at the end of p->segments. NULL: out of memory. */
struct segment *segment_push(struct partition *p);
/* Removes the last descriptor, closing its file. */
void segment_pop(struct partition *p);
/* Removes its file and index, if they exist. */
int segment_unlink(struct partition *p, uint64_t first, struct error *err);
/* Removes n descriptors from number `at` on, closing their files. */
void segments_remove(struct partition *p, uint32_t at, uint32_t n);
/* Removes the first n descriptors, closing their files. */
void segments_shift(struct partition *p, uint32_t n);
/* Turns the only descriptor into a planned segment of an empty log that starts at p->begin. */
void segment_renew(struct partition *p);
/* The smallest size of a file that holds `bytes`: first_segment_bytes times a power of two, or
 * segment_bytes, or anything above that. */
uint64_t segment_size_for(const struct partition *p, uint64_t bytes);
/* Always true with on_demand: only other partitions must work on a full disk. */
bool partition_has_space(const struct partition *p, uint64_t bytes);
/* The size of the segment that follows one with `used` bytes; smaller on a nearly full disk. */
uint64_t segment_size_after(const struct partition *p, uint64_t used);
/* State of the log before the first entry of segment i; `end` is SEGMENT_HEADER_SIZE. */
struct segment_close segment_state_at_first(const struct partition *p, uint32_t i);
/* Adds the next frame to the descriptor. WEIR_EPROTO, WEIR_ENOMEM: nothing is changed. */
int segment_note(struct segment *seg, const struct frame *f, const uint8_t *payload,
                 struct error *err);
/* Opens a closed segment's file and index if needed; may close those of another one. */
int segment_use(struct partition *p, struct segment *seg, struct error *err);
/* Closes the file and the index of a closed segment. */
void segment_unload(struct segment *seg);
/* Reads frames from seg->s.end up to index `last` into the descriptor. WEIR_ECORRUPT: stopped at
 * seg->s.end. *ret_max_synced (may be NULL): highest synced index read. */
int segment_scan(struct segment *seg, uint64_t last, uint64_t *ret_max_synced, struct error *err);
/* Writes the index file and the close record. Losing them is harmless: they only save reading. */
void segment_finish(struct partition *p, struct segment *seg);
/* Each compaction adds 1 to a segment's salt. So a later salt in the index file shows that the
 * segment is an older copy, which may have records whose tombstones are gone. */
bool segment_is_superseded(struct partition *p, const struct segment *seg);
/* Where to start reading to reach entry `index`: the last known position at or before it, behind
 * any gap. False: not in the index. */
bool segment_start_for(const struct partition *p, const struct segment *seg, uint64_t index,
                       struct index_position *ret_start);
/* State of the log if it ended before entry `from`, which is in segment i. */
int segment_state_before(struct partition *p, uint32_t i, uint64_t from,
                         struct segment_close *ret_state, struct error *err);
/* Writes the mark durably. */
int mark_write_now(struct partition *p, const struct mark *mark, struct error *err);
/* Schedules a write of the mark. */
void mark_touch(struct partition *p);
/* Durable on return. */
int meta_write(struct partition *p, const struct meta *meta, struct error *err);
/* Frees it now, or in its callback. */
void background_release(struct background *op);
/* Atomic and durable. */
int small_file_replace(struct partition *p, const char *temporary, const char *name,
                       const void *data, size_t n, struct error *err);

/* --- partition_rest.c --- */

/* The size to which the segment's file must grow, so that its frames can end at `end`; 0: it has
 * the space. segment_reserved follows when it has grown. */
uint64_t segment_size_needed(const struct partition *p, const struct segment *seg, uint64_t end);
void segment_reserved(struct segment *seg, uint64_t bytes);
/* Both steps, synchronously. */
int segment_reserve(struct partition *p, struct segment *seg, uint64_t end, struct error *err);
/* A size that segment_reserve gives to a file that is not reserved in full. */
bool segment_is_reserve_size(uint64_t bytes);
/* Opens the file of a segment that takes frames, if it rests. */
int segment_reopen(struct partition *p, struct segment *seg, struct error *err);
/* For p->meta_file and p->mark_file, which may be NULL between writes. */
int small_file_open(struct partition *p, const char *name, struct env_file **file,
                    struct error *err);
void small_file_wait(struct env_file *file);
void small_files_release(struct partition *p);

/* --- partition_state.c --- */

/* WEIR_ENOMEM. */
int state_init(struct partition *p);
void state_free(struct partition *p);
/* Registers a file of the folder, if its name is a state file's. */
void state_name(struct partition *p, const char *name);
/* After recovery: loads the newest good file and folds the entries behind it. An unreadable log
 * makes the state less certain, never wrong. */
void state_load(struct partition *p);
/* Reserves memory for one more entry; see log_state_reserve. */
int state_reserve(struct partition *p, const struct log_entry *e, uint32_t *need);
/* Folds n appended entries. `segments`: number of segments before the append. */
void state_take(struct partition *p, const struct partition_append *req, uint32_t segments);
/* After a repair: rebuilds a state that skipped a gap, once no gap is left. */
void state_repaired(struct partition *p);
/* After the commit index moved. */
void state_committed(struct partition *p);
/* After entries were removed. */
void state_rewind(struct partition *p);
/* After the log was reset. */
void state_reset(struct partition *p);
/* Writes the waiting copy if its entries are durable. */
void state_save(struct partition *p);
/* Writes the whole state when the partition closes. */
void state_close(struct partition *p);

/* --- partition_begin.c --- */

/* Reads `begin` into p->begin; *ret_damaged: it must be rewritten. */
int begin_load(struct partition *p, bool *ret_damaged, struct error *err);
/* Durable on return. */
int begin_store(struct partition *p, const struct begin *begin, struct error *err);
/* Drops the descriptors of segments that lie before p->begin; their files become leftovers. */
int begin_drop_segments(struct partition *p, struct error *err);
/* Reserves memory for n more leftovers. */
int begin_reserve_leftovers(struct partition *p, uint32_t n, struct error *err);
/* Segment i has the entries of the n behind it. Those become leftovers; memory is reserved. */
void begin_drop_merged(struct partition *p, uint32_t i, uint32_t n);
int begin_remove_leftovers(struct partition *p, struct error *err);
/* Removes one; at least one must exist. */
int begin_remove_leftover(struct partition *p, struct error *err);
/* In memory: turns all segments into leftovers. */
int begin_start_reset(struct partition *p, struct error *err);
/* On disk; can be repeated after a crash. */
int begin_finish_reset(struct partition *p, struct error *err);

/* --- partition_repair.c --- */

/* Discards an incomplete new file. */
void repairing_drop(struct partition *p);

/* --- retention.c --- */

void retention_later(struct partition *p); /* schedules the deletion of leftovers */
void retention_stop(struct partition *p);  /* before a close or reset */

void retention_work(struct partition *p); /* writes `begin` if it has changed */
/* Synchronous. True: the start offset is durable. False: the write is repeated later. */
bool retention_store_start(struct partition *p);

/* --- compact.c --- */

int compact_init(struct partition *p); /* WEIR_ENOMEM */
/* Continues the compaction of an earlier run. */
void compact_start(struct partition *p);
/* Aborts the current round. Before a close or reset. */
void compact_stop(struct partition *p);
/* After an append; after the commit index moved; after the entries from `from` on were removed. */
void compact_appended(struct partition *p, const struct partition_append *req);
void compact_committed(struct partition *p);
void compact_truncated(struct partition *p, uint64_t from);
/* Clears a segment's compaction mark, because a repair added entries to it. */
void compact_unmark(struct partition *p, struct segment *seg);

/* --- compact_marks.c --- */

/* True when the segment holds the last records to compact: the next frame must go into a new
 * segment. */
bool compact_awaits_close(const struct partition *p, const struct segment *seg);
bool compact_takes_part(const struct partition *p, const struct segment *seg);
/* How far compaction can go now. *ret_n: the number of segments that take part. */
int64_t compact_reach(const struct partition *p, uint32_t *ret_n);
bool compact_is_clean(const struct segment *seg, const struct segment_clean *wanted);
bool compact_all_clean(const struct partition *p, uint32_t n, const struct segment_clean *wanted);
/* How many of the segments behind segment i fit into one small file with it. */
uint32_t compact_mergeable(const struct partition *p, uint32_t i);
/* `clean` of struct partition_compaction. */
int64_t compact_clean_upto(const struct partition *p);

/* --- partition_meta.c --- */

/* Builds the slot's contents, except its counter. WEIR_EIO: the partition has failed;
 * WEIR_ETOOBIG. */
int meta_of(const struct partition *p, const struct partition_meta *meta, struct meta *ret_meta,
            struct error *err);
/* Waits for a running write of meta and drops queued ones; the next write replaces them. */
void meta_overtake(struct partition *p);
/* After p->start_stored has moved: submits a write of meta that has waited for it. */
void meta_resume(struct partition *p);

/* --- partition_append.c --- */

void append_release(struct partition *p);
/* Deletes the next segment's file, until half of the remaining room is used. */
void append_drop_next(struct partition *p);
void append_cancel_next(struct partition *p); /* also waits for its allocation */
/* Completes all waiting appends with p->failure, from the loop. */
void append_fail_all(struct partition *p);
/* Starts the next write when there is something to write and nothing being written. */
void append_write(struct partition *p);

/* --- partition_truncate.c --- */

/* Removes entries >= from, on disk and in memory; ignores the commit index. */
int truncate_to(struct partition *p, uint64_t from, struct error *err);
/* In memory only: the entries were never written. */
int truncate_memory(struct partition *p, uint64_t from, struct error *err);
/* On disk: frames end at `end`, zeros follow. */
int segment_cut_file(struct partition *p, struct segment *seg, uint64_t end, struct error *err);

/* --- partition_read.c --- */

/* Iterates over frames in order, from the tail if they are there, else from disk. A pack looks like
 * one batch without records. It may begin before the entry that was asked for. */
struct walk {
    struct partition *p;
    uint64_t next;
    uint32_t segment;
    bool reading; /* r is open on `segment` */
    bool disk_only;
    bool unpacks; /* gives the entries of a pack one by one instead */
    struct pack_reader pack;
    struct segment_reader r;
};
void walk_init(struct walk *w, struct partition *p, uint64_t first);
void walk_close(struct walk *w);
/* 1: the next entry, its payload valid until the next call. 0: behind the last one. */
int walk_next(struct walk *w, struct frame *ret_frame, const uint8_t **ret_payload,
              struct error *err);

/* The caller sets the first four members. */
struct fetching {
    enum fetch_form form;
    bool reads_deleted;
    int64_t next; /* first offset that is wanted; moves behind each batch */
    uint32_t bytes_max;
    struct bytes *out;
    int64_t end;  /* first offset that may not be read */
    size_t start; /* length of `out` before */
    size_t used;  /* of bytes_max; a converted batch counts with all that was decompressed */
    bool has_transactions; /* some entry had version 3 */
    int64_t unsettled_end; /* offset behind the last transactional batch or marker; 0: none */
};
/* partition_fetch_as, up to `end`. */
int fetch_run(struct partition *p, struct fetching *fetch, struct log_offset end,
              struct error *err);

/* --- partition_search.c --- */

/* It is compressed or large: reading its records may take tens of milliseconds. */
bool search_is_costly(const struct frame *f, const uint8_t *payload);
/* Finds the first committed record from offset `from` on whose own timestamp is >= ms. 1: found; 0:
 * there is none. WEIR_ECORRUPT: a damaged range may hold it. WEIR_EBUSY: a costly batch may hold
 * it, and was copied to `aside`; *ret_record has that batch's first offset and term. */
int search_records(struct partition *p, int64_t from, int64_t ms, struct bytes *aside,
                   struct partition_record *ret_record, struct error *err);

/* --- partition_salvage.c --- */

/* Call it when records leave the log's files. They must not stay in the folder `damaged`. */
void salvage_remove_copies(struct partition *p);

#endif
