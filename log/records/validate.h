/* Checks a batch from a client before it is proposed. Any thread; no state. */
#ifndef LOG_RECORDS_VALIDATE_H
#define LOG_RECORDS_VALIDATE_H

#include "log/batch.h"

struct batch_summary {
    struct batch_info info; /* its header, as sent */
    uint32_t plain_size;    /* bytes after decompression: the measure of the work done */
    /* Of the records that have a time; both are BATCH_NO_TIME if none has. The header's
     * maxTimestamp is not trusted: some clients leave it out. */
    int64_t min_timestamp_ms, max_timestamp_ms;
    bool has_keyless;      /* a record with a null key */
    bool has_many_headers; /* a record with more than BATCH_HEADERS_MAX */
};

/* Checks that the n bytes are one complete batch, and reads every record. A compressed batch may
 * have plain_max bytes after decompression, and never more than BATCH_PLAIN_MAX. That much memory
 * is taken during the call. Errors:
 *
 *   WEIR_ECORRUPT  truncated, a wrong checksum, an unknown codec, or malformed records
 *   WEIR_ETOOBIG   too large after decompression
 *   WEIR_EVERSION  a message set of Kafka's formats 0 and 1
 *   WEIR_EINVAL    not for a client to send: bytes behind the batch, missing records, a producer
 *                  without epoch or sequence, a control batch, a transaction without a producer
 *   WEIR_ENOMEM */
int batch_validate(const void *data, size_t n, size_t plain_max, struct batch_summary *ret_summary,
                   struct error *err);

/* False: nodes and clients from before Kafka's protocol can't read these records. */
bool batch_is_basic(const struct batch_summary *summary);
/* Appends a single entry (log/records/entry.h) to `out` as the batch that they expect:
 * uncompressed, with the append time, and without the headers of records that have more than
 * BATCH_HEADERS_MAX. Returns its size after decompression, with all headers, or an error. Errors of
 * `out` also stick there. */
int batch_make_basic(const void *entry, size_t n, struct bytes *out, struct error *err);

#endif
