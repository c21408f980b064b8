#include "clients/cli/instance.h"

#include "clients/cli/cli.h"

enum { KEY_INSTANCE = 0x1000, KEY_PORT_BASE };

static const struct argp_option options[] = {
    {"instance", KEY_INSTANCE, "K", 0,
     "A further front node beside the configured one; K is 1 to 127", 0},
    {"port-base", KEY_PORT_BASE, "PORT", 0,
     "An instance has ten ports from PORT + 10 K on (default: 20000)", 0},
    {0},
};

static uint32_t parse_number(struct argp_state *state, const char *flag, const char *arg,
                             uint32_t max)
{
    uint64_t number = 0;
    if (!cli_parse_u64(arg, 1, max, &number)) {
        argp_error(state, "%s: expected a number from 1 to %u, not '%s'", flag, max, arg);
    }
    return (uint32_t)number;
}

static error_t parse(int key, char *arg, struct argp_state *state)
{
    struct config_instance *instance = state->input;
    switch (key) {
    case ARGP_KEY_INIT:
        *instance = (struct config_instance){.port_base = CONFIG_INSTANCE_PORT_BASE};
        return 0;
    case KEY_INSTANCE:
        instance->number = parse_number(state, "--instance", arg, CONFIG_INSTANCES_MAX);
        return 0;
    case KEY_PORT_BASE:
        instance->port_base = parse_number(state, "--port-base", arg, UINT16_MAX);
        return 0;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

const struct argp cli_instance_argp = {.options = options, .parser = parse};

int cli_instance_load(const char *path, const struct config_instance *instance,
                      struct config *ret_config, struct error *err)
{
    int rc = config_load(path, ret_config, err);
    if (rc == 0 && instance->number != 0) {
        rc = config_make_instance(ret_config, instance, err);
    }
    return rc;
}
