/* Decoders for the records of a compressed batch. They accept what Kafka's clients write, and
 * refuse what those clients can't read:
 *
 *   gzip    one or more members (RFC 1952)
 *   snappy  one raw block, or the framing of xerial's snappy-java
 *   lz4     one frame with independent blocks
 *   zstd    one or more frames, with windows of at most 128 MiB
 *
 * Besides the output, a decoder takes at most 9 MiB (lz4). Any thread; no state. */
#ifndef LOG_RECORDS_COMPRESSION_H
#define LOG_RECORDS_COMPRESSION_H

#include "log/batch.h"

/* "none", "gzip", "snappy", "lz4" or "zstd". */
const char *compression_name(enum batch_codec codec);

/* Appends the decoded bytes to `out`, whose limit is the limit of the decoder. Errors:
 * WEIR_ECORRUPT, WEIR_ETOOBIG, WEIR_ENOMEM. They leave a part of the output in `out`. */
int compression_decode(enum batch_codec codec, const void *data, size_t n, struct bytes *out);

#endif
