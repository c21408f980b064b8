/* Writes snapshots of detached views into the log of a stopped node. Synchronous. */
#ifndef NODES_COMMANDS_RESTORE_SNAPSHOT_LOG_H
#define NODES_COMMANDS_RESTORE_SNAPSHOT_LOG_H

#include "config/config.h"
#include "log/writer.h"
#include "views/snapshot/catalog.h"

/* A partition of `weir.snapshots`. */
struct snapshot_log {
    const struct config *config;
    struct log_writer *writer;
    int64_t time_ms; /* of the records */
};

/* Appends the chunks of a view's present state, and adds the snapshot to `catalog`. `place` has the
 * topic, the partition, mark_ms and the partition of the chunks. */
int snapshot_log_put_chunks(const struct snapshot_log *log, struct views *views,
                            const struct snapshot *place, struct snapshot_catalog *catalog,
                            struct error *err);
int snapshot_log_put_note(const struct snapshot_log *log, enum snapshot_step step,
                          const struct snapshot *snapshot, struct error *err);

#endif
