/* Writes a backup, pass by pass. Calls block.
 *
 * New files are written first, then the manifest is replaced, then files that it no longer names
 * are deleted. So a backup is whole at every moment, and a killed writer loses only its last
 * seconds of work. After an error, the next call continues from the stored manifest. */
#ifndef CLIENTS_BACKUP_WRITER_H
#define CLIENTS_BACKUP_WRITER_H

#include "clients/backup/keys.h"
#include "clients/backup/shares/summary.h"
#include "clients/backup/source.h"
#include "clients/backup/target.h"

struct writer_progress {
    unsigned partitions, partitions_done; /* of this pass */
    uint64_t record_bytes;                /* written by this process, as are the next two */
    uint64_t media_bytes, media_files;
    size_t recordings_left;
    uint64_t missing_media_files; /* the site names them, and their copy is lost or has failed */
    int64_t newest_ms;            /* of the last complete pass; 0: none */
};

/* Everything is borrowed. */
struct writer_options {
    struct env *env;
    struct target *target;
    struct source *source;
    const uint8_t *public_key;
    const char *config_path;
    const char *data_dir; /* of a node on this machine; may be NULL */
    int64_t keep_ms;
    uint32_t interval_ms; /* between passes; 0: there is only one */
    bool media;
    bool divides;                  /* instead of `media`: the homes write it (shares/shares.h) */
    const struct summary *records; /* not NULL: it writes `share` of that backup */
    uint32_t share;
    bool repair; /* reads all files once, and replaces the damaged ones */
    void *data;
    void (*progress)(void *data, const struct writer_progress *progress); /* runs often */
    void (*warn)(void *data, const char *text);
};

struct writer;
int writer_new(const struct writer_options *options, struct writer **ret_writer, struct error *err);
void writer_free(struct writer *w); /* NULL is allowed */
const struct writer_progress *writer_progress(const struct writer *w);

/* Copies all records up to now, and the configuration. Then deletes what has expired.
 * WEIR_ECONFIG: the target belongs to another cluster or key. WEIR_EBUSY: to another process. */
int writer_pass(struct writer *w, struct error *err);
/* Of a divided backup. Its writer gives the lock up after a few failed passes in a row. */
bool writer_has_lock(const struct writer *w);
/* The last pass has failed, because the log has lost records that no snapshot covers yet. */
bool writer_awaits_snapshots(const struct writer *w);
/* Long after a pass: renews the lock. If it was lost, this is writer_pass on the stored state. */
int writer_resume(struct writer *w, struct error *err);
/* After a pass. WEIR_EUNAVAILABLE: partitions of created topics had no leader, so they keep their
 * earlier ends, and so do consumers' positions. All others are stored. */
int writer_check_complete(const struct writer *w, struct error *err);
/* After a pass: copies media and notes its removal, until that time or until nothing is left. One
 * that fails is tried again later, with a warning. With INT64_MAX, that is an error. In a divided
 * backup, it only reads the state of the shares. */
int writer_media(struct writer *w, int64_t until_ms, struct error *err);
/* Tells the cluster, if it answers, that the backup to this target fails. */
void writer_report_failure(struct writer *w);
/* After a whole pass, with its media. Only this ends a failure, also one of an earlier process. */
void writer_report_success(struct writer *w);
/* After a pass. WEIR_ECORRUPT: the target has lost records that the log no longer has. */
int writer_check_losses(const struct writer *w, struct error *err);

#endif
