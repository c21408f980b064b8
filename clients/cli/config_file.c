#include "clients/cli/config_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_CONFIG = 0x1000 };

static const struct argp_option options[] = {
    {"config", KEY_CONFIG, "FILE", 0,
     "The node's configuration (default: $WEIR_CONFIG, then " CONFIG_PATH_DEFAULT ")", 0},
    {0},
};

static error_t parse(int key, char *arg, struct argp_state *state)
{
    const char **path = state->input;
    if (key != KEY_CONFIG) {
        return ARGP_ERR_UNKNOWN;
    }
    *path = arg;
    return 0;
}

static const struct argp argp = {.options = options, .parser = parse};
const struct argp_child cli_config_children[] = {{&argp, 0, NULL, 0}, {0}};

enum cli_exit cli_config_load(const char *given, struct config **ret_config)
{
    const char *path = config_path(given);
    struct error err = {0};
    struct config *config = calloc(1, sizeof(*config));
    if (config == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    if (config_load(path, config, &err) == 0) {
        *ret_config = config;
        return CLI_OK;
    }
    free(config);
    if (given == NULL && err.code == -ENOENT) {
        return cli_fail(CLI_USAGE, "%s; name a node's configuration with --config FILE", err.text);
    }
    (void)cli_config_failed(given, path, &err);
    return CLI_USAGE;
}

const char *cli_take_path(struct argp_state *state, const char *what, const char *arg)
{
    if (strlen(arg) >= CONFIG_PATH_MAX) {
        argp_error(state, "%s: the path is too long; expected less than %d bytes", what,
                   CONFIG_PATH_MAX);
    }
    return arg;
}
