/* Compresses batches as Kafka's clients do. */
#ifndef TESTS_UNIT_LOG_COMPRESS_H
#define TESTS_UNIT_LOG_COMPRESS_H

#include "log/batch.h"

enum encoder {
    ENCODER_NONE,
    ENCODER_GZIP,
    ENCODER_SNAPPY,
    ENCODER_XERIAL,
    ENCODER_LZ4,
    ENCODER_ZSTD,
    ENCODER_ZSTD_STREAM, /* its frame does not state its size */
    ENCODERS,
};

enum batch_codec encoder_codec(enum encoder encoder);
/* Appends the encoded bytes to `out`. */
void compress_bytes(enum encoder encoder, const uint8_t *data, size_t n, struct bytes *out);
/* Replaces the single uncompressed batch in `batch`. */
void compress_batch(enum encoder encoder, struct bytes *batch);

#endif
