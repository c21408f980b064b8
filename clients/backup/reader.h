/* Reads a backup: its contents, the batches of a partition, the configuration and media.
 *
 * Calls block. For a bucket they run the loop of the options, so never call them from one of its
 * callbacks. Everything is checked before it is passed on. Errors name the file:
 *
 *   WEIR_ENOTFOUND  there is no backup          WEIR_ECORRUPT  damaged, truncated, missing, foreign
 *   WEIR_EAUTH      the key does not fit        WEIR_EVERSION  written by a newer program
 *
 * `weir backup run` may continue meanwhile. The reader keeps the ends that it saw when it opened.
 * A non-zero result of a callback ends its walk and is returned. */
#ifndef CLIENTS_BACKUP_READER_H
#define CLIENTS_BACKUP_READER_H

#include "clients/backup/keys.h"
#include "clients/backup/media_list.h"
#include "clients/backup/shares/summary.h"
#include "clients/backup/target.h"
#include "clients/backup/topic_name.h"
#include "log/records/entry.h"

#define BACKUP_NEWEST INT64_MAX /* as a time */

struct backup_partition {
    char topic[BACKUP_TOPIC_SIZE];    /* topic_name.h */
    uint32_t partition, n_partitions; /* the latter: of its topic */
    bool compacted;
    bool has_transactions; /* or had some; then also all partitions of `groups` */
    bool is_behind_cut;    /* it has transactions, and its topic was gone at the backup's cut */
    int64_t start, end;    /* the backup has offsets [start, end) */
    /* The offset behind the last gap, else `start`. A gap: the log was trimmed past the backup.
     * In a topic of outside programs, the log had deleted all earlier records at the last pass. */
    int64_t whole_from;
};

struct backup_info {
    uint64_t cluster_id;
    int64_t oldest_ms; /* earlier times can't be restored; 0: every time since the first record */
    int64_t newest_ms; /* everything that was acknowledged before it is in the backup */
    /* The same for groups and transactions: the time of the last pass with a cut; 0: none had one.
     * Without transactions, it is newest_ms. */
    int64_t cut_ms;
    /* The end of the last gap in a topic with a view; 0: none. Erasures before it may be missing,
     * so earlier times are not restored by default. */
    int64_t gap_ms;
    bool has_media;
    int64_t media_ms; /* all media that was finished before it is in the backup; 0: not yet */
    uint64_t record_bytes, media_bytes, media_files; /* for progress */
    const struct backup_partition *partitions;       /* all topics, each in order */
    unsigned n_partitions;
    const struct summary *shares; /* of a divided backup; the figures of media above are theirs */
    uint32_t n_shares;
};

struct backup;
/* `key` is copied. Without one (NULL), only backup_info and the lists of media work. */
int backup_open(const struct target_options *target, const struct backup_key *key,
                struct backup **ret_backup, struct error *err);
void backup_close(struct backup *b); /* NULL is allowed */
const struct backup_info *backup_info(const struct backup *b);
/* NULL: there is none. */
const struct backup_partition *backup_partition(const struct backup *b, const char *topic,
                                                uint32_t partition);
struct target *backup_target(const struct backup *b);
/* Fails if the whole backup has gone since it was opened, as with an unmounted share. */
int backup_check_present(struct backup *b, struct error *err);
/* Bytes read from the target so far. */
uint64_t backup_bytes_read(const struct backup *b);

/* --- Records --- */

/* Compacted topics are read from their newest fresh copy up to that time, then record by record
 * to the backup's end. The default is BACKUP_NEWEST. */
void backup_choose_time(struct backup *b, int64_t time_ms);

/* The entries that have offsets from `from` on, in order, as the log had them. Compaction and gaps
 * leave offsets out; a batch may have no record. The first batch may begin below `from`. */
typedef int (*backup_batch_cb)(void *data, const uint8_t *batch, const struct entry_info *info);
int backup_batches(struct backup *b, const struct backup_partition *p, int64_t from,
                   backup_batch_cb cb, void *data, struct error *err);
/* The same as records, exactly from `from` on. `n` is never 0. */
typedef int (*backup_records_cb)(void *data, const struct batch_record *records, unsigned n);
int backup_records(struct backup *b, const struct backup_partition *p, int64_t from,
                   backup_records_cb cb, void *data, struct error *err);

/* --- The configuration --- */

struct backup_file {
    const char *option;  /* that names it, such as "tls.key"; "": the configuration itself */
    const char *path;    /* where it was */
    const uint8_t *data; /* followed by a NUL */
    size_t len;
};
/* The files of the node that the backup ran with, as they were at that time (else the oldest
 * ones). The configuration comes first. */
typedef int (*backup_file_cb)(void *data, const struct backup_file *file);
int backup_files(struct backup *b, int64_t time_ms, backup_file_cb cb, void *data,
                 struct error *err);
/* The parsed configuration of those. */
int backup_config(struct backup *b, int64_t time_ms, struct config *ret_config, struct error *err);

/* --- Media --- */

/* The backup that has the media of this partition of `lifecycle`, for the calls below: `b` itself,
 * or its share. It belongs to `b`, and is valid until the next call. The partition may also be one
 * of a multiple of the backup's count. A missing share gives WEIR_ECORRUPT. */
int backup_media_of(struct backup *b, uint32_t partition, struct backup **ret_media,
                    struct error *err);

/* Broadcast by broadcast. cb may call backup_media_get. */
typedef int (*backup_media_cb)(void *data, const struct media_file *file);
int backup_media_each(struct backup *b, backup_media_cb cb, void *data, struct error *err);
/* Replaces the contents of `out` with the whole object. WEIR_ENOTFOUND: it is not there. */
int backup_media_get(struct backup *b, const char *object, struct bytes *out, struct error *err);
/* The same for many objects in order, with parallel requests. Their sizes may be estimates. cb gets
 * each result as `status`, with its text in `err`. */
typedef int (*backup_object_cb)(void *data, const struct media_file *file, int status,
                                const struct bytes *contents);
int backup_media_get_all(struct backup *b, const struct media_list *files, backup_object_cb cb,
                         void *data, struct error *err);
/* The files of one broadcast. Fills an empty list, which must be closed also after a failure. */
int backup_media_list(struct backup *b, uint64_t broadcast, struct media_list *list,
                      struct error *err);

/* Reads every file of the backup that the calls above may need, for any time. `progress` (may be
 * NULL) runs after each one. */
int backup_check_files(struct backup *b, void (*progress)(void *data), void *data,
                       struct error *err);

#endif
