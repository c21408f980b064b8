/* weir plan: what a site of a given size needs. It asks no cluster. */
#ifndef CLIENTS_CLI_PLAN_COMMAND_H
#define CLIENTS_CLI_PLAN_COMMAND_H

#include "clients/cli/cli.h"

extern const struct cli_command cli_plan_commands[];

#endif
