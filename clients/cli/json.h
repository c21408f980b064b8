/* Answers as JSON. */
#ifndef CLIENTS_CLI_JSON_H
#define CLIENTS_CLI_JSON_H

#include <jansson.h>

#include "clients/cli/cli.h"

/* Prints `json` on standard output and frees it. NULL: it could not be allocated. */
enum cli_exit cli_print_json(json_t *json);
/* The same for a part of a stream, with the flags of Jansson. A failure changes the exit status. */
void cli_put_json(json_t *json, size_t flags);
/* A string of hexadecimal digits. NULL: out of memory. */
json_t *cli_json_hex(const uint8_t *data, size_t len);

#endif
