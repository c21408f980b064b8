/* Writes the shares of which this machine is a home, each with a writer of its own. Calls block.
 *
 * A share's lock decides who writes it. Ranks only spread the shares over their homes:
 *
 *   waiting -- after 3 passes for each rank, if the lock is free --> writing
 *           <-- a failure; no home any more; after 60 passes, unless its rank is 0 --
 *
 * So a share returns to its first home when that one's writer runs again. */
#ifndef CLIENTS_BACKUP_SHARES_SHARES_H
#define CLIENTS_BACKUP_SHARES_SHARES_H

#include "clients/backup/writer.h"

struct shares;
/* `options` are those of the records' writer, which may run elsewhere. They are copied. */
int shares_new(const struct writer_options *options, uint32_t node_id, struct shares **ret_shares,
               struct error *err);
void shares_free(struct shares *all); /* NULL is allowed */

/* A pass of each share, with media until that time. With INT64_MAX, it completes each share whose
 * lock is free, whatever its rank. A share that fails stops no other, and gives WEIR_EIO or
 * WEIR_EUNAVAILABLE. WEIR_ECONFIG: the target belongs to another cluster or key. */
int shares_pass(struct shares *all, int64_t until_ms, struct error *err);
/* The sums of the media. Its partitions_done are the shares that the last pass has written. */
const struct writer_progress *shares_progress(const struct shares *all);

#endif
