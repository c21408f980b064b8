/* weir restore --at-homes: gives the running nodes of this machine the media that they lack.
 *
 * The cluster names the files, so cut and deleted video never comes back. They go through each
 * node's store, which also erases one whose recording is deleted meanwhile. It may be repeated. */
#ifndef NODES_COMMANDS_RESTORE_AT_HOMES_H
#define NODES_COMMANDS_RESTORE_AT_HOMES_H

#include "clients/backup/reader.h"
#include "clients/cli/cli.h"

/* Prints its result. Files that the backup can't give stop no others, but fail the command. */
enum cli_exit restore_at_homes(const struct cli_cluster *cluster, const struct config *config,
                               struct backup *backup, bool skips_unreadable);

#endif
