/* The command `weir health`. */
#ifndef CLIENTS_CLI_HEALTH_H
#define CLIENTS_CLI_HEALTH_H

#include "clients/cli/cli.h"

extern const struct cli_command cli_health_commands[];

#endif
