#include "nodes/services/health/disk_forecast.h"

#include "nodes/runtime/disk_space.h"
#include "nodes/services/health/condition.h"

static struct disk_forecast by_rate = {DISK_LEVEL_ENOUGH, -1};

void disk_forecast_set(int64_t full_in_s, bool is_settled)
{
    const bool is_soon = is_settled && full_in_s >= 0 && full_in_s < DISK_FORECAST_WARNING_S;
    by_rate = (struct disk_forecast){is_soon ? DISK_LEVEL_LOW : DISK_LEVEL_ENOUGH, full_in_s};
}

struct disk_forecast disk_forecast_get(const struct config *config)
{
    const uint64_t limit_bytes = config_media_free_bytes(config);
    struct disk_space disk;
    if (!disk_space_get(&disk)) {
        return by_rate;
    }
    if (disk.free_bytes < limit_bytes || metric_value(condition_gauge(CONDITION_VIDEO_FULL)) != 0) {
        return (struct disk_forecast){DISK_LEVEL_FULL, -1};
    }
    if (disk.free_bytes < 2 * limit_bytes) {
        return (struct disk_forecast){DISK_LEVEL_LOW, by_rate.full_in_s};
    }
    return by_rate;
}

const char *disk_level_name(enum disk_level level)
{
    static const char *const names[DISK_LEVELS] = {"enough", "low", "full"};
    return names[level];
}
