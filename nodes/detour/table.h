/* The nodes that this node may connect to, and the path that it takes to each of them.
 *
 * The threads of a node share one table. Their sockets (sockets.h) add observations and follow the
 * paths. The monitor (monitor.h) takes the observations and sets the paths. Any thread. */
#ifndef NODES_DETOUR_TABLE_H
#define NODES_DETOUR_TABLE_H

#include "config/config.h"

struct detour_table;

struct detour_node {
    uint32_t id;
    char name[CONFIG_NAME_MAX];
    struct config_address internal; /* as of config_internal */
    struct config_address broker, peer;
};

/* A node's listeners have numbers: 0 is `internal`, then `broker` and `peer` follow for each shard.
 * The port is 0 for one that can't exist. */
struct config_address detour_listener_address(const struct detour_node *node, unsigned listener);
/* False: the node has no such listener. */
bool detour_listener_number(const struct detour_node *node, const struct config_address *address,
                            unsigned *ret_listener);

/* A zeroed path is the direct one. */
struct detour_path {
    uint32_t via;           /* the node that serves the tunnel; it may be the target itself */
    bool has_small_packets; /* up to that node */
    bool is_reversed;       /* the target has connected to that node (offer.h) */
};

static inline bool detour_path_equals(struct detour_path a, struct detour_path b)
{
    return a.via == b.via && a.has_small_packets == b.has_small_packets &&
           a.is_reversed == b.is_reversed;
}

/* `config` is borrowed, and must not change. NULL: no memory. */
struct detour_table *detour_table_new(const struct config *config);
/* May be NULL. */
void detour_table_free(struct detour_table *t);
const struct config *detour_table_config(const struct detour_table *t);

/* --- Nodes --- */

/* The log knows the members' current addresses, so its entries win. Only the front loop knows the
 * front nodes. */
enum detour_source { DETOUR_FROM_FRONT, DETOUR_FROM_LOG, DETOUR_SOURCES };
/* A source lists each of its nodes, this one included, and then ends the list. A node that no
 * source has in its latest list is removed. Without memory a node is left out. */
void detour_table_list(struct detour_table *t, enum detour_source source,
                       const struct config_node *node);
void detour_table_end_list(struct detour_table *t, enum detour_source source);

size_t detour_table_size(struct detour_table *t);
/* False: there is no such node. */
bool detour_table_get(struct detour_table *t, uint32_t id, struct detour_node *ret_node);
/* The id of the node that listens there for other nodes; 0: none. */
uint32_t detour_table_find(struct detour_table *t, const struct config_address *address);
/* Chooses up to `max` nodes other than this one and `target`, and returns their number. */
unsigned detour_table_choose(struct detour_table *t, uint32_t target, uint64_t random, unsigned max,
                             uint32_t *ret_ids);

/* The other node with the log to which node `id` offers a connection (offer.h); 0: none. All nodes
 * that know the same members choose the same one. */
uint32_t detour_table_rendezvous(struct detour_table *t, uint32_t id);

/* --- Paths --- */

struct detour_path detour_table_path(struct detour_table *t, uint32_t id);
void detour_table_set_path(struct detour_table *t, uint32_t id, struct detour_path path);

/* --- Observations --- */

/* An end counts as a stall at a port of the log. A peer closes a connection on which nothing
 * arrives, and this side can't see that otherwise. For HTTP, an end is normal. */
enum detour_sign { DETOUR_IDLE, DETOUR_RECEIVING, DETOUR_STALLED, DETOUR_ENDED };
/* Notes the state of a connection to node `id`. Ignored if `path` is no longer in use. */
void detour_table_observe(struct detour_table *t, uint32_t id, struct detour_path path,
                          const struct config_address *address, enum detour_sign sign);

struct detour_observations {
    uint32_t id;
    bool has_received, has_stalled;
    struct config_address log_address; /* a port of the log that has stalled; port 0: none */
};
/* Takes the observations of one node. False: none are left. */
bool detour_table_take(struct detour_table *t, struct detour_observations *ret_observations);

#endif
