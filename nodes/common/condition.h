/* What is wrong with this node, for /readyz and for the administration page. The parts of a node
 * publish it as gauges, since the log runs on threads of its own. Front loop. */
#ifndef NODES_COMMON_CONDITION_H
#define NODES_COMMON_CONDITION_H

#include "base/metrics.h"
#include "nodes/common/role.h"

enum condition_gauge {
    CONDITION_DATA_MISSING,
    CONDITION_LINE_DIFFERS,
    CONDITION_SETTINGS_DIFFER,
    CONDITION_VIDEO_FAILING,
    CONDITION_VIDEO_FULL,
    CONDITION_GAUGES
};
struct metric *condition_gauge(enum condition_gauge which);
/* A gauge of the log role, over all shards; 0 without that role. */
int64_t condition_of_log(const struct config *config, const char *name);

/* Why this node is no working member of its cluster, with the remedy; NULL: it is one. */
const char *condition_hindrance(const struct node *node);
/* Its configuration and another node's differ in an option that affects the whole site. */
bool condition_settings_differ(const struct node *node);

#endif
