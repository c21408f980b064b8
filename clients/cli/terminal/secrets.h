/* The secrets on a command line. Errors quote wrong arguments, and a secret in place of its file is
 * among the usual mistakes. Main thread. */
#ifndef CLIENTS_CLI_TERMINAL_SECRETS_H
#define CLIENTS_CLI_TERMINAL_SECRETS_H

#include <stddef.h>

/* Notes what looks like a secret (config/redact.h) or follows an option for one, unless it is a
 * path. Also reads the variables that name keys and files. Borrows the strings. */
void terminal_secrets_find(int argc, char **argv);
/* Replaces them by dots, also where a message has shortened them. Returns the new length. */
size_t terminal_secrets_hide(char *text, size_t len);

#endif
