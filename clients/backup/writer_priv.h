/* Shared by the files of the writer. */
#ifndef CLIENTS_BACKUP_WRITER_PRIV_H
#define CLIENTS_BACKUP_WRITER_PRIV_H

#include <jansson.h>

#include "clients/backup/block.h"
#include "clients/backup/files.h"
#include "clients/backup/transactions/cut.h"
#include "clients/backup/writer.h"

#define WRITER_FILE_BYTES (16u << 20) /* files of records grow up to about this size */
#define WRITER_COMMIT_MS  5000        /* in a long pass */

struct file_ids {
    uint64_t *at;
    size_t n, cap;
};

struct writer_idle {
    unsigned passes_left; /* that may skip their commit */
    int64_t stored_ms, locked_ms;
    bool has_stored_media;
};

struct overview {
    struct summary *shares; /* NULL: not read yet */
    uint32_t next;          /* to read */
    uint32_t n_stalled;
    bool has_warned;  /* that this process copies no video */
    int64_t since_ms; /* of the first reading; the shares may have waited for the records */
};

#define LOSSES_REMEMBERED 32

/* Records that the log has lost (losses.c). */
struct writer_losses {
    uint64_t n_met;                     /* also repeatedly */
    uint64_t warned[LOSSES_REMEMBERED]; /* hashes of the last warnings; a ring */
    unsigned n_warned;
    bool awaits_snapshots;
};

enum pass_result { PASS_UNKNOWN, PASS_FAILED, PASS_SUCCEEDED };

struct writer {
    struct writer_options o;
    struct writer_progress progress;
    struct manifest m;
    bool loaded;           /* `m` is the stored manifest, with the changes since */
    bool checked;          /* the backup's files have been checked since it was loaded */
    struct file_ids files; /* all in data/ */
    size_t n_committed;    /* so many of them are older than the last attempt to commit */
    int64_t committed_ms;
    int64_t spoiled_ms; /* checkpoints up to it must expire now, for damage; 0: none */
    /* When trimming first overtook a pass; 0: not since the last complete one. */
    int64_t overtaken_ms;
    struct bytes pack; /* small extents of this pass, which share a file */
    uint64_t pack_file;
    struct writer_idle idle;
    struct writer_losses losses;
    struct cut cut;
    bool is_resumed;  /* the running pass is the first since the manifest was loaded */
    bool is_repeated; /* the running pass, for lack of a cut */
    bool has_lock;
    unsigned failed_passes; /* in a row, with the lock of a divided backup */
    enum pass_result last_pass;
    bool report_failed, settings_failed; /* each is a warning only once */
    struct media_work *media;            /* media.c */
    struct audit *audit;
    struct overview overview;
    struct {
        int64_t read_to;          /* in `lifecycle` */
        uint64_t summed_sequence; /* of the manifest, at the last summary */
    } share;
    bool has_mended; /* since the last commit */
};

/* --- writer.c --- */
int64_t writer_now_ms(const struct writer *w);
void writer_warn(struct writer *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void writer_show_progress(struct writer *w);
int writer_no_memory(struct error *err);
bool writer_is_divided(const struct writer *w);
/* Describes the cluster, and compares the clocks. */
int writer_describe(struct source *source, struct source_cluster *ret_cluster, struct error *err);
/* Fails if this machine's clock is too far off for a divided backup. */
int writer_check_skew(const struct source_cluster *cluster, struct error *err);

/* --- shares/overview.c --- */
/* After streams_follow: divides the backup if the options say so. WEIR_ECONFIG: they don't fit. */
int overview_follow(struct writer *w, struct error *err);
/* Tells the shares the committed floor. */
int overview_publish(struct writer *w, struct error *err);
/* Replaces media_run. */
int overview_run(struct writer *w, int64_t until_ms, struct error *err);
void overview_close(struct writer *w);

/* --- shares/share.c: for writer_pass and writer_media. Free the writer after a failure --- */
int share_pass(struct writer *w, struct error *err);
int share_run(struct writer *w, int64_t until_ms, struct error *err);

/* --- streams.c --- */
/* Adds the streams of new partitions, and marks those that are served or deleted. */
int streams_follow(struct manifest *m, const struct source_cluster *cluster, struct error *err);
/* Later in a pass: only adds the streams of new partitions of created topics. */
int streams_add_created(struct manifest *m, const struct source_cluster *cluster,
                        struct error *err);
/* Its topic belongs to outside programs. */
bool stream_is_outside(const struct stream *s);
/* Where its log has started in this pass; with transactions, before the cut. */
int64_t stream_start(const struct stream *s);
/* The log has deleted the records below this offset, and a restore must not bring them back. */
int64_t stream_deleted_below(const struct stream *s);
bool stream_is_created(const struct stream *s); /* its topic, at run time */
/* WEIR_EUNAVAILABLE, with the text for s->failure. */
int stream_failure(const struct stream *s, struct error *err);
/* Takes the source's answer. A stream without offsets is not served for the rest of the pass. */
int stream_take_bounds(struct writer *w, struct stream *s, const struct source_range *range,
                       struct error *err);
/* Asks for the bounds of some served streams at once. */
struct bounds_round {
    bool (*selects)(const struct stream *s);
    int (*take)(struct writer *w, struct stream *s, const struct source_range *range,
                struct error *err);
    enum source_pause pause;
    enum source_hold hold; /* of the records that the pass has yet to copy */
};
int streams_ask(struct writer *w, const struct bounds_round *round, struct error *err);
/* After a read at `offset` has failed with WEIR_ERANGE. Trimming waits for a backup, but the
 * retention and the deletion of created topics don't. So these must not fail a pass. 0: the stream
 * starts behind `offset` now, or is no longer served. WEIR_ERANGE: the read's error stands. */
int stream_catch_up(struct writer *w, struct stream *s, int64_t offset, struct error *err);

/* --- ends.c --- */
/* Sets the offsets of this pass in all streams. It may add streams. */
int ends_find(struct writer *w, const struct source_cluster *cluster, struct error *err);
/* True: this batch, and all later ones, are left to the next pass. */
bool ends_exclude(const struct stream *s, const struct entry_info *info);
/* Consumers keep their positions in `groups`, or in compacted topics of their own. */
bool stream_may_have_positions(const struct stream *s);
/* A partition that was not copied may have results. So the positions in all other topics cease to
 * be served, and keep their earlier ends. */
void ends_hold_positions(struct manifest *m);

/* --- idle.c --- */
/* 1: the pass has nothing to store, and the lock is kept. */
int idle_skip_pass(struct writer *w, struct error *err);
/* After the commit of a complete pass. */
void idle_note_stored(struct writer *w);

/* --- commit.c --- */
/* Locks the target, and loads its manifest or starts one. */
int writer_load(struct writer *w, uint64_t cluster_id, struct error *err);
/* WEIR_ECONFIG: the file `name` is of another cluster or key. */
int writer_check_owner(const struct writer_options *o, const char *name,
                       const struct summary *found, uint64_t cluster_id, struct error *err);
/* Forgets the changes since the last commit, and deletes their files. */
void writer_unload(struct writer *w);
int writer_commit(struct writer *w, struct error *err);
/* Both set the place, size and hash of the extent. The second one is written by the next commit. */
int writer_store(struct writer *w, const struct bytes *contents, struct extent *e,
                 struct error *err);
int writer_store_shared(struct writer *w, const struct bytes *contents, struct extent *e,
                        struct error *err);
/* WEIR_ENOSPC unless a commit still fits after that many bytes, so that old data can expire. */
int writer_require_room(struct writer *w, size_t bytes, struct error *err);
/* For a file that the stored manifest names. */
bool writer_has_file(const struct writer *w, uint64_t file);

/* --- copy.c --- */
/* Each one returns at once if there is nothing to do. */
int copy_new(struct writer *w, struct stream *s, struct error *err);
/* The newest committed record of each key below s->copied. `out` stays empty if the stream ceases
 * to be served, or if the log has lost records and the earlier copy can stay. */
int copy_fresh(struct writer *w, struct stream *s, struct extents *out, struct error *err);
/* Replaces a damaged extent with the log's records, or marks it as lost. */
int copy_again(struct writer *w, struct stream *s, struct extent *e, struct error *err);
/* WEIR_ECONFIG: the log is not the one that was copied so far. */
int copy_check_history(struct writer *w, const struct stream *s, struct error *err);
/* The batches of a range of the log. A non-zero result of cb ends the walk and is returned. */
int copy_each_batch(struct writer *w, const struct stream *s, int64_t from, int64_t to,
                    backup_batch_cb cb, void *data, struct error *err);
/* VIEW_TOPICS: the stream's topic has no view. */
unsigned stream_view(const struct stream *s);

/* --- losses.c --- */
/* After a read has failed. True: the log has lost those records, and the range now starts behind
 * them. */
bool losses_skip(struct writer *w, struct source_range *range, int rc, const struct error *why);
/* The stream's copy continues at this offset, behind lost records. */
void losses_note_gap(struct writer *w, struct stream *s, int64_t offset);
/* Before a new batch is copied. WEIR_ECORRUPT: a recovery has given up copied records. */
int losses_check_batch(const struct stream *s, const uint8_t *batch, const struct entry_info *info,
                       struct error *err);
/* Before the first copy after a load: finds the gaps that an incomplete pass has stored. */
void losses_recall(struct writer *w);
/* Before a pass completes. WEIR_EUNAVAILABLE: it lacks a snapshot behind such a gap. */
int losses_require_snapshots(struct writer *w, struct error *err);

/* --- audit.c --- */
/* In each pass, before it copies. Runs mend_all after loading, and after each listing. */
int audit_records(struct writer *w, struct error *err);
bool audit_suspects(const struct writer *w, uint64_t file);
/* After a pass: marks recordings as suspect. With `all`, it checks each one now. */
int audit_media(struct writer *w, bool all, struct error *err);
void audit_close(struct writer *w);

/* --- mend.c --- */
/* Replaces or drops the files that are missing or damaged. It reads those that are suspect, or with
 * `repair` all. */
int mend_all(struct writer *w, struct error *err);
/* As in files.h, but a file that the disk can't read gives WEIR_ECORRUPT. */
int mend_load_extent(struct writer *w, const struct extent *e, struct bytes *out,
                     struct error *err);
int mend_load_list(struct writer *w, const struct manifest_recording *r, struct media_list *list,
                   struct error *err);

/* --- merge.c --- */
bool merge_is_due(const struct writer *w);
/* Gives each partition files of its own, and joins small ones. Commits. */
int merge_all(struct writer *w, struct error *err);

/* --- retain.c --- */
/* After a complete pass: adds a point to each stream if that is due, or `forced`. Commits. */
int retain_checkpoint(struct writer *w, bool forced, struct error *err);
/* Between checkpoints: fresh copies of only those streams that need one for the next cut. */
int retain_needed_copies(struct writer *w, struct error *err);
/* Folds the log's catalog of snapshots, as far as it is copied. */
struct snapshot_catalog;
int retain_read_catalog(struct writer *w, struct snapshot_catalog *catalog, struct error *err);
/* Makes the next checkpoint due. The next commit stores that, so it outlasts a crash. */
void retain_request_checkpoint(struct writer *w);
/* Deletes what only times before backup.keep_days need. Commits. */
int retain_expire(struct writer *w, struct error *err);

/* --- report.c --- */
/* Tells the cluster the state of the last commit. A failure is only a warning. */
void writer_report(struct writer *w);

/* --- media.c --- */
/* A record of this channel was copied from `lifecycle`. */
void media_note_channel(struct writer *w, const uint8_t *channel, size_t len);
/* Any channel may have changed. */
void media_note_all(struct writer *w);
int media_run(struct writer *w, int64_t until_ms, struct error *err);
/* After media_run has failed. True: only some files were not copied; the rest is committed. */
bool media_is_incomplete(const struct writer *w);
void media_close(struct writer *w);

/* --- visit.c: brings the files of one recording up to date --- */
struct visit;
int visit_begin(struct writer *w, struct manifest_recording *r, struct visit **ret_visit,
                struct error *err);
/* Copies files, at least one, until that time; then stores the list. 1: more are left. */
int visit_step(struct visit *v, int64_t until_ms, struct error *err);
struct visit_result {
    const char *failure; /* why a file was not copied; NULL: all were */
    /* Files that the target has lost; after the last step, those that were not copied. */
    uint32_t missing;
    int64_t next_ms;               /* the earliest time of a live recording's next visit */
    bool has_expired, has_skipped; /* files have expired, or were left out without --media */
};
struct visit_result visit_result(const struct visit *v);
void visit_free(struct visit *v); /* NULL is allowed */
/* A visit leaves its list in memory for the next one. NULL: there is none. */
const struct media_list *visit_list_in_memory(const struct manifest_recording *r);
void visit_forget(struct manifest_recording *r);
/* Deletes files of a recording that its committed list does not name, at least one, until that
 * time. 1: more may be left. */
int visit_clean(struct writer *w, const struct manifest_recording *r, int64_t until_ms,
                struct error *err);

#endif
