/* The arguments and options of a command, as it passes them to argp_parse. Manual pages and
 * completion are made from these, so they always agree with --help. */
#ifndef CLIENTS_CLI_HELP_SYNTAX_H
#define CLIENTS_CLI_HELP_SYNTAX_H

#include "clients/cli/cli.h"

#define SYNTAX_WORDS_MAX 64

struct syntax {
    const struct cli_group *group;
    const struct cli_command *command;
    char words[SYNTAX_WORDS_MAX]; /* "user create" */
    const struct argp *argp;
};
typedef void (*syntax_cb)(FILE *out, const struct syntax *syntax);
/* Calls cb for each command of the group, in order. No command does its work. cb runs in a child
 * process, so it can only write to `out`. On failure the reason is on stderr. */
enum cli_exit syntax_each(const struct cli_group *group, syntax_cb cb, FILE *out);

typedef void (*syntax_option_cb)(FILE *out, const struct argp_option *option);
/* Calls cb for each option that --help shows, also those of children other than `except`. */
void syntax_options(const struct argp *argp, const struct argp *except, syntax_option_cb cb,
                    FILE *out);

#endif
