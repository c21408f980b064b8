/* Kafka RecordBatch v2 (https://kafka.apache.org/documentation/#recordbatch), big endian, 61-byte
 * header:
 *
 *   at size field
 *    0  8  baseOffset          stamped by the partition's leader
 *    8  4  batchLength         bytes after this field
 *   12  4  partitionLeaderEpoch  low 32 bits of the Raft term
 *   16  1  magic               2
 *   17  4  crc                 CRC-32C of attributes to the end
 *   21  2  attributes          bits 0-2 codec (0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd),
 *                              3 log-append time, 4 transactional, 5 control
 *   23  4  lastOffsetDelta
 *   27  8  baseTimestamp       ms
 *   35  8  maxTimestamp        ms
 *   43  8  producerId          -1: none
 *   51  2  producerEpoch       -1: none
 *   53  4  baseSequence        -1: none
 *   57  4  recordCount
 *
 * Compaction removes records but keeps lastOffsetDelta, so recordCount can be smaller than
 * lastOffsetDelta + 1. A batch without records is only a header.
 *
 * A record: length, attributes i8, timestampDelta, offsetDelta, key, value, number of headers, and
 * a key and a value for each. Lengths and deltas are zigzag varints; length -1 is null. A codec
 * compresses all records together (log/records/compression.h).
 *
 * The leader stamps baseOffset and leader epoch, which the CRC does not cover. In a topic with
 * append times it also stamps both timestamps and renews the CRC; for other topics see
 * log/records/entry.h. So all replicas hold the same bytes. Any thread; no state. */
#ifndef LOG_BATCH_H
#define LOG_BATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "log/types.h"

#define BATCH_HEADER_SIZE 61
/* Upper bound for the varints and attributes of one record, bytes. */
#define RECORD_OVERHEAD_MAX 36
#define BATCH_RECORDS_MAX   1000000
/* Most headers of a record that clients from before Kafka's protocol read. Not a limit. */
#define BATCH_HEADERS_MAX 64
/* Largest size of a compressed batch after decompression, bytes. */
#define BATCH_PLAIN_MAX (16U << 20)
/* The timestamp of a record that has none. */
#define BATCH_NO_TIME (-1)

#define BATCH_ATTRIBUTE_CODEC         0x7U
#define BATCH_ATTRIBUTE_APPEND_TIME   0x8U
#define BATCH_ATTRIBUTE_TRANSACTIONAL 0x10U
#define BATCH_ATTRIBUTE_CONTROL       0x20U /* a marker (log/transactions/marker.h) */

enum batch_codec {
    BATCH_CODEC_NONE,
    BATCH_CODEC_GZIP,
    BATCH_CODEC_SNAPPY,
    BATCH_CODEC_LZ4,
    BATCH_CODEC_ZSTD,
};

struct batch_info {
    struct log_offset base_offset;
    uint32_t size; /* whole batch, bytes, header included */
    uint32_t record_count;
    uint16_t attributes;
    int32_t last_offset_delta;
    int64_t base_timestamp_ms, max_timestamp_ms;
    int64_t producer_id;
    int16_t producer_epoch;
    int32_t base_sequence;
};

/* Offsets that the batch occupies: its record count before compaction (log/compact.c). */
static inline uint32_t batch_offsets(const struct batch_info *info)
{
    return (uint32_t)info->last_offset_delta + 1;
}

static inline enum batch_codec batch_codec_of(const struct batch_info *info)
{
    return (enum batch_codec)(info->attributes & BATCH_ATTRIBUTE_CODEC);
}

struct batch_record {
    struct log_offset offset;
    int64_t timestamp_ms;
    const uint8_t *key; /* NULL: null key; borrowed */
    int32_t key_len;    /* -1: null */
    const uint8_t *value;
    int32_t value_len;
};

/* A header of a record. Several may have the same key. */
struct batch_header {
    const uint8_t *key; /* UTF-8 by convention, not terminated; never NULL; borrowed */
    int32_t key_len;
    const uint8_t *value; /* NULL: null */
    int32_t value_len;    /* -1: null */
};

/* The headers of one record that were not read yet. */
struct batch_headers {
    const uint8_t *data; /* encoded; borrowed like the record */
    uint32_t len, count;
};
/* Takes the next header. False: there is none. */
bool batch_headers_next(struct batch_headers *headers, struct batch_header *ret_header);

/* Parses the header at `data`. Checks magic, lengths and counts, but not the CRC. Errors:
 * WEIR_ECORRUPT, or WEIR_ETOOBIG when the batch is longer than n. */
int batch_parse(const void *data, size_t n, struct batch_info *ret_info, struct error *err);
/* Does batch_parse and checks the CRC. For codec none, also checks every record's bounds, deltas
 * and count. */
int batch_check(const void *data, size_t n, struct batch_info *ret_info, struct error *err);
/* Writes base offset, leader epoch and append time in place and renews the CRC. All records get
 * append_ms as their time. */
void batch_stamp(void *data, struct log_offset base, struct log_term term, int64_t append_ms);

/* Producer id, epoch and sequence of a batch (log/producers.h). Negative: not numbered. */
struct batch_producer {
    int64_t id;
    int16_t epoch;
    int32_t sequence; /* of its first record */
    uint32_t records; /* count before compaction */
};
/* Reads them from a batch that passed batch_parse. */
struct batch_producer batch_producer_of(const void *data);
/* maxTimestamp: the append time of a batch that batch_stamp has stamped. */
int64_t batch_append_ms(const void *data);
struct log_offset batch_base_offset(const void *data);
uint16_t batch_attributes(const void *data);
/* Writes them into the batch and renews the CRC. */
void batch_set_producer(void *data, const struct batch_producer *producer);

/* Iterates records of an uncompressed batch that passed batch_parse. */
struct batch_iter {
    struct cursor c;
    struct batch_info info;
    uint32_t i;
    int64_t next_delta; /* smallest offset delta allowed for the next record */
};
int batch_iter_init(struct batch_iter *it, const void *data, size_t n, struct error *err);
/* 1: *ret_record filled; 0: end; negative: WEIR_ECORRUPT. */
int batch_iter_next(struct batch_iter *it, struct batch_record *ret_record, struct error *err);
int batch_iter_next_with_headers(struct batch_iter *it, struct batch_record *ret_record,
                                 struct batch_headers *ret_headers, struct error *err);

/* Gives the batch uncompressed: `data` itself, or a copy that replaces the contents of `scratch`.
 * With a limit of BATCH_PLAIN_MAX, `scratch` holds any batch from a log. Errors: as of batch_parse,
 * WEIR_ETOOBIG (the limit), WEIR_ENOMEM. */
int batch_expand(const void *data, size_t n, struct bytes *scratch, const uint8_t **ret_plain,
                 size_t *ret_len, struct error *err);
/* batch_iter_init for any codec. The records may point into `scratch`. */
int batch_iter_expand(struct batch_iter *it, const void *data, size_t n, struct bytes *scratch,
                      struct error *err);

/* Appends an uncompressed batch to `out` without the records that `keep` rejects. In the header
 * only length, record count and CRC change. *ret_removed: number of removed records. Errors also
 * stick in `out`. */
typedef bool (*batch_keep_cb)(void *data, const struct batch_record *record);
int batch_thin(const void *batch, size_t n, batch_keep_cb keep, void *data, struct bytes *out,
               uint32_t *ret_removed, struct error *err);

/* Builds a batch at the end of `out` (its memory is reused): begin, add, finish. One at a time per
 * builder. */
struct batch_builder {
    struct bytes *out;
    size_t start;
    uint32_t count, skipped; /* offsets, and those of them without a record */
    int64_t base_timestamp_ms, max_timestamp_ms;
    struct batch_producer producer; /* may be set until batch_finish */
};
void batch_begin(struct batch_builder *b, struct bytes *out, int64_t now_ms);
/* A NULL key or value is null. Errors stick in `out`. */
void batch_add(struct batch_builder *b, int64_t timestamp_ms, const void *key, size_t key_len,
               const void *value, size_t value_len);
/* The same with n headers. The record's offset is ignored. */
void batch_add_with_headers(struct batch_builder *b, const struct batch_record *record,
                            const struct batch_header *headers, size_t n);
/* Fills in the header and CRC. Returns the batch's size in bytes, or the negative error that stuck;
 * an empty batch is WEIR_EINVAL. */
int batch_finish(struct batch_builder *b);
/* Leaves offsets before the next record unused. A batch has at most BATCH_RECORDS_MAX offsets. */
void batch_skip(struct batch_builder *b, uint32_t offsets);
/* A batch without records that occupies 1 to BATCH_RECORDS_MAX offsets. Needs batch_stamp. */
void batch_empty(uint8_t out[BATCH_HEADER_SIZE], uint32_t offsets);

#endif
