/* In even seeds, the compacted topic is used as by Kafka's clients, which are not simulated: it has
 * compressed batches, and the settings of a created topic. The linker puts these functions in front
 * of the broker's. */
#include <stdlib.h>
#include <string.h>

#include "consensus/group_impl.h"
#include "log/records/batch_compress.h"
#include "nodes/broker/broker_priv.h"
#include "sim.h"

#define TOPIC "keyed"

__typeof__(batch_compress) __real_batch_compress, __wrap_batch_compress;
__typeof__(group_propose_with) __real_group_propose_with, __wrap_group_propose_with;
__typeof__(trim_set_options) __real_trim_set_options, __wrap_trim_set_options;

static bool is_varied(const char *name)
{
    return sim.seed % 2 == 0 && strstr(name, TOPIC) != NULL;
}

/* Replicas get different bytes, as from different versions of a library. */
int __wrap_batch_compress(const void *data, size_t n, struct batch_compression how,
                          struct bytes *out, struct error *err)
{
    if (how.codec != BATCH_CODEC_NONE) {
        how.level = (int)sim_below(6);
    }
    return __real_batch_compress(data, n, how, out, err);
}

int __wrap_group_propose_with(struct group *g, struct group_propose *req, const void *batch,
                              size_t len, const struct propose_options *options,
                              group_propose_cb cb)
{
    if (!is_varied(g->dir)) {
        return __real_group_propose_with(g, req, batch, len, options, cb);
    }
    struct batch_compression how = {.codec = (enum batch_codec)sim_below(BATCH_CODEC_ZSTD + 1)};
    struct bytes out;
    bytes_init(&out, BATCH_PLAIN_MAX);
    if (__real_batch_compress(batch, len, how, &out, NULL) != 0) {
        abort();
    }
    int rv = __real_group_propose_with(g, req, out.data, out.len, options, cb);
    bytes_close(&out);
    return rv;
}

void __wrap_trim_set_options(const struct replica *r, struct group_options *options)
{
    __real_trim_set_options(r, options);
    if (is_varied(r->topic->name)) {
        options->partition.segment_span_ms = sim_between(1000, 4000);
        options->compact_dirty_ppm = (uint32_t)sim_between(1, 900000);
        options->compact_after_ms = sim_one_in(3) ? sim_between(1, 2000) : 0;
        options->compact_within_ms = sim_one_in(2) ? options->compact_after_ms + 500 : 0;
    }
}
