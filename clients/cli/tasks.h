/* weir tasks: the work that runs or is queued on all nodes. */
#ifndef CLIENTS_CLI_TASKS_H
#define CLIENTS_CLI_TASKS_H

#include "clients/cli/options.h"

extern const struct cli_command cli_tasks_command;

#endif
