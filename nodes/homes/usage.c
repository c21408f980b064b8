#include "nodes/homes/usage.h"

#include <assert.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "config/homes.h"
#include "nodes/homes/priv.h"
#include "nodes/homes/wire.h"

METRIC_STATIC(gauge, load_gauge, "weir_homes_load_permille",
              "Processor time of the front loop in about the last minute, in thousandths.");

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
        h->media_mib[partition] = mib_of(bytes);
    }
}

/* An upper limit, until the next scans. */
void homes_inherit_usage(struct homes *h, uint32_t n_before)
{
    for (uint32_t i = n_before; n_before > 0 && i < h->table->n_partitions; i++) {
        h->media_mib[i] = h->media_mib[i % n_before];
    }
}

void homes_count_work(struct homes *h, uint32_t partition, uint64_t n)
{
    if (h != NULL && partition < h->table->n_partitions) {
        h->meter.work[partition] += n;
    }
}

void homes_report_cpu(struct homes *h, uint64_t cpu_ns)
{
    if (h == NULL) {
        return;
    }
    meter_sample(&h->meter, env_now_ns(h->env), cpu_ns, h->table->n_partitions);
    metric_set(load_gauge, meter_permille(&h->meter));
    h->usage.has_cpu = h->config->node_home != CONFIG_HOME_IGNORE_LOAD;
    h->usage.cpu_permille = meter_permille(&h->meter);
}

void homes_put_usage(const struct homes *h, struct bytes *out)
{
    if (!h->usage.is_known) {
        return;
    }
    home_usage_put(&h->usage, out);
    for (uint32_t i = 0; i < h->table->n_partitions; i++) {
        if (home_partition_place(&h->table->partitions[i], h->self.front.node.id) != NULL) {
            const struct home_partition_usage usage = {.media_mib = h->media_mib[i],
                                                       .cpu_permille =
                                                           meter_partition_permille(&h->meter, i)};
            home_partition_usage_put(i, &usage, out);
        }
    }
}
