/* A pause between the polls of a command that has no loop open. */
#ifndef CLIENTS_CLI_PAUSE_H
#define CLIENTS_CLI_PAUSE_H

#include "clients/cli/cli.h"

/* On failure the reason is on stderr. */
enum cli_exit cli_pause(uint64_t us);

#endif
