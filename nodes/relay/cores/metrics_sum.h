/* Adds up the metrics of several processes, from the text of metrics_render. Pure.
 *
 * Gauges whose sum means nothing, such as a version or a duration, give their highest value. */
#ifndef NODES_RELAY_CORES_METRICS_SUM_H
#define NODES_RELAY_CORES_METRICS_SUM_H

#include <jansson.h>

#include "base/bytes.h"

enum metrics_sum_kinds { METRICS_ALL, METRICS_WITHOUT_GAUGES };

/* `sum` begins as an empty object. Takes it, and returns it. NULL: out of memory. */
json_t *metrics_sum_add(json_t *sum, const uint8_t *text, size_t len, enum metrics_sum_kinds kinds);
void metrics_sum_render(json_t *sum, struct bytes *out);

#endif
