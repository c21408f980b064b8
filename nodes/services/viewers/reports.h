/* Counts the viewers that relays (nodes/upstream/audience.h) and other nodes (away.h) report, and
 * answers each report. Loop thread. */
#ifndef NODES_SERVICES_VIEWERS_REPORTS_H
#define NODES_SERVICES_VIEWERS_REPORTS_H

#include "nodes/runtime/calls/calls.h"
#include "nodes/services/viewers/viewers.h"

/* Returns the head of LINK_AUDIENCE; NULL: out of memory. The report is not trustworthy. `region`
 * is NULL for a process in front of this node. */
json_t *viewer_reports_answer_relay(struct viewers *viewers, const char *region,
                                    const json_t *report);
void viewer_reports_on_call(void *viewers, struct incoming *in, const void *message);

#endif
