#include "nodes/homes/meter.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define WORK_PER_S_MIN 0.001 /* less counts as none */

void meter_sample(struct meter *m, uint64_t now_ns, uint64_t cpu_ns, uint32_t n_partitions)
{
    assert(n_partitions <= CONFIG_PARTITIONS_MAX);
    if (m->sampled_ns != 0 && now_ns > m->sampled_ns && cpu_ns >= m->cpu_ns) {
        double passed_ns = (double)(now_ns - m->sampled_ns);
        double weight = passed_ns / (passed_ns + (double)METER_WINDOW_NS);
        m->cpu_share += weight * ((double)(cpu_ns - m->cpu_ns) / passed_ns - m->cpu_share);
        m->all_work_per_s = 0;
        for (uint32_t i = 0; i < n_partitions; i++) {
            double *rate = &m->work_per_s[i];
            *rate += weight * ((double)m->work[i] * 1e9 / passed_ns - *rate);
            *rate = *rate < WORK_PER_S_MIN ? 0 : *rate;
            m->all_work_per_s += *rate;
        }
    }
    memset(m->work, 0, n_partitions * sizeof(m->work[0]));
    m->sampled_ns = now_ns;
    m->cpu_ns = cpu_ns;
}

uint32_t meter_permille(const struct meter *m)
{
    return (uint32_t)(1000 * MIN(m->cpu_share, 1));
}

uint32_t meter_partition_permille(const struct meter *m, uint32_t partition)
{
    if (m->all_work_per_s <= 0) {
        return 0;
    }
    return (uint32_t)(meter_permille(m) * MIN(m->work_per_s[partition] / m->all_work_per_s, 1));
}
