/* Which front nodes are the homes of each channel partition (docs/internals/homes.md).
 *
 * The controller decides it, and this node has a copy. Until the controller has stored a table, it
 * is derived from the members (members.h): there is one partition, and each of them is its home.
 * A NULL `homes`, as on a relay, serves that one partition and lists no nodes.
 * Pointers to nodes stay valid until homes_free, but may then name another node: keep ids.
 * Front loop. */
#ifndef NODES_HOMES_HOMES_H
#define NODES_HOMES_HOMES_H

#include "base/env.h"
#include "base/list.h"
#include "config/config.h"

#define HOMES_EACH      3 /* that the controller gives a partition, if it has as many nodes */
#define HOMES_LIST_MAX  CONFIG_NODES_MAX
#define HOMES_NODES_MAX 4096
/* Used like a partition. Its homes list the live channels of all partitions. */
#define HOMES_DIRECTORY UINT32_MAX

struct homes;
struct weir_client;

/* Loads the stored copy, and reports to the controller from then on. Both arguments are borrowed.
 */
int homes_new(struct env *env, const struct config *config, struct weir_client *client,
              struct homes **ret_homes, struct error *err);
/* A table that stays derived from `config->nodes`, without a controller. NULL: no memory. */
struct homes *homes_new_detached(struct env *env, const struct config *config,
                                 const struct config_node *self);
/* Before the client is freed. May be NULL. */
void homes_free(struct homes *h);

/* False: this node has joined, and has not heard from the controller yet. It serves nothing. */
bool homes_are_known(const struct homes *h);
/* 1, or a multiple of the partition counts of `chat`, `lifecycle` and `ledger`. It can change while
 * the node runs. */
uint32_t homes_partitions(const struct homes *h);
uint32_t homes_partition(const struct homes *h, const char *channel);
/* The homes of `partition` fold partition q of a topic. The first such q is
 * partition % topic_partitions, and the others follow in steps of homes_partitions. */
bool homes_covers(const struct homes *h, uint32_t partition, uint32_t topic_partitions, uint32_t q);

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
 * Each `turn` starts with another one. Nodes that are down do not count. */
uint32_t homes_rank(const struct homes *h, uint32_t partition, uint64_t turn);

/* Changes whenever the partition gets other targets. Compare it only for equality. */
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
 * `key`, except that those which are down come last. `key` may be NULL: then it is
 * this node's own order. */
void homes_route(const struct homes *h, uint32_t partition, const char *key, struct home_list *ret);
/* Where the partition's media belongs: the homes that serve or join, this node included. */
void homes_targets(const struct homes *h, uint32_t partition, struct home_list *ret);
/* Those and the leaving ones. */
void homes_holders(const struct homes *h, uint32_t partition, struct home_list *ret);

/* A front node, with or without the log. A node with only the log is none. */
struct front_node {
    struct config_node node;
    char zone[CONFIG_NAME_MAX]; /* "": not known */
    uint32_t roles;             /* CONFIG_ROLE_x; all, if it has not named them */
    bool is_live;               /* it has not been silent for 4 s */
};
/* NULL: none at this index, or no such node. */
uint32_t homes_fronts(const struct homes *h);
const struct front_node *homes_front_at(const struct homes *h, uint32_t index);
const struct front_node *homes_front(const struct homes *h, uint32_t node_id);
const struct front_node *homes_front_named(const struct homes *h, const char *name);
/* The newest level of fold rules that all nodes know; 0: not known. */
uint32_t homes_rules_known(const struct homes *h);
/* The name of a node that does not know this level, or NULL. */
const char *homes_front_below(const struct homes *h, uint32_t level);
/* No other node is known to fold this node's partitions. */
bool homes_is_alone(const struct homes *h);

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
