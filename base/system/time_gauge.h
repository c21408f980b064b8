/* A gauge (base/metrics.h) that is set in milliseconds, and rendered in seconds. */
#ifndef BASE_SYSTEM_TIME_GAUGE_H
#define BASE_SYSTEM_TIME_GAUGE_H

#include "base/metrics.h"

/* Its value is never negative. */
struct metric *metric_time_gauge(const char *name, const char *labels, const char *help);

#endif
