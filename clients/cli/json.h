/* Answers as JSON. */
#ifndef CLIENTS_CLI_JSON_H
#define CLIENTS_CLI_JSON_H

#include <jansson.h>

#include "clients/cli/cli.h"

/* Prints `json` on standard output and frees it. NULL: it could not be allocated. */
enum cli_exit cli_print_json(json_t *json);
/* A string of hexadecimal digits. NULL: out of memory. */
json_t *cli_json_hex(const uint8_t *data, size_t len);

#endif
