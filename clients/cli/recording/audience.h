/* `weir channel audience`. */
#ifndef CLIENTS_CLI_RECORDING_AUDIENCE_H
#define CLIENTS_CLI_RECORDING_AUDIENCE_H

#include "clients/cli/options.h"

extern const struct cli_command cli_audience_command;

#endif
