/* Writes a new partition folder from records whose offsets and times are given, without a node. All
 * its entries have one term and count as committed. Offsets only grow. Batches without records fill
 * the offsets that are skipped, 112 bytes for each million.
 *
 * The file `mark` comes last: with it, the folder is complete and durable. After an error, only
 * log_writer_abandon may follow. Synchronous; one thread. */
#ifndef LOG_WRITER_H
#define LOG_WRITER_H

#include "base/env.h"
#include "log/batch.h"

struct log_writer;

struct log_writer_options {
    struct log_offset start; /* first readable offset; records below it are ignored */
    struct log_term term;
    const void *config; /* the group's members, in libraft's encoding; copied */
    uint32_t config_len;
    uint64_t segment_bytes;
};

/* The folder is empty or absent. */
int log_writer_open(struct env *env, const char *dir, const struct log_writer_options *options,
                    struct log_writer **ret_writer, struct error *err);
/* Adds one entry (log/records/entry.h) unchanged, with its own offsets and times. WEIR_ECORRUPT:
 * it fails entry_check. WEIR_ERANGE: it starts below log_writer_next. */
int log_writer_batch(struct log_writer *w, const void *batch, size_t len, struct error *err);
/* Adds one record. WEIR_ERANGE: its offset is below log_writer_next. */
int log_writer_record(struct log_writer *w, const struct batch_record *record, struct error *err);
/* Leaves the offsets below `offset` unused. Does nothing if they are written already. */
int log_writer_skip_to(struct log_writer *w, struct log_offset offset, struct error *err);
/* The offset behind everything that was added or skipped. */
struct log_offset log_writer_next(const struct log_writer *w);
/* Makes the folder durable. Frees the writer, also on failure. */
int log_writer_finish(struct log_writer *w, struct error *err);
/* Frees the writer and leaves its files. NULL is allowed. */
void log_writer_abandon(struct log_writer *w);
/* A writer has finished this folder. */
bool log_writer_has_finished(struct env *env, const char *dir);

#endif
