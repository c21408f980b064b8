/* The state of this node, for the administration page of any node. Most of it
 * is in metrics, as the log runs on threads of its own. Loop thread. */
#ifndef NODES_API_CLUSTER_STATE_H
#define NODES_API_CLUSTER_STATE_H

#include <jansson.h>

#include "nodes/runtime/role.h"

void nodes_state_serve(struct node *node);

/* What is wrong with a node; the most serious cause counts. */
struct nodes_signs {
    uint64_t silent_ns; /* weir_client_silent_ns */
    int64_t replicas_failed, log_full;
    const char *hindrance; /* condition_hindrance */
    bool views_current, settings_differ, video_failing, video_full;
    uint64_t free_bytes, limit_bytes; /* of the disk; video is refused below the limit */
    int64_t full_in_s;                /* 0: not soon, or unknown */
    const char *first_problem;        /* of condition_problems; NULL: none */
};
/* False: nothing. Pure. */
bool nodes_problem(const struct nodes_signs *s, char *ret_text, size_t size);

#endif
