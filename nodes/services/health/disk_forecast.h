/* For how long this node's disk can still record video. Front loop. */
#ifndef NODES_SERVICES_HEALTH_DISK_FORECAST_H
#define NODES_SERVICES_HEALTH_DISK_FORECAST_H

#include "config/config.h"

#define DISK_FORECAST_WARNING_S (INT64_C(6) * 3600)

/* From the best to the worst. LOW: it is full within DISK_FORECAST_WARNING_S, or less than twice
 * media.free_mib_min is free. */
enum disk_level { DISK_LEVEL_ENOUGH, DISK_LEVEL_LOW, DISK_LEVEL_FULL, DISK_LEVELS };

struct disk_forecast {
    enum disk_level level;
    int64_t full_in_s; /* at the current rate; -1: it does not fill, or that is unknown */
};

/* A rate that is not settled causes no warning. */
void disk_forecast_set(int64_t full_in_s, bool is_settled);
struct disk_forecast disk_forecast_get(const struct config *config);
const char *disk_level_name(enum disk_level level);

#endif
