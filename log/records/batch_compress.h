/* Rewrites a batch (log/batch.h) with another codec, in the forms that Kafka's brokers write.
 * Versions of a compressor differ in their output, so only the decompressed results are comparable.
 * The largest batch can take a second. Any thread; no state. */
#ifndef LOG_RECORDS_BATCH_COMPRESS_H
#define LOG_RECORDS_BATCH_COMPRESS_H

#include "log/batch.h"

struct batch_compression {
    enum batch_codec codec;
    /* As Kafka's compression.gzip.level, .lz4.level or .zstd.level. 0: the codec's default.
     * A batch above 128 KiB may get a lower one, which bounds time and memory. */
    int level;
};

/* Appends the batch at `data`, which has any codec and is not in `out`. Only the codec, the length
 * and the CRC of its header change. The old CRC is not checked. A batch without records gets no
 * codec. Errors: as of batch_expand; WEIR_ETOOBIG also for the limit of `out`, and for compressing
 * more than BATCH_PLAIN_MAX. They leave the length of `out` unchanged, but may stick in it. */
int batch_compress(const void *data, size_t n, struct batch_compression how, struct bytes *out,
                   struct error *err);

#endif
