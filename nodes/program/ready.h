/* GET /readyz: whether to send new viewers, encoders and writes to this node. 200 "ready", or 503
 * with a line for each reason:
 *
 *   no majority of the log's nodes is reachable, so nothing can be stored
 *   it is no working member of the cluster (nodes/common/condition.h)
 *   it is a drained front node, which can be removed at any moment
 *   a replica of its log has failed
 *   its views are more than ten seconds behind the log, so its answers are stale
 *
 * A node that is not ready still serves what it can. /healthz says whether to restart its process,
 * which helps against none of these. */
#ifndef NODES_PROGRAM_READY_H
#define NODES_PROGRAM_READY_H

#include "nodes/common/role.h"

#define READY_SILENT_NS 3000000000u

struct ready_state {
    bool has_views, views_current;
    uint64_t silent_ns;    /* weir_client_silent_ns */
    const char *hindrance; /* condition_hindrance */
    int64_t replicas_failed;
    bool disk_full, disk_slow, is_drained;
};
/* Writes the lines; "" when it is ready. Pure. */
void ready_reasons(const struct ready_state *state, char *ret_text, size_t size);

bool ready_now(const struct node *node);
int ready_route(struct node *node, struct error *err);

#endif
