/* --config FILE, for commands that read a node's configuration themselves. Those that only reach
 * the cluster use cli_cluster_argp. */
#ifndef CLIENTS_CLI_CONFIG_FILE_H
#define CLIENTS_CLI_CONFIG_FILE_H

#include "clients/cli/cli.h"

/* The children of a command's argp. The input of the only one is a `const char *`, which stays NULL
 * without --config. */
extern const struct argp_child cli_config_children[];

/* Loads `given`, or for NULL the usual file. The caller frees *ret_config. On failure the reason is
 * on stderr. */
enum cli_exit cli_config_load(const char *given, struct config **ret_config);

/* Returns `arg`. A path that no option of the configuration could hold is wrong usage. */
const char *cli_take_path(struct argp_state *state, const char *what, const char *arg);

#endif
