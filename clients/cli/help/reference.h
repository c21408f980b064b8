/* weir --help-commands: a line for each command, with its arguments and flags. */
#ifndef CLIENTS_CLI_HELP_REFERENCE_H
#define CLIENTS_CLI_HELP_REFERENCE_H

/* Prints one line for each command, and one for each option that reaches the cluster. */
void reference_print(void);

#endif
