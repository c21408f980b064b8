/* The metric of consumer groups' lag: a series for each group and topic, at the group's
 * coordinator. Beyond LAG_SERIES_MAX, groups in use come first, then the highest lags.
 * Loop thread. */
#ifndef NODES_BROKER_LAG_LAG_H
#define NODES_BROKER_LAG_LAG_H

#include "base/metrics.h"

#define LAG_SERIES_MAX 1000 /* of a shard */

struct broker;

/* Begins zeroed. */
struct lag {
    uint64_t sweeps;
    struct lag_round *round; /* takes several sweeps if there are many groups; NULL: none runs */
    struct metric *series[LAG_SERIES_MAX];
    size_t n_series;
    struct metric *omitted;
};

/* At each sweep. */
void lag_tick(struct broker *b);
void lag_close(struct lag *lag);

#endif
