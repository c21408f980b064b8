/* The nodes with which this one exchanges its viewers: all members, or in a divided cluster the
 * other homes of its partitions. Loop thread. */
#ifndef NODES_COMMON_VIEWERS_PEERS_H
#define NODES_COMMON_VIEWERS_PEERS_H

#include "base/map.h"
#include "nodes/common/role.h"

#define VIEWER_PEERS_PATH "/internal/viewers"

/* The owner sets the members up to `data`; the rest is zero. */
struct viewer_peers {
    const struct node *node;
    /* A peer has answered; `body` is NULL after a failure. */
    void (*answered)(void *data, const struct http_body *body);
    void *data;
    struct map by_id;
    unsigned n_open; /* requests */
};

void viewer_peers_ask(struct viewer_peers *peers);
/* True on the first node that runs and counts the channel: the others have the same figures. */
bool viewer_peers_is_first(const struct viewer_peers *peers, const char *channel);
/* True when the node that asks counts the channel too. */
bool viewer_peers_asks_for(const struct node *node, struct http_exchange *ex, const char *channel);
void viewer_peers_close(struct viewer_peers *peers);

#endif
