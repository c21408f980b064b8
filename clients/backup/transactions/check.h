/* Reads the transactions of a backup. Calls block, and fail as those of reader.h. */
#ifndef CLIENTS_BACKUP_TRANSACTIONS_CHECK_H
#define CLIENTS_BACKUP_TRANSACTIONS_CHECK_H

#include "clients/backup/reader.h"
#include "log/transactions/scan.h"

/* For messages: what stays at the cut. */
#define BACKUP_CUT_SUBJECTS "consumer groups, your compacted topics and topics with transactions"

/* It was decided after the backup's cut, so it counts as aborted, whatever its markers say. */
bool backup_is_late(const struct backup *b, int64_t producer_id, uint64_t serial);
/* Adds a partition's entries to the scan. */
int backup_scan_transactions(struct backup *b, const struct backup_partition *p, int64_t from,
                             struct transaction_scan *scan, struct error *err);
/* WEIR_ECORRUPT: it has no cut, or a restore would not know the outcome of a transaction. */
int backup_check_transactions(struct backup *b, struct error *err);

#endif
