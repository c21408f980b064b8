/* A partition: one replica's copy of one Raft log, which is also the log that consumers read. A
 * folder of preallocated segment files (log/segment.h) with a sparse offset index and a time index
 * (both rebuildable), and one metadata file with term, vote and the metadata snapshot (log/meta.h).
 *
 * Loop thread only. Durable means fdatasynced. A write or sync error fails the partition
 * permanently (partition_failed): appends are refused, reads go on. Reopen it to recover. */
#ifndef LOG_PARTITION_H
#define LOG_PARTITION_H

#include "base/bandwidth.h"
#include "base/env.h"
#include "log/batch.h"
#include "log/producers.h"
#include "log/types.h"

struct partition;

/* 0 selects the default: 64 MiB, 4 MiB, 16 MiB, 16 KiB, unlimited. */
struct partition_options {
    /* A segment is preallocated, and rolled when it is full. The first has the smaller size. Each
     * further one has room for twice the contents of the one before, up to the larger size. */
    uint64_t segment_bytes, first_segment_bytes;
    /* A segment is also rolled before a batch that is this much newer than its first one. So
     * retention can delete the file soon after its records. 0: never. */
    uint64_t segment_span_ms;
    /* And before it exceeds this size, whatever its file has room for. 0: never. */
    uint64_t segment_span_bytes;
    uint64_t tail_bytes;  /* memory for the newest entries, served without disk reads */
    uint32_t index_bytes; /* one sparse index entry per this many bytes of log */
    /* For the background reads and writes of all partitions of a loop. Outlives them. */
    struct bandwidth *compact_pace;
    /* For nodes with thousands of partitions. The last segment's space is reserved as it fills, and
     * files are closed when unused (partition_rest). The folder is not locked after opening. */
    bool on_demand;
};

/* Opens or creates the partition in `dir` and recovers it. The longest valid prefix of the unsynced
 * tail stays; torn frames after it are zeroed. Damage below the synced mark becomes a gap or is
 * salvaged (log/damage.h).
 *
 * WEIR_ECORRUPT: other damage, with file and position. WEIR_EBUSY: the folder is already open, here
 * or in another process. */
int partition_open(struct env *env, const char *dir, const struct partition_options *options,
                   struct partition **ret_partition, struct error *err);
/* No append or read may be in flight. Writes the clean-shutdown marks. */
void partition_close(struct partition *p);
bool partition_failed(const struct partition *p);
/* With on_demand, call this every few seconds. A partition whose files were not used since the last
 * call closes them, and frees its tail and its unused space. They are opened again by name. */
void partition_rest(struct partition *p);

/* --- Raft's side: entries by index --- */

/* Empty log: first = 1, last = 0. After retention or partition_reset the log starts later. */
struct log_index partition_first_index(const struct partition *p);
struct log_index partition_last_index(const struct partition *p);    /* maybe not durable */
struct log_index partition_durable_index(const struct partition *p); /* fdatasynced */
/* Term of an entry from first - 1 to last (index 0 has term 0). WEIR_ENOTFOUND: outside.
 * WEIR_ECORRUPT: in a gap whose terms are lost too (log/damage.h). */
int partition_term_at(struct partition *p, struct log_index index, struct log_term *ret_term);
/* Type of the entry at `index`; WEIR_ENOTFOUND. */
/* A decision in a pack (log/records/pack.h) counts as a batch. */
int partition_type_at(struct partition *p, struct log_index index, enum log_entry_type *ret_type);
/* Highest index of a configuration entry at or below `upto`; 0 when there is none. */
struct log_index partition_config_index(struct partition *p, struct log_index upto);

struct partition_append;
typedef void (*partition_append_cb)(struct partition_append *req, int status);
struct partition_append {
    void *data; /* the caller's */
    partition_append_cb cb;
    const struct log_entry *entries; /* array and payloads stay valid until the callback */
    unsigned n;
    struct log_index first; /* out: index of entries[0] */
    struct list link;       /* used by the partition */
    uint64_t priv[4];
};
/* Appends n entries behind the last one, in order. They are readable by index at once, and durable
 * when the callback gets 0. Callbacks come in order, never from inside this call, and must not
 * close the partition. All waiting appends share one write and one fdatasync. Errors come only in
 * the callback. A failed partition: WEIR_EIO, or a shortage.
 *
 * These errors leave the partition usable: WEIR_ENOSPC (no space for the next segment),
 * WEIR_ENOMEM, WEIR_EINVAL (type or size), WEIR_EPROTO (a batch with a bad header, or whose base
 * offset is not the end offset). They drop all entries of the append. Appends made before its
 * callback fail with the same code, because they were to follow it. partition_last_index has the
 * log's end. Retry later, not from the callback. */
void partition_append(struct partition *p, struct partition_append *req, partition_append_cb cb);
/* True while an append callback is pending. */
bool partition_busy(const struct partition *p);

/* Removes the entries at and above `from`; durable on return. Asserts that all of them are above
 * the commit index. No append may be in flight. */
int partition_truncate(struct partition *p, struct log_index from, struct error *err);

/* The start of the log, and what is known of the entries before it. */
struct partition_begin {
    struct log_index first_index;
    struct log_term prev_term; /* of the entry before */
    struct log_offset first_offset;
    struct log_offset start_offset; /* first one that may be read, >= first_offset */
    int64_t time_ms;                /* newest append time before */
    struct log_index config_index;  /* of the newest configuration entry before, 0: none */
};
void partition_begin(const struct partition *p, struct partition_begin *ret_begin);
/* Deletes the whole log and restarts it at entry `first_index`, which does not exist yet. The
 * metadata snapshot becomes the entry before it, with this configuration; term and vote stay. For a
 * follower whose leader has already deleted the entries needed next. Durable and atomic;
 * synchronous. No append may be in flight. */
int partition_reset(struct partition *p, const struct partition_begin *begin, const void *config,
                    uint32_t config_len, struct error *err);

/* Retention: applies a CONTROL_START. Records below `start` are unreadable at once. Segments wholly
 * below it are deleted in the background, with their entries. The start never moves back, but is
 * stored later: a crash may restore an earlier one. It is stored before a usable snapshot in the
 * metadata is replaced, so the entry is then applied again. */
void partition_set_start(struct partition *p, struct log_offset start);
/* Entries above `index`, the newest snapshot on disk, must stay. 0 at first. */
void partition_set_keep(struct partition *p, struct log_index index);
/* For a backup: segments with records from this offset on stay on disk, even below the start. Each
 * hold lasts one to two times PARTITION_HOLD_MS, whatever other holds follow. In memory only. */
#define PARTITION_HOLD_MS 30000
void partition_hold(struct partition *p, struct log_offset from);
void partition_drop_holds(struct partition *p);
/* INT64_MAX: nothing is held. */
struct log_offset partition_held_from(const struct partition *p);
/* Changes the options segment_span_ms and segment_span_bytes. */
void partition_set_span(struct partition *p, uint64_t span_ms, uint64_t span_bytes);
/* Last entry that could be deleted if partition_set_keep allowed it; 0: none. */
struct log_index partition_removable(const struct partition *p);
/* Bytes of all frames, headers of segments included. */
uint64_t partition_size_bytes(const struct partition *p);
/* Where retention should start the log. It drops batches appended before oldest_ms (0: no limit)
 * and segments beyond the newest bytes_max bytes (0: no limit). Never above the high watermark. */
int partition_retained_from(struct partition *p, int64_t oldest_ms, uint64_t bytes_max,
                            struct log_offset *ret_start, struct error *err);

/* Compaction (log/compact.c): applies a CONTROL_COMPACT. Below `upto`, only the newest record of
 * each key stays. A tombstone (null value) in a batch appended before tombstones_ms is deleted too.
 * Records without a key stay; so do offsets and entries, even entries without records.
 *
 * It runs in the background on closed, committed segments; the last segment waits until it is
 * closed. The limits never move back, but are stored later: a crash may restore earlier ones. The
 * result depends only on the log and these two numbers, not on segments or memory. */
void partition_compact(struct partition *p, struct log_offset upto, int64_t tombstones_ms);
/* From now on, compaction also packs entries without records (log/records/pack.h), merges small
 * segments, and keeps codecs. Older versions can't read or compare the result. Kept in memory. */
void partition_allow_packs(struct partition *p);
struct partition_compaction {
    struct log_offset upto; /* of partition_compact */
    int64_t tombstones_ms;
    bool running; /* not finished yet */
    /* Compacted durably up to here: below it each key has only its newest record. 0 while a part of
     * the log is unreadable. */
    struct log_offset clean;
    bool waits; /* for the last segment to close, which takes one more entry */
};
void partition_compaction(const struct partition *p, struct partition_compaction *ret);
/* True when the segments with first..last are compacted up to the current limits. Two replicas with
 * equal limits then have equal hashes there. */
bool partition_range_compacted(const struct partition *p, struct log_index first,
                               struct log_index last);
/* Where the next compaction should end. False until enough of the bytes in closed, committed
 * segments were never compacted. An open segment counts too, from 1 MiB on. */
struct compact_rule {
    struct log_offset limit; /* only records below it count */
    uint32_t dirty_ppm;      /* what is enough, in millionths; 0: half */
    bool is_idle;            /* the open segment counts at any size */
};
bool partition_compactable(const struct partition *p, const struct compact_rule *rule,
                           struct log_offset *ret_upto);
/* Append time of the first batch that ends behind `offset`; 0: none, or unreadable. */
int64_t partition_time_at(struct partition *p, struct log_offset offset);

/* One entry with its payload. */
struct partition_entry {
    struct log_index index;
    struct log_term term;
    enum log_entry_type type;
    struct log_offset base_offset; /* the partition's next offset before this entry */
    const uint8_t *payload;        /* valid during the callback */
    uint32_t len;
};
typedef int (*partition_entry_cb)(void *data, const struct partition_entry *entry);
/* Calls back for each entry from `first` on, in order. Ends after bytes_max of payload (at least
 * one entry), at the log's end, or when `cb` returns non-zero, which is returned. CRCs are checked:
 * WEIR_ECORRUPT. Synchronous. */
int partition_read(struct partition *p, struct log_index first, uint64_t bytes_max,
                   partition_entry_cb cb, void *data, struct error *err);

struct partition_meta {
    struct log_term term;
    uint64_t vote;       /* server id, 0: none in this term */
    bool votes_shared;   /* term and vote are in the node's vote log; these are a lower bound */
    bool recovering;     /* amnesiac: neither votes nor acknowledges (consensus/bootstrap.c) */
    uint8_t target_role; /* role it asks to get back, 0: none; see log/meta.h */
    struct log_index started_index;  /* the log was empty when the group had committed up to here */
    struct log_index snapshot_index; /* 0: no metadata snapshot */
    struct log_term snapshot_term;
    struct log_index snapshot_config_index;
    const void *snapshot_config; /* libraft's encoding; the partition's, until the next set */
    uint32_t snapshot_config_len;
};
void partition_meta(const struct partition *p, struct partition_meta *ret_meta);
/* Durable on return. Copies the configuration. If the log's start can't be stored before a newer
 * snapshot, only the other fields change, unless the stored snapshot ends before the log. */
int partition_set_meta(struct partition *p, const struct partition_meta *meta, struct error *err);

/* Writes it in the background, once the log's start is stored; calls may share one write. A failed
 * write fails the partition. Returns WEIR_EIO, WEIR_ETOOBIG, WEIR_ENOMEM or an error of open. */
int partition_save_meta(struct partition *p, const struct partition_meta *meta, struct error *err);

/* --- Consumers' side: records by offset --- */

/* Makes entries up to `index`, which are committed, readable by consumers. Never moves back. Kept
 * in memory only. */
void partition_set_commit(struct partition *p, struct log_index index);
struct log_index partition_commit_index(const struct partition *p);
struct log_offset partition_start_offset(const struct partition *p);
/* The first one on disk. The records from there to the start are deleted. */
struct log_offset partition_first_offset(const struct partition *p);
struct log_offset
partition_high_watermark(const struct partition *p);               /* first offset not committed */
struct log_offset partition_end_offset(const struct partition *p); /* first offset not appended */
/* Append time of the newest batch, committed or not; 0 when empty. The leader never stamps an
 * earlier time. */
int64_t partition_last_timestamp_ms(const struct partition *p);

/* Producers of all appended entries, committed or not. */
const struct producers *partition_producers(const struct partition *p);
/* The state folded from the committed entries (log/state.h), for a replica that can no longer get
 * all of them. Reads a little of the log. Errors also stick in `out`. */
int partition_export_state(struct partition *p, struct bytes *out, struct error *err);
/* Stores another replica's exported state durably, for opening after a crash. Call it before the
 * partition_reset that belongs to it. A state ahead of the log is harmless, because it is
 * committed. Synchronous; on an error the earlier state may stay. */
int partition_keep_import(struct partition *p, const void *data, size_t n, struct error *err);
/* Replaces the state by one that another replica exported. Its index is at or above the last one
 * here, and all entries here are committed. WEIR_ECORRUPT, WEIR_EVERSION, WEIR_ENOMEM: nothing is
 * changed. */
int partition_import_state(struct partition *p, const void *data, size_t n, struct error *err);

/* Appends whole batches in Kafka's format to `out`, from the one that holds `offset` up to the high
 * watermark or bytes_max (at least one batch, if any). *ret_next is the offset after the last one.
 * At the high watermark: 0 bytes, *ret_next = offset. Above it or below the start: WEIR_ERANGE.
 * Batches in the tail cost no system call. */
int partition_fetch(struct partition *p, struct log_offset offset, uint32_t bytes_max,
                    struct bytes *out, struct log_offset *ret_next, struct error *err);
enum fetch_form {
    FETCH_BATCHES, /* as partition_fetch */
    FETCH_ENTRIES, /* with their append times (log/records/entry.h) */
    FETCH_BASIC,   /* converted by batch_make_basic (log/records/validate.h) */
    /* Only batches that have records. If there is none, gives only the last batch. */
    FETCH_FROM_RECORDS,
};
int partition_fetch_as(struct partition *p, enum fetch_form form, struct log_offset offset,
                       uint32_t bytes_max, struct bytes *out, struct log_offset *ret_next,
                       struct error *err);
/* The same with FETCH_ENTRIES, but also from partition_first_offset on. */
int partition_fetch_deleted(struct partition *p, struct log_offset offset, uint32_t bytes_max,
                            struct bytes *out, struct log_offset *ret_next, struct error *err);

struct partition_record {
    struct log_offset offset;
    int64_t timestamp_ms;
    struct log_term term;
};
/* Some entry has its producer's timestamps, or had until it was removed. */
bool partition_has_client_times(const struct partition *p);
/* First offset, not below the start, whose batch's append time is >= ms; the high watermark when
 * there is none. */
int partition_offset_for_time(struct partition *p, int64_t ms, struct log_offset *ret_offset,
                              struct error *err);

/* Adds index, term, type and payload of entries first..last, at most bytes_max, to a BLAKE2b hash.
 * Checks every frame and batch CRC on disk, not in the tail. *ret_last is the last index hashed.
 * For `weir log verify`: equal logs give equal hashes. A batch that compaction has compressed
 * counts in its uncompressed form, also for bytes_max. */
#define PARTITION_HASH_SIZE 32
int partition_hash(struct partition *p, struct log_index first, struct log_index last,
                   uint64_t bytes_max, uint8_t ret_hash[PARTITION_HASH_SIZE],
                   struct log_index *ret_last, struct error *err);

#endif
