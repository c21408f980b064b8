/* The table of contents of a backup. It is not encrypted, because the writer must read it.
 *
 *   manifest             replaced by each commit; what it does not name is garbage
 *   manifests/<16 hex>   the same in a bucket, named after its sequence; the highest one counts, so
 *                        a request that arrives after its timeout replaces nothing
 *   hint                 in a bucket: the line "weir-backup-hint-1 <16 hex>". A listing of
 *                        manifests/ starts behind that number, and so skips old delete markers. It
 *                        starts again if it finds nothing, so a wrong hint only costs time.
 *   data/<16 hex>        blocks (block.h), the index, and lists of media (media_list.h); immutable
 *   media/<object>       one block
 *   shares/<number>/     in a divided backup: the media of that partition of `lifecycle`. A share
 *                        has all files above, and the backup's id, but no streams.
 *   summary              in a divided backup and its shares: shares/summary.h
 *
 * The index holds what seldom changes, so a manifest stays small. Integers are little endian, and
 * texts end with NUL. A list is le32 n and n items.
 *
 *   manifest   "WEIRBKUP", le32 version, le64 id, cluster, sequence, 32 public key, le64
 *              started_ms, oldest_ms, newest_ms, gap_ms, media_ms, checkpoint_ms, extent of the
 *              index, list of streams, list of open recordings, 16 hash of all this
 *   stream     topic, le32 partition, partitions, u8 flags, le64 start, end, whole_from,
 *              copied, gap_to, cut_to, last_ms, list of recent extents
 *   index      for each stream: list of points, list of earlier extents; list of extents of
 *              settings; list of the other recordings
 *   point      le64 time_ms, start, list of extents
 *   recording  le64 id, channel, le64 stamp, removed_ms, bytes, le32 files, extent of its list
 *   extent     le64 file, le32 position, size, le64 from, to, u8 flags (1 shared, 2 lost), 16 hash
 *
 * The version is 2 while a stream is of a created topic (topic_name.h), else 1. Both have the same
 * layout. The version is 3 while an open recording has additions. Each open recording then ends
 * with their extent. A divided backup and its shares have version 4: as 3, with le32 n_shares and
 * share behind the version.
 *
 * The version is 5 while a stream has transactions: as 4, where n_shares and share may both be 0.
 * Before the hash follow le64 cut_ms, uncut_ms, and a list of late commits: le64 producer id,
 * serial. A stream's flags are 1 compacted, and since version 5 also 2 has_transactions,
 * 4 needs_copy, 8 is_behind_cut. A stream with transactions may have points between checkpoints.
 *
 * Hashes are BLAKE2b. Any thread; no state. */
#ifndef CLIENTS_BACKUP_MANIFEST_H
#define CLIENTS_BACKUP_MANIFEST_H

#include "base/map.h"
#include "clients/backup/reader.h"
#include "clients/backup/source.h"
#include "log/transactions/serials.h"
#include "views/name.h"

#define MANIFEST_NAME      "manifest"
#define MANIFEST_BYTES_MAX (1u << 30)
#define MANIFEST_HASH_SIZE 16

/* Bytes of a file in data/. */
struct extent {
    uint64_t file; /* 0: none */
    uint32_t position, size;
    int64_t from, to; /* of blocks of batches: their offsets; of settings: time and stamp */
    bool shared;      /* the file has extents of other partitions, too */
    bool lost;        /* the writer has found it damaged, and the log no longer had its records */
    uint8_t hash[MANIFEST_HASH_SIZE];
};
struct extents {
    struct extent *at;
    size_t n, cap;
};

/* What a partition needs so that this time, and all later ones, can be restored. */
struct point {
    int64_t time_ms, start;
    struct extents copy; /* of a log that was compacted: replaces all offsets below its end */
};

/* A partition just before a cut (transactions/cut.h). */
struct stream_cut {
    bool has_start;
    bool has_begun;    /* its compaction was paused */
    bool has_vanished; /* its topic was deleted, and the pass may end before that in `meta` */
    int64_t start;     /* of the log */
    int64_t copied, last_ms;
    int64_t searched_to; /* of `groups`, for offsets in deleted input */
    struct pause_stamp compaction, commits;
};

/* A partition. Its members in `p` are those of the last complete pass. */
struct stream {
    struct backup_partition p;
    int64_t copied;         /* the next offset to copy */
    int64_t gap_to;         /* the offset behind the last gap, also in an incomplete pass */
    int64_t cut_to;         /* blocks below it are deleted */
    int64_t last_ms;        /* append time of the batch before `copied`; 0: unknown */
    struct extents extents; /* in order */
    size_t n_settled;       /* so many of them are in the index */
    struct point *points;   /* oldest first */
    size_t n_points, points_cap;
    bool needs_copy; /* a fresh one, because its extents may lack markers */
    /* The writer's, in this pass; not stored. */
    bool served;  /* else the cluster does not list its topic now, or `failure` is set */
    bool deleted; /* its topic */
    bool checked; /* it has been compared with the log since it was loaded */
    int failure;  /* why its leader has not answered; only for a created topic */
    bool keeps_versions;
    bool is_in_turn; /* ends.c */
    int64_t log_start, log_end;
    int64_t required_end, until_ms; /* ends.c; until_ms 0: the pass ends at log_end */
    struct stream_cut cut;
};

#define STAMP_LIVE 0
#define STAMP_GONE (-1)
/* The media of a broadcast. */
struct manifest_recording {
    uint64_t id;
    char channel[NAME_LEN_MAX + 1];
    int64_t stamp;      /* the cluster's, when all its files were copied */
    int64_t removed_ms; /* the earliest one of its list; 0: none */
    uint64_t bytes;
    uint32_t files;
    struct extent list;
    struct extent additions; /* a second list, which overrides the first; only while it is open */
    bool open;               /* its folder may have files that the list does not name */
    struct map_link link;
    struct {
        bool wanted, seen, cleanable;
        bool suspect; /* the target may have lost some of its files */
        unsigned failures;
        uint32_t missing;
        struct visit_memory *memory;
        int64_t stamp, since_ms, due_ms;
    } work; /* the writer's; not stored */
};

struct manifest {
    uint64_t id, cluster_id, sequence;
    uint32_t n_shares; /* 0: it is not divided */
    uint32_t share;    /* if it is divided; SHARE_NONE: the records */
    bool numbered;     /* its file is in manifests/; not stored */
    uint64_t hint;     /* of the file `hint`; 0: none */
    uint8_t public_key[BACKUP_KEY_BYTES];
    int64_t started_ms, oldest_ms, newest_ms, gap_ms; /* newest_ms 0: no pass is complete */
    int64_t media_ms;                                 /* the same for media */
    int64_t checkpoint_ms;                            /* of the newest points; 1: more are due */
    int64_t cut_ms;                                   /* as in backup_info */
    int64_t uncut_ms;    /* fresh copies from this time on are newer than the cut; 0: none */
    struct serials late; /* of each producer, the first commit behind the cut */
    struct extent index;
    struct stream *streams;
    size_t n_streams, streams_cap;
    struct extents settings; /* oldest first */
    struct manifest_recording **recordings;
    size_t n_recordings, recordings_cap;
    struct map recordings_by_id;
};

void manifest_hash(const void *data, size_t len, uint8_t ret_hash[MANIFEST_HASH_SIZE]);
/* Both append; errors stick in `out`. */
void manifest_encode(const struct manifest *m, struct bytes *out);
void manifest_encode_index(const struct manifest *m, struct bytes *out);
/* Fills a zeroed manifest, which must be closed also after a failure. WEIR_ECORRUPT, WEIR_EVERSION,
 * WEIR_ENOMEM. */
int manifest_decode(struct manifest *m, const void *data, size_t len);
int manifest_decode_index(struct manifest *m, const void *data, size_t len);
/* Frees its memory, and zeroes it. */
void manifest_close(struct manifest *m);

bool manifest_has_transactions(const struct manifest *m);
int64_t manifest_newest_point_ms(const struct manifest *m); /* 0: there is none */
bool manifest_is_share(const struct manifest *m);
bool manifest_is_valid_share(uint32_t share, uint32_t n_shares);
/* Its identity and the size of its media, without times. */
struct summary manifest_summary(const struct manifest *m);

/* --- Parts; those that add give NULL or WEIR_ENOMEM without memory --- */

int extents_add(struct extents *list, const struct extent *extent);
void extents_drop_first(struct extents *list, size_t n);
void extents_close(struct extents *list);
/* Zeroed. Earlier streams and points may move. */
struct stream *manifest_add_stream(struct manifest *m);
struct point *stream_add_point(struct stream *s);
void stream_close(struct stream *s);
struct manifest_recording *manifest_add_recording(struct manifest *m, uint64_t id);
/* Frees recordings[i]; the last one takes its place. */
void manifest_drop_recording(struct manifest *m, size_t i);
/* NULL: there is none. */
struct stream *manifest_stream(const struct manifest *m, const char *topic, uint32_t partition);
struct manifest_recording *manifest_recording(const struct manifest *m, uint64_t id);
/* Every extent, that of the index too. A non-zero result of cb ends the walk and is returned. */
int manifest_each_extent(const struct manifest *m, int (*cb)(void *data, const struct extent *e),
                         void *data);

/* The bytes between a magic text and a final hash. False: either is wrong. */
bool manifest_open_checked(const char *magic, const void *data, size_t len,
                           struct cursor *ret_cursor);
/* An offset or a time. */
int64_t manifest_take_number(struct cursor *c);
/* A text with its NUL, of less than `size` bytes. Anything else fails the cursor. */
void manifest_take_text(struct cursor *c, char *ret_text, size_t size);

#endif
