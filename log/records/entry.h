/* The payload of a batch entry: a batch (log/batch.h), and the time when the leader appended it.
 * Retention, tombstones, producer expiry and backups use only that append time.
 *
 * Version 1 is a batch with the attribute "log-append time". Its timestamps are the append time.
 *
 * Version 2 is a batch with its producer's timestamps, and behind it 16 bytes, little endian:
 *
 *   at size field
 *    0  1  0xff; no batch starts with it, because base offsets are not negative
 *    1  1  version: 2
 *    2  2  zero
 *    4  4  crc32c of the batch's CRC (4 bytes, as stored) and bytes 8..15
 *    8  8  append time, ms
 *
 * Version 3 is a batch of a transaction, or its marker, with either kind of timestamps. The first
 * 16 of its 40 bytes are as above, but the checksum covers bytes 2, 3 and 8..39:
 *
 *    1  1  version: 3
 *    2  1  kind (enum entry_kind)
 *    3  1  1: the marker raises its producer's epoch; else 0
 *   16  8  serial of the transaction
 *   24  8  its first offset in this partition
 *   32  8  of a marker: no transaction that begins below this offset is open behind it; else 0
 *
 * Compaction settles such an entry: it clears the attributes "transactional" and "control", and
 * keeps the trailer. The records of a settled entry are committed, and need no marker.
 *
 * So entries of all versions can follow each other without framing, as in a backup. Any thread;
 * no state. */
#ifndef LOG_RECORDS_ENTRY_H
#define LOG_RECORDS_ENTRY_H

#include "log/batch.h"

#define ENTRY_TRAILER_SIZE     16
#define ENTRY_TRANSACTION_SIZE 40 /* the trailer of version 3 */
/* The newest timestamp of no records. */
#define ENTRY_NO_RECORDS INT64_MIN

struct entry_info {
    struct batch_info batch;
    uint32_t size; /* bytes, with the trailer */
    int64_t append_ms;
};

/* The offset behind the entry. */
static inline int64_t entry_end(const struct entry_info *info)
{
    return info->batch.base_offset.v + batch_offsets(&info->batch);
}

/* Parses the entry at `data`; more may follow it. Errors as of batch_parse. */
int entry_parse(const void *data, size_t n, struct entry_info *ret_info, struct error *err);
/* The same with batch_check. */
int entry_check(const void *data, size_t n, struct entry_info *ret_info, struct error *err);

/* Of a single entry of `len` bytes, at least BATCH_HEADER_SIZE. */
bool entry_has_client_times(const void *data, size_t len);
int64_t entry_append_ms(const void *data, size_t len);
bool entry_is_empty(const void *data); /* it has no records */
/* No record of the entry has a later timestamp. That of a marker is below all others. */
int64_t entry_record_ms(const void *data);

/* The batch has BATCH_ATTRIBUTE_APPEND_TIME, so it can't become an entry of version 2. */
bool entry_asks_append_time(const void *batch);

struct entry_stamp {
    struct log_offset base;
    struct log_term term;
    int64_t append_ms;
    int64_t max_timestamp_ms; /* of the records; replaces the header's */
};
/* Turns a batch into an entry of version 2. ENTRY_TRAILER_SIZE bytes behind it are written. */
void entry_stamp(void *data, const struct entry_stamp *stamp);

/* On disk: never renumber. */
enum entry_kind { ENTRY_RECORDS = 0, ENTRY_COMMIT = 1, ENTRY_ABORT = 2 };

struct entry_transaction {
    enum entry_kind kind;
    bool fences;
    uint64_t serial; /* from 1 */
    int64_t first;   /* at most the entry's offset */
    int64_t stable;  /* may be too low, which only makes reads slower */
};
/* Of a single entry that has passed entry_parse. False: it does not have version 3. */
bool entry_transaction_of(const void *data, size_t len, struct entry_transaction *ret_transaction);
/* Turns a stamped batch with a producer into an entry of version 3. ENTRY_TRANSACTION_SIZE bytes
 * behind the batch are written. */
void entry_set_transaction(void *data, int64_t append_ms,
                           const struct entry_transaction *transaction);
/* Settles a single entry or a batch, in place. Returns its new length. */
size_t entry_settle(void *data, size_t len, bool keeps_records);
/* Turns a settled entry of version 3 into version 1 or 2, in place. Returns its new length. */
size_t entry_drop_transaction(void *data, size_t len);

/* Does batch_thin for a single entry. The result has the entry's trailer.
 * `scratch`: see batch_expand. */
struct entry_filter {
    batch_keep_cb keep;
    void *data;
    struct bytes *scratch;
    bool keeps_codec; /* else the result is uncompressed */
};
int entry_thin(const void *entry, size_t len, const struct entry_filter *filter, struct bytes *out,
               uint32_t *ret_removed, struct error *err);

/* The entry is compressed, and has lost records. So its bytes depend on a replica's compressor. */
bool entry_is_recompressed(const struct entry_info *info);
/* Appends a single entry uncompressed. Errors as of batch_compress. */
int entry_expand(const void *entry, size_t len, struct bytes *out, struct error *err);

#endif
