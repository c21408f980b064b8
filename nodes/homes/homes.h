/* Which front nodes are the homes of each channel partition (docs/internals/homes.md).
 *
 * The controller decides it, and this node has a copy. In a cluster that is not divided, there is
 * one partition, and every node serves it. A NULL `homes` stands for such a cluster in all queries.
 * Pointers to nodes stay valid until homes_free, but may then name another node: keep ids.
 * Front loop. */
#ifndef NODES_HOMES_HOMES_H
#define NODES_HOMES_HOMES_H

#include "base/env.h"
#include "base/list.h"
#include "config/config.h"

#define HOMES_EACH      3                /* of a partition */
#define HOMES_LIST_MAX  (2 * HOMES_EACH) /* during a move */
#define HOMES_NODES_MAX 4096
/* Used like a partition. Its homes list the live channels of all partitions. */
#define HOMES_DIRECTORY UINT32_MAX

struct homes;
struct weir_client;

/* Loads the stored copy, and reports to the controller from then on. Both arguments are borrowed.
 */
int homes_new(struct env *env, const struct config *config, struct weir_client *client,
              struct homes **ret_homes, struct error *err);
/* Before the client is freed. May be NULL. */
void homes_free(struct homes *h);

/* False: this node has joined, and has not heard from the controller yet. It serves nothing. */
bool homes_are_known(const struct homes *h);
bool homes_are_divided(const struct homes *h);
/* A multiple of the partition counts of `chat`, `lifecycle` and `ledger`. The homes of partition p
 * fold partition p % n of a topic with n partitions. */
uint32_t homes_partitions(const struct homes *h);
uint32_t homes_partition(const struct homes *h, const char *channel);

/* --- This node --- */

enum home_state {
    HOME_NONE,
    HOME_JOINING, /* folds it and copies its media, but forwards requests */
    HOME_SERVING,
    HOME_LEAVING, /* serves until its successor is ready; gets no new media */
};
enum home_state homes_state(const struct homes *h, uint32_t partition);
/* HOME_SERVING or HOME_LEAVING: this node answers, and runs the jobs. */
bool homes_serves(const struct homes *h, uint32_t partition);
bool homes_serves_channel(const struct homes *h, const char *channel);
/* This node's place among those that serve the partition, for work that one of them should do.
 * Each `turn` starts with another one. Only for a divided cluster. */
uint32_t homes_rank(const struct homes *h, uint32_t partition, uint64_t turn);

/* Changes whenever the partition gets other homes. 0: the cluster is not divided. */
uint64_t homes_epoch(const struct homes *h, uint32_t partition);
/* A move ends when all its homes have reported both for its epoch. */
enum home_duty { HOME_VIEWS, HOME_MEDIA, HOME_DUTIES };
void homes_report_ready(struct homes *h, uint32_t partition, enum home_duty duty, uint64_t epoch);
/* The number of partitions of which this node is no home, but still keeps media. A node is drained
 * only when it is 0. */
void homes_report_kept(struct homes *h, uint32_t n_partitions);

/* The newest level of fold rules that this program knows, and whether all partitions have the level
 * that a division needs. */
void homes_report_rules(struct homes *h, uint32_t newest, bool may_divide);

/* --- Other nodes --- */

struct home_list {
    const struct config_node *at[HOMES_LIST_MAX];
    unsigned n;
};
/* The other nodes that serve the partition, best first. All nodes give the same order for the same
 * `key`, except that those which are down or have failed come last. `key` may be NULL: then it is
 * this node's own order. Empty in a cluster that is not divided. */
void homes_route(const struct homes *h, uint32_t partition, const char *key, struct home_list *ret);
/* The node refused a connection, broke it or was silent. It comes last for a while. */
void homes_failed(struct homes *h, uint32_t node_id);
/* Where the partition's media belongs: the homes that serve or join, this node included. */
void homes_targets(const struct homes *h, uint32_t partition, struct home_list *ret);
/* Those and the leaving ones. */
void homes_holders(const struct homes *h, uint32_t partition, struct home_list *ret);

/* A front node, with or without the log, as the controller knows it. */
struct front_node {
    struct config_node node;
    char zone[CONFIG_NAME_MAX];
    uint32_t roles; /* CONFIG_ROLE_x */
    bool is_live;   /* it reports to the controller */
};
/* Only a divided cluster lists its front nodes. NULL: none at this index, or no such node. */
uint32_t homes_fronts(const struct homes *h);
const struct front_node *homes_front_at(const struct homes *h, uint32_t index);
const struct front_node *homes_front(const struct homes *h, uint32_t node_id);
const struct front_node *homes_front_named(const struct homes *h, const char *name);
/* The level of fold rules that all front nodes know; 0: not known, or not divided. */
uint32_t homes_rules_known(const struct homes *h);
/* The name of a front node that does not know this level, or NULL. */
const char *homes_front_below(const struct homes *h, uint32_t level);

/* `changed` runs after any change of the homes, of the front nodes, or of an order. It never runs
 * inside a call of this header. It may remove its own listener. */
struct homes_listener {
    struct list link;
    void *data;
    void (*changed)(void *data);
};
void homes_listen(struct homes *h, struct homes_listener *listener);
void homes_unlisten(struct homes_listener *listener);

#endif
