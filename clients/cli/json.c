#include "clients/cli/json.h"

#include <sodium.h>
#include <stdio.h>

enum cli_exit cli_print_json(json_t *json)
{
    bool printed = json != NULL && json_dumpf(json, stdout, JSON_INDENT(1)) == 0;
    json_decref(json);
    if (!printed && !cli_output_flush()) {
        return CLI_FAILED; /* cli_finish reports the reason */
    }
    if (!printed) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    printf("\n");
    return CLI_OK;
}

void cli_put_json(json_t *json, size_t flags)
{
    if (json == NULL || json_dumpf(json, stdout, flags) != 0) {
        cli_note_incomplete_output();
    }
    json_decref(json);
}

json_t *cli_json_hex(const uint8_t *data, size_t len)
{
    char *text = malloc(2 * len + 1);
    json_t *hex = text != NULL ? json_string(sodium_bin2hex(text, 2 * len + 1, data, len)) : NULL;
    free(text);
    return hex;
}
