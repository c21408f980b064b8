/* The question before a command destroys data. */
#ifndef CLIENTS_CLI_CONFIRM_H
#define CLIENTS_CLI_CONFIRM_H

#include "clients/cli/cli.h"

/* Writes the question to `to`, and reads "yes" or "y" from standard input. After any other answer
 * the reason is on stderr. */
enum cli_exit cli_confirm(FILE *to, const char *question);

#endif
