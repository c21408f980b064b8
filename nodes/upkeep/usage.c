#include "nodes/upkeep/usage.h"

#include <sys/param.h>

#include "nodes/common/condition.h"
#include "nodes/common/disk_space.h"
#include "nodes/homes/usage.h"

/* The store refuses a part that would pass the limit, so a full disk stays just above it. */
#define PART_BYTES (UINT64_C(16) << 20)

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

void usage_measure(struct usage *u, const struct node *node)
{
    measure_space(u, node);
}
