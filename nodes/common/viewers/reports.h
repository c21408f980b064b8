/* Counts the viewers that relays (nodes/upstream/audience.h) and other nodes (away.h) report, and
 * answers each report. Loop thread. */
#ifndef NODES_COMMON_VIEWERS_REPORTS_H
#define NODES_COMMON_VIEWERS_REPORTS_H

#include "nodes/common/role.h"

struct viewer_reports;
/* The node has `relays` and `viewers`. Adds a route. */
int viewer_reports_new(const struct node *node, struct viewer_reports **ret_reports,
                       struct error *err);
void viewer_reports_free(struct viewer_reports *reports); /* may be NULL */

#endif
