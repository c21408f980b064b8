/* A video's date as people type it, or as other programs print it. */
#ifndef CLIENTS_CLI_RECORDING_DATE_H
#define CLIENTS_CLI_RECORDING_DATE_H

#include "clients/cli/cli.h"

#define CLI_DATE_SIZE 64

/* Writes it as the API takes it. A time without a zone is this computer's. False: the form is
 * unknown, which the API then explains. It refuses a day that could be two. */
bool cli_date_take(const struct cli_parser *p, const char *text, char ret_date[CLI_DATE_SIZE]);

#endif
