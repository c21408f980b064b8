/* Puts and reads of a channel's objects. In a divided cluster they belong on the channel's homes
 * (docs/internals/homes.md); until then on any member. Loop thread. */
#ifndef STORE_HOMES_H
#define STORE_HOMES_H

#include "config/config.h"
#include "store/store.h"

/* Some nodes, possibly with this one. */
struct store_group {
    unsigned n;
    const struct config_node *at[CONFIG_NODES_MAX];
};

/* What the store needs to know about the homes. Nodes stay valid as long as the store's cluster. */
struct store_homes {
    void *data;
    bool (*is_divided)(void *data);
    /* Those that get new objects; `with_leaving`: also those that only keep theirs. */
    void (*of_channel)(void *data, const char *channel, bool with_leaving, struct store_group *ret);
    /* Any front node. NULL: unknown, or removed. */
    const struct config_node *(*named)(void *data, const char *name);
    bool (*is_down)(void *data, uint32_t node_id);
};
/* `homes` is copied. */
void store_cluster_follow_homes(struct store_cluster *cluster, const struct store_homes *homes);

/* As store_replicate. This node stores the bytes only if it is a home. */
int store_replicate_of(struct store_cluster *cluster, const char *channel, const char *object,
                       uint64_t position, struct http_body *bytes, store_replicate_cb cb,
                       void *data, struct error *err);
/* As store_fetch. In a divided cluster it asks only the channel's homes, this node, and the named
 * ones. `channel` may be NULL. A quiet fetch there reads other nodes' disks, not their memory, and
 * ends with WEIR_EUNAVAILABLE if a node that is up has not answered. */
int store_fetch_of(struct store_cluster *cluster, const char *channel,
                   const struct store_range *range, store_get_cb cb, void *data, struct error *err);

#endif
