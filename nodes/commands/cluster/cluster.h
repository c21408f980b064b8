/* The commands of `weir cluster`, one file each. */
#ifndef NODES_COMMANDS_CLUSTER_CLUSTER_H
#define NODES_COMMANDS_CLUSTER_CLUSTER_H

#include "clients/cli/cli.h"

extern const struct cli_command cluster_certs_command, cluster_invite_command, cluster_keys_command;
/* The work of that command. It lists the files on `out`. */
enum cli_exit cluster_make_certs(const char *dir, const struct config *config, FILE *out);
extern const struct cli_command cluster_recover_command, cluster_finalize_command;

/* change.c: add, drain, remove, balance, partitions. */
extern const struct cli_command cluster_add_command, cluster_drain_command, cluster_remove_command,
    cluster_balance_command, cluster_partitions_command;
struct ask;
/* Returns when the record is committed. Prints its errors. */
enum cli_exit cluster_request_finalization(struct ask *ask);
/* Refuses a name or an id that a member at another address has, and sets *ret_is_taken then. */
enum cli_exit cluster_check_new_node(const struct cli_cluster *cluster,
                                     const struct config_node *node, bool *ret_is_taken);
/* As `add`, after that check. */
enum cli_exit cluster_add_new_node(const struct cli_cluster *cluster,
                                   const struct config_node *node, bool *ret_is_taken);
/* Waits as `add --wait` does, and counts the members. */
enum cli_exit cluster_await_node(const struct cli_cluster *cluster, const char *name,
                                 unsigned *ret_n_members);

/* media.c: do the other nodes have replicas of a drained node's media? */
struct cluster_media {
    bool log_end_known;
    int64_t log_end; /* end of the log at the first check */
};
/* False: `text` names the work that is left. A cluster whose nodes store no media has none. */
bool cluster_media_moved(struct cluster_media *m, const struct cli_cluster *cluster,
                         const char *name, char *text, size_t size);

#endif
