/* A node's side of nodes/upstream/audience.h: it counts the viewers that relays report, and answers
 * each report. Loop thread. */
#ifndef NODES_COMMON_VIEWERS_REPORTS_H
#define NODES_COMMON_VIEWERS_REPORTS_H

#include "nodes/common/role.h"

struct viewer_reports;
/* The node has `relays` and `viewers`. NULL: out of memory. */
struct viewer_reports *viewer_reports_new(const struct node *node);
void viewer_reports_free(struct viewer_reports *reports); /* may be NULL */

#endif
