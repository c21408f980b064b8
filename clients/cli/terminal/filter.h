/* Filters all that a command prints, so that no table or message can forget it. That includes the
 * messages of argp and getopt. Main thread.
 *
 * Control characters other than line ends and tabs become \uXXXX, which in JSON is the same text.
 * Invalid UTF-8 becomes '?'. Standard error also hides the secrets of terminal/secrets.h. */
#ifndef CLIENTS_CLI_TERMINAL_FILTER_H
#define CLIENTS_CLI_TERMINAL_FILTER_H

/* Replaces `stdout` and `stderr`, before anything is printed. They then have no fileno().
 * `stderr` waits for the end of a line, so a prompt needs fflush. */
void terminal_filter_install(void);
/* From now on, standard output carries data. It passes every byte, unless it is a terminal. */
void terminal_filter_pass_data(void);

#endif
