/* Samples of one track that are in no part yet. Times have no gaps: a sample lasts until the next
 * one. Pure. */
#ifndef MEDIA_PACKAGE_PENDING_H
#define MEDIA_PACKAGE_PENDING_H

#include "media/package/cmaf.h"
#include "media/pool/pool.h"

#define PENDING_SAMPLES_MAX 16384
#define PENDING_BYTES_MAX   (32u << 20)

struct pending {
    struct cmaf_sample *samples;
    uint32_t n, cap;
    int64_t dts;  /* of the first */
    int64_t last; /* of the last */
    struct bytes data;
    struct pool_view pool; /* samples that lie in it are not copied; set it before the first */
    const uint8_t **lent;  /* as in a run */
    size_t lent_len;
};

void pending_init(struct pending *q);
void pending_close(struct pending *q);
/* Adds a sample that starts at dts, and extends the last one up to it. WEIR_ETOOBIG, WEIR_ENOMEM;
 * WEIR_EPROTO when dts is not after the last one's. */
int pending_add(struct pending *q, int64_t dts, struct cmaf_sample sample, const uint8_t *data,
                struct error *err);
/* Extends the last sample to `end`, if that is after its start. */
void pending_extend(struct pending *q, int64_t end);
/* The first n samples; borrowed until the next call. */
struct cmaf_run pending_run(const struct pending *q, uint32_t n);
void pending_drop(struct pending *q, const struct cmaf_run *run);
/* Number of samples that start before `end`. */
uint32_t pending_before(const struct pending *q, int64_t end);

#endif
