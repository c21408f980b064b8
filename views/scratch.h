/* A txn whose changes stay in its own memory, over the newest committed state. It shows what
 * records would do. Not for view_replace and view_append, which change the store. */
#ifndef VIEWS_SCRATCH_H
#define VIEWS_SCRATCH_H

#include "views/fold.h"

/* WEIR_ENOMEM. */
int scratch_new(struct views *views, enum view_topic topic, uint32_t partition,
                struct fold_txn **ret_txn);
void scratch_free(struct fold_txn *txn); /* may be NULL */
/* Around each use. WEIR_EUNAVAILABLE: the partition can't be read now. */
int scratch_begin(struct fold_txn *txn);
/* Frees the memory of fold_alloc, and keeps the changes. */
void scratch_end(struct fold_txn *txn);
/* A number that these views have not returned before. */
uint64_t scratch_serial(struct fold_txn *txn);

#endif
