#include "nodes/homes/usage.h"

#include <assert.h>
#include <sys/param.h>

#include "nodes/homes/priv.h"
#include "nodes/homes/wire.h"

static uint32_t mib_of(uint64_t bytes)
{
    return (uint32_t)MIN(bytes >> 20, UINT32_MAX);
}

void homes_report_space(struct homes *h, bool is_full, uint64_t spare_bytes)
{
    if (h == NULL) {
        return;
    }
    if (is_full != h->usage.is_full && homes_are_divided(h)) {
        homes_report_soon(h);
    }
    h->usage.is_known = true;
    h->usage.is_full = is_full;
    h->usage.spare_mib = mib_of(spare_bytes);
}

void homes_report_media(struct homes *h, uint32_t partition, uint64_t bytes)
{
    assert(partition < CONFIG_PARTITIONS_MAX);
    if (h != NULL) {
        h->partition_usage[partition].media_mib = mib_of(bytes);
    }
}

void homes_put_usage(const struct homes *h, struct bytes *out)
{
    if (!h->usage.is_known) {
        return;
    }
    home_usage_put(&h->usage, out);
    for (uint32_t i = 0; i < h->table->n_partitions; i++) {
        if (home_partition_place(&h->table->partitions[i], h->self.front.node.id) != NULL) {
            home_partition_usage_put(i, &h->partition_usage[i], out);
        }
    }
}
