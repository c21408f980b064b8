/* `weir recording upload`. */
#ifndef CLIENTS_CLI_RECORDING_UPLOAD_H
#define CLIENTS_CLI_RECORDING_UPLOAD_H

#include "clients/cli/options.h"

extern const struct cli_command *const cli_recording_commands[];

#endif
