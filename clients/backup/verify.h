/* Folds a backup as a restore does, into temporary views. Blocks.
 *
 * Each partition starts at offset 0, or from its oldest usable snapshot. At every later snapshot,
 * the state must have that snapshot's hash. The newest snapshot is loaded, too. */
#ifndef CLIENTS_BACKUP_VERIFY_H
#define CLIENTS_BACKUP_VERIFY_H

#include "clients/backup/reader.h"

struct snapshot;
struct views;

struct verify_result {
    uint64_t records;
    unsigned partitions, partitions_done;
    unsigned snapshots; /* loaded or compared */
};
/* A non-zero result ends the work, and is returned. */
typedef int (*verify_progress_cb)(void *data, const struct verify_result *so_far);

/* Checks the complete views. */
typedef int (*verify_folded_cb)(void *data, struct views *views, struct error *err);

/* The caller deletes `dir`. WEIR_ECORRUPT: the backup can't be restored. */
int verify_views(struct backup *b, const char *dir, verify_progress_cb progress,
                 verify_folded_cb folded, void *data, struct verify_result *ret_result,
                 struct error *err);
/* Loads one snapshot of the backup, whose chunks it must have. */
int verify_load_snapshot(struct backup *b, struct views *views, const struct snapshot *snapshot,
                         struct error *err);

#endif
