/* The nodes that are asked to run a channel's worker. Loop thread.
 *
 * These are the channel's homes, which store its parts, and up to two other transcode nodes that
 * depend on the channel's name. */
#ifndef NODES_INGEST_TRACKING_CANDIDATES_H
#define NODES_INGEST_TRACKING_CANDIDATES_H

#include "nodes/runtime/role.h"

#define CANDIDATES_MAX (CONFIG_NODES_MAX + 2)

struct candidates {
    const struct config_node *at[CANDIDATES_MAX];
    unsigned n;
    unsigned n_homes; /* they come first */
};

/* Leaves out draining nodes. Each `round` takes other nodes beside the homes. */
void candidates_find(const struct node *node, const char *channel, uint32_t round,
                     struct candidates *ret);

/* A node that has failed, and is not chosen for a while. */
struct avoided {
    uint32_t node_id;
    uint64_t until_ns;
};
bool candidate_is_avoided(const struct avoided avoided[CANDIDATES_MAX],
                          const struct config_node *node, uint64_t now_ns);

#endif
