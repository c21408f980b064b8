/* Tells the log's nodes and the homes of this node's streams that it has journals. When all nodes
 * stop together, they then stay until those are closed (nodes/program/handover.h). Many of them
 * could not know it from their views. Loop thread. */
#ifndef NODES_TRANSCODE_NOTICES_H
#define NODES_TRANSCODE_NOTICES_H

#include "nodes/runtime/role.h"

struct notices {
    const struct node *node;
    struct env_timer timer;
    bool has_sent; /* a notice that is not withdrawn */
    bool is_stopping;
    /* Channel partitions with a stream since the node last had no journal. */
    bool is_used[CONFIG_PARTITIONS_MAX];
};

/* WEIR_ENOMEM. */
int notices_init(struct notices *n, const struct node *node);
void notices_close(struct notices *n);
/* A stream of this channel has begun. */
void notices_add(struct notices *n, const char *channel);
/* From now on, they say that this node stops. Idempotent. */
void notices_announce_stop(struct notices *n);

#endif
