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
 * So entries of both versions can follow each other without framing, as in a backup. Any thread;
 * no state. */
#ifndef LOG_RECORDS_ENTRY_H
#define LOG_RECORDS_ENTRY_H

#include "log/batch.h"

#define ENTRY_TRAILER_SIZE 16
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
/* No record of the entry has a later timestamp. */
int64_t entry_record_ms(const void *data);

/* The batch has BATCH_ATTRIBUTE_APPEND_TIME, so it can only become an entry of version 1. */
bool entry_asks_append_time(const void *batch);

struct entry_stamp {
    struct log_offset base;
    struct log_term term;
    int64_t append_ms;
    int64_t max_timestamp_ms; /* of the records; replaces the header's */
};
/* Turns a batch into an entry of version 2. ENTRY_TRAILER_SIZE bytes behind it are written. */
void entry_stamp(void *data, const struct entry_stamp *stamp);

/* Does batch_thin for a single entry. The result has the entry's append time.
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
