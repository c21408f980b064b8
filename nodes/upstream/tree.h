/* The tree of a channel in a region. The first relay of the order (order.h) is the root, the next
 * `children` are its children, and so on. Failed and unreachable relays are left out first.
 * A trusted relay also leaves out those that are not trusted.
 *
 * A parent is always earlier in the order than its child. Relays with different lists, failures or
 * settings therefore never form a cycle. Pure; any thread. */
#ifndef NODES_UPSTREAM_TREE_H
#define NODES_UPSTREAM_TREE_H

#include <stdbool.h>

#include "nodes/upstream/relay_list.h"

/* With this many failed relays before it, a relay uses the nodes: the fault is likely to be in its
 * own network, and each further attempt would stall its viewers. */
#define TREE_FAILED_MAX 4

struct tree_view {
    const struct relay_list *list;
    const char *self;  /* name */
    unsigned children; /* at least 1 */
    bool (*has_failed)(void *data, const struct relay_entry *relay);
    void *data;
};

/* The relay from which `self` fetches the channel. NULL: a node, also when `self` is not listed. */
const struct relay_entry *tree_parent(const struct tree_view *view, const char *channel);

#endif
