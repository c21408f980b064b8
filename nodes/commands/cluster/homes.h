/* What the controller knows about front nodes and homes. */
#ifndef NODES_COMMANDS_CLUSTER_HOMES_H
#define NODES_COMMANDS_CLUSTER_HOMES_H

#include <jansson.h>

#include "clients/cli/ask.h"
#include "nodes/homes/upgrade.h"
#include "nodes/homes/wire.h"

#define CLUSTER_TOO_OLD "its version can't store this cluster's data; upgrade it"

struct cluster_homes {
    struct home_table *table; /* with is_live; empty if the cluster is not divided */
    Weir__HomesReply *reply;  /* NULL: the controller runs an older version */
};

/* Asks each node once. WEIR_EUNAVAILABLE: none is the controller now. WEIR_ENOMEM. */
int cluster_homes_ask(struct ask *a, struct cluster_homes *ret_homes);
/* Connects, and waits for a controller. Prints its errors. */
enum cli_exit cluster_homes_fetch(const struct cli_cluster *cluster,
                                  struct cluster_homes *ret_homes);
/* Waits until the controller lists the running front node. Sets *ret_is_taken if another node has
 * its name or id. Prints its errors. */
enum cli_exit cluster_homes_await_front(const struct cli_cluster *cluster,
                                        const struct config_node *node, bool *ret_is_taken);
/* Also for a zeroed one. */
void cluster_homes_close(struct cluster_homes *homes);

struct upgrade cluster_homes_upgrade(const struct cluster_homes *homes);
/* For a node that is being drained. */
bool cluster_homes_keeps_media(const struct cluster_homes *homes, uint32_t id);

/* homes_show.c */
/* The members whose version is too old, also in a cluster that is not divided. */
size_t cluster_homes_count_too_old(const struct cluster_homes *homes);
/* Both for `weir cluster status`. JSON's null: the controller has sent no table. */
json_t *cluster_homes_json(const struct cluster_homes *homes);
void cluster_homes_print(const struct cluster_homes *homes);
/* Every front node is up, and every partition has a home that serves and space for video. */
bool cluster_homes_are_well(const struct cluster_homes *homes);
extern const struct cli_command cluster_homes_command;

#endif
