#include "nodes/maintenance/usage.h"

#include <sys/param.h>

#include "base/system/cpu_limit.h"
#include "nodes/homes/homes.h"
#include "nodes/homes/usage.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/services/health/condition.h"

/* The store refuses a part that would pass the limit, so a full disk stays just above it. */
#define PART_BYTES (UINT64_C(16) << 20)
#define SAMPLE_NS  UINT64_C(5000000000)

uint64_t usage_full_below(uint64_t limit_bytes, bool was_full)
{
    uint64_t margin = MIN(PART_BYTES, limit_bytes / 2);
    return limit_bytes + (was_full ? MAX(2 * margin, limit_bytes / 4) : margin);
}

static void measure_space(struct usage *u, const struct node *node)
{
    struct disk_space disk;
    if (!disk_space_get(&disk)) {
        return;
    }
    uint64_t full_below = usage_full_below(config_media_free_bytes(node->config), u->is_full);
    u->is_full = disk.free_bytes < full_below;
    metric_set(condition_gauge(CONDITION_VIDEO_FULL), u->is_full);
    homes_report_space(node->homes, u->is_full, u->is_full ? 0 : disk.free_bytes - full_below);
}

/* 0: this node does not serve the partition, or still catches up with it. */
static int64_t sum_offsets(const struct node *node, uint32_t partition)
{
    int64_t sum = 0;
    if (!homes_serves(node->homes, partition)) {
        return 0;
    }
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        uint32_t n = views_partitions(node->views, topic);
        if (!views_topic_is_divided(topic)) {
            continue;
        }
        if (n == 0 || !views_partition_caught_up(node->views, topic, partition % n)) {
            return 0;
        }
        sum += views_offset(node->views, topic, partition % n);
    }
    return sum;
}

static void measure_load(struct usage *u, const struct node *node)
{
    uint64_t now_ns = env_now_ns(node->env);
    if (now_ns < u->sampled_ns + SAMPLE_NS) {
        return;
    }
    u->sampled_ns = now_ns;
    for (uint32_t p = 0; p < homes_partitions(node->homes); p++) {
        int64_t sum = sum_offsets(node, p);
        if (u->offsets[p] > 0 && sum > u->offsets[p]) {
            homes_count_work(node->homes, p, (uint64_t)(sum - u->offsets[p]));
        }
        u->offsets[p] = sum;
    }
    homes_report_cpu(node->homes, cpu_thread_time_ns());
}

void usage_measure(struct usage *u, const struct node *node)
{
    measure_space(u, node);
    measure_load(u, node);
}
