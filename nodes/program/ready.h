/* GET /readyz: whether to send new viewers, encoders and writes to this node. 200 "ready", or 503
 * with a line for each reason:
 *
 *   no majority of the log's nodes is reachable, so nothing can be stored
 *   it is no working member of the cluster (nodes/services/health/condition.h)
 *   it is a drained front node, which can be removed at any moment
 *   it is stopping, or has just started and is not yet a member of the open journals
 *   a replica of its log has failed
 *   its views are more than ten seconds behind the log, so its answers are stale
 *   its fold of `accounts` or `private` has stopped, and that of another node has not
 *
 * A node that is not ready still serves what it can. /healthz says whether to restart its process,
 * which helps against none of these.
 *
 * GET /readyz/viewers is the same, except when no other node can do better: most nodes are down, or
 * this is the only one. It is then ready while it serves recordings. Silent nodes don't count as
 * down, because they may be a working majority. */
#ifndef NODES_PROGRAM_READY_H
#define NODES_PROGRAM_READY_H

#include "nodes/runtime/role.h"

#define READY_SILENT_NS 3000000000u

struct ready_state {
    bool has_views, views_current;
    uint64_t silent_ns;    /* weir_client_silent_ns */
    const char *hindrance; /* condition_hindrance */
    int64_t replicas_failed;
    bool has_stopped_alone;
    bool is_stopping, is_rejoining;
    bool disk_full, disk_slow, is_drained;
    /* Only for viewers. */
    const char *defect;      /* condition_defect */
    uint64_t no_majority_ns; /* weir_client_no_majority_ns */
    bool views_ready, is_only_node;
    bool serves_unconfirmed; /* nodes/services/viewers/unconfirmed.h */
};
/* Writes the lines; "" when it is ready. Pure. */
void ready_reasons(const struct ready_state *state, char *ret_text, size_t size);
void ready_viewer_reasons(const struct ready_state *state, char *ret_text, size_t size);

/* Call it once a second. It sets node->has_rejoined. */
void ready_follow_journals(struct node *node, unsigned *waited_s);
bool ready_now(const struct node *node);
bool ready_for_viewers(const struct node *node);
/* For a node that is not ready for viewers. A proxy without health checks sends `Weir-If-Ready`,
 * and gets 502. True: the request was answered so. */
bool ready_turn_away(const struct node *node, struct http_exchange *ex);
int ready_route(struct node *node, struct error *err);

#endif
