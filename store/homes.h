/* Puts and reads of a channel's objects, which belong on its homes (docs/internals/homes.md). Loop
 * thread. */
#ifndef STORE_HOMES_H
#define STORE_HOMES_H

#include <string.h>

#include "config/config.h"
#include "store/store.h"

/* Some nodes, possibly with this one. */
struct store_group {
    unsigned n;
    const struct config_node *at[CONFIG_NODES_MAX];
    const char *zone[CONFIG_NODES_MAX];
};

/* A node whose zone is not known, NULL or "", counts as a zone of its own. */
static inline bool store_is_same_zone(const char *a, const char *b)
{
    return a != NULL && b != NULL && a[0] != '\0' && strcmp(a, b) == 0;
}

/* What the store needs to know about the homes. Nodes stay valid as long as the store's cluster. */
struct store_homes {
    void *data;
    /* Those that get new objects; `with_leaving`: also those that only keep theirs. */
    void (*of_channel)(void *data, const char *channel, bool with_leaving, struct store_group *ret);
    /* Any front node. NULL: unknown, or removed. */
    const struct config_node *(*named)(void *data, const char *name);
    bool (*is_down)(void *data, uint32_t node_id);
};
/* Before the first put or read. `homes` is copied. */
void store_cluster_follow_homes(struct store_cluster *cluster, const struct store_homes *homes);

#endif
