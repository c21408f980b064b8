/* weir views: the tables that a node stores. */
#ifndef NODES_COMMANDS_VIEWS_VIEWS_H
#define NODES_COMMANDS_VIEWS_VIEWS_H

#include "clients/cli/cli.h"
#include "views/store.h"

extern const struct cli_command *const cli_views_commands[];
extern const struct cli_command cli_views_schema_command;

/* Opens the views in `data_dir`, or for NULL those of the configuration, for reading. On failure
 * the reason is on stderr. */
enum cli_exit dump_open(const char *config_path, const char *data_dir,
                        struct view_store **ret_store);

#endif
