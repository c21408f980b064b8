/* The open transactions of a partition: a fold over its entries, committed or not. Unlike the
 * producers, they never expire. If entries could not be read, the table says so.
 *
 * Retention never passes an open transaction, and each batch names its transaction's first offset.
 * So a fold from the first entry of any replica gives the same transactions.
 *
 * Encoded (a section of log/state.h), little endian:
 *
 *   at size field
 *    0  8  offset behind the last marker; 0: none
 *    8  4  number of transactions, n
 *   12  4  zero
 *   then n times, by first offset:
 *    0  8  producer id
 *    8  8  serial
 *   16  8  first offset
 *   24  8  offset behind its last batch
 *   32  4  sequence of its next batch
 *   36  2  epoch
 *   38  2  zero
 *
 * No clock, no I/O. Only open_table_reserve and open_table_decode allocate. */
#ifndef LOG_TRANSACTIONS_OPEN_H
#define LOG_TRANSACTIONS_OPEN_H

#include "log/transactions/marker.h"

/* A leader opens no more in one partition. */
#define OPEN_TRANSACTIONS_MAX 2048

struct open_transaction {
    int64_t producer_id;
    uint64_t serial;
    int64_t first, end; /* offsets */
    int32_t next_sequence;
    int16_t epoch;
};

/* All zero: empty. */
struct open_table {
    struct open_transaction *all; /* by first offset */
    uint32_t n, cap;
    int64_t markers_end;        /* offset behind the last marker */
    struct stable_holds *holds; /* of the markers that may not be committed */
    /* The entries with these offsets were not folded. Both 0: the table is complete. */
    int64_t unread_from, unread_end;
    bool may_hide; /* those entries may have transactions, because the log has had one */
};

void open_table_close(struct open_table *t);
/* It has seen a transaction, or may have missed one. Otherwise it needs no encoding. */
bool open_table_is_used(const struct open_table *t);
bool open_table_is_complete(const struct open_table *t);
/* NULL: none. Valid until the table changes. */
const struct open_transaction *open_table_find(const struct open_table *t, int64_t producer_id);

/* --- The leader's rules, for a complete table and an entry that would get the offset `base` --- */

/* The trailer of a transactional batch. `serial`: from the coordinator, or 0. Errors: see
 * group_propose_with. */
int open_table_admit(const struct open_table *t, const struct batch_producer *b, uint64_t serial,
                     struct log_offset base, struct entry_transaction *ret_trailer);
/* The trailer of a marker. False: its transaction is not open. */
bool open_table_end(const struct open_table *t, const struct marker *marker, struct log_offset base,
                    struct entry_transaction *ret_trailer);

/* --- Folding --- */

/* Reserves memory for n more entries of transactions. WEIR_ENOMEM. */
int open_table_reserve(struct open_table *t, uint32_t n);
/* Folds an entry of version 3; needs reserved memory. */
void open_table_fold(struct open_table *t, const void *entry,
                     const struct entry_transaction *trailer);
/* Folds a statement that all transactions below `offset` have ended. */
void open_table_settle(struct open_table *t, struct log_offset offset);
/* The entries with these offsets can't be read. */
void open_table_skip(struct open_table *t, struct log_offset from, struct log_offset end);

/* The first offset of the oldest transaction without a marker below the high watermark; at most
 * the high watermark. It may be lower while many markers, or those of a decoded table, are not
 * committed. */
struct log_offset open_table_stable(const struct open_table *t, struct log_offset high_watermark);
/* Forgets the markers below the high watermark. */
void open_table_commit(struct open_table *t, struct log_offset high_watermark);

/* Of a complete table. */
void open_table_encode(const struct open_table *t, struct bytes *out);
/* WEIR_ECORRUPT, WEIR_ENOMEM: `t` is unchanged. */
int open_table_decode(struct open_table *t, const void *data, size_t n, struct error *err);

#endif
